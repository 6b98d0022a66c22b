switchyard_protocol(cgroup SOURCES limits.cpp)
