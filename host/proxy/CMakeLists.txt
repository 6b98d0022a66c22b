# A clear local port for the internal gRPC of a server port: `switchyard proxy`.
add_library(host_proxy STATIC proxy.cpp)
add_library(switchyard::host_proxy ALIAS host_proxy)
target_include_directories(host_proxy PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(host_proxy PUBLIC switchyard::host_serve PRIVATE switchyard::proto_http2 switchyard_warnings)
