# Asio is compiled once, here.
add_library(host_asio STATIC asio.cpp)
target_compile_definitions(host_asio PUBLIC BOOST_ASIO_SEPARATE_COMPILATION BOOST_ASIO_NO_DEPRECATED)
target_link_libraries(host_asio PUBLIC Boost::headers Threads::Threads PRIVATE switchyard_warnings)

add_library(host_loop STATIC descriptor_blocks.cpp loop.cpp memory_trim.cpp processors.cpp)
add_library(switchyard::host_loop ALIAS host_loop)
target_include_directories(host_loop PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(host_loop PUBLIC host_asio PRIVATE switchyard::proto_cgroup switchyard_warnings)
