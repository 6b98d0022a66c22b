add_library(host_file STATIC new_file.cpp read_file.cpp)
add_library(switchyard::host_file ALIAS host_file)
target_include_directories(host_file PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(host_file PUBLIC Boost::headers PRIVATE switchyard_warnings)
