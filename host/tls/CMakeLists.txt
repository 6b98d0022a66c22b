find_package(OpenSSL 3.0 REQUIRED)

add_library(host_tls STATIC contexts.cpp own_chain.cpp server_names.cpp session.cpp wire.cpp)
add_library(switchyard::host_tls ALIAS host_tls)
target_include_directories(host_tls PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(host_tls PUBLIC Boost::headers PRIVATE OpenSSL::SSL switchyard::proto_sniff switchyard_warnings)
switchyard_alone(server_names.cpp)
