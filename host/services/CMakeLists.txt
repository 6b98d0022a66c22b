find_package(prometheus-cpp CONFIG REQUIRED COMPONENTS core)

# What the host does for plugins besides connections: sdk/include/switchyard/{threads,metrics,…}.h.
add_library(host_services STATIC
  breach.cpp certificates.cpp instance_services.cpp interfaces.cpp join_until.cpp journal.cpp metrics.cpp threads.cpp)
add_library(switchyard::host_services ALIAS host_services)
target_include_directories(host_services PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(host_services
  PUBLIC switchyard::sdk Boost::headers Threads::Threads
  PRIVATE switchyard::host_tls prometheus-cpp::core switchyard_warnings)
