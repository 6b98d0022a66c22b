# The host's side of the ABI for tests of plugins and of the SDK.
add_library(tests_peer STATIC EXCLUDE_FROM_ALL fake_connection.cpp fake_dial.cpp fake_host.cpp fake_journal.cpp fake_loop.cpp)
target_include_directories(tests_peer PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(tests_peer PUBLIC switchyard::sdk Threads::Threads GTest::gtest PRIVATE switchyard_warnings)
add_subdirectory(catalog_reader)
add_subdirectory(grpc_echo)
add_subdirectory(raft_load)
