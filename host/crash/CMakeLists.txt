# What a fatal signal leaves behind, and where a thread is. Uses nothing of the host.
add_library(host_crash STATIC crash_box.cpp loaded_code.cpp sample.cpp)
add_library(switchyard::host_crash ALIAS host_crash)
target_include_directories(host_crash PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(host_crash PRIVATE switchyard_warnings)
