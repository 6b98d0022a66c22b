# What a fatal signal leaves behind, where a thread is, and who has closed what was not open. Uses nothing of the host.
add_library(host_crash STATIC crash_box.cpp loaded_code.cpp sample.cpp stray_close.cpp)
add_library(switchyard::host_crash ALIAS host_crash)
target_include_directories(host_crash PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(host_crash PRIVATE switchyard_warnings)
