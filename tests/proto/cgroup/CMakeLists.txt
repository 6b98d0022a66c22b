switchyard_test(cgroup_test SOURCES limits_test.cpp USES switchyard::proto_cgroup)
switchyard_fuzz(cgroup_limits
  SOURCES limits_fuzz.cpp USES switchyard::proto_cgroup CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
