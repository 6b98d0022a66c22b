set(sources descriptor_blocks_test.cpp loop_test.cpp rush_policy_test.cpp spin_policy_test.cpp trim_policy_test.cpp)
if(CMAKE_CXX_FLAGS MATCHES "-fsanitize") # those bring an allocator of their own
  list(APPEND sources other_allocator_test.cpp)
else()
  list(APPEND sources memory_trim_test.cpp)
endif()
switchyard_test(host_loop_test SOURCES ${sources} USES switchyard::host_loop)
