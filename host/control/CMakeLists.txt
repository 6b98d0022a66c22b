add_library(host_control STATIC client.cpp reply.cpp request.cpp server.cpp socket_address.cpp socket_file.cpp)
add_library(switchyard::host_control ALIAS host_control)
target_include_directories(host_control PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(host_control PUBLIC host_asio switchyard::host_json PRIVATE switchyard::host_file switchyard_warnings)
