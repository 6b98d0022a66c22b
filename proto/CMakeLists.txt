# One library per protocol: what bytes mean. None of them links Asio, the host or the SDK.
function(switchyard_protocol name)
  cmake_parse_arguments(arg "" "" "SOURCES;USES" ${ARGN})
  add_library(proto_${name} STATIC ${arg_SOURCES})
  add_library(switchyard::proto_${name} ALIAS proto_${name})
  target_include_directories(proto_${name} PUBLIC ${PROJECT_SOURCE_DIR})
  target_link_libraries(proto_${name} PUBLIC Boost::headers ${arg_USES} PRIVATE switchyard_warnings)
endfunction()

add_library(proto_json STATIC json.cpp)
add_library(switchyard::proto_json ALIAS proto_json)
target_compile_options(proto_json PRIVATE $<$<COMPILE_LANG_AND_ID:CXX,GNU>:-fno-gnu-unique>)
target_link_libraries(proto_json PUBLIC Boost::headers)

find_package(Protobuf 3.21 REQUIRED)

# What protoc has written takes a third to a seventh of the time so, and keeps the address sanitizer.
set(generated_options $<$<COMPILE_LANG_AND_ID:CXX,GNU>:-fno-gnu-unique>)
if(CMAKE_BUILD_TYPE STREQUAL "Sanitized")
  list(APPEND generated_options -O0 -fno-sanitize=undefined)
else()
  list(APPEND generated_options -Os) # most of it never runs
endif()

# Google's own types that schemas import, as lite code: what libprotobuf has of them is not.
set(well_known ${CMAKE_CURRENT_BINARY_DIR}/well_known)
list(TRANSFORM Protobuf_INCLUDE_DIRS PREPEND -I OUTPUT_VARIABLE imports)
file(MAKE_DIRECTORY ${well_known})
foreach(type any duration struct timestamp)
  set(made ${well_known}/google/protobuf/${type}.pb)
  add_custom_command(OUTPUT ${made}.h ${made}.cc
    COMMAND protobuf::protoc --cpp_out=lite:${well_known} ${imports} google/protobuf/${type}.proto VERBATIM)
  list(APPEND sources ${made}.h ${made}.cc)
endforeach()
add_library(proto_well_known STATIC ${sources})
target_compile_options(proto_well_known PRIVATE ${generated_options})
target_include_directories(proto_well_known BEFORE PUBLIC ${well_known})
target_link_libraries(proto_well_known PUBLIC protobuf::libprotobuf-lite)

# switchyard_schema(name PROTOS files [USES libraries]): a library of the messages in them; include <package/name.pb.h>.
function(switchyard_schema name)
  cmake_parse_arguments(arg "" "" "PROTOS;USES" ${ARGN})
  add_library(proto_${name} STATIC ${arg_PROTOS})
  add_library(switchyard::proto_${name} ALIAS proto_${name})
  protobuf_generate(TARGET proto_${name} IMPORT_DIRS ${CMAKE_CURRENT_SOURCE_DIR})
  target_compile_options(proto_${name} PRIVATE ${generated_options})
  target_include_directories(proto_${name} SYSTEM PUBLIC ${CMAKE_CURRENT_BINARY_DIR})
  target_link_libraries(proto_${name} PUBLIC protobuf::libprotobuf-lite ${arg_USES})
endfunction()

foreach(protocol sniff yamux msgpack netrpc gojson bexpr consul http2 raftwire snapshot dns public private peerstream settings x509 cgroup)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${protocol}/CMakeLists.txt)
    add_subdirectory(${protocol})
  endif()
endforeach()
