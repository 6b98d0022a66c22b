switchyard_protocol(msgpack
  SOURCES error.cpp extent.cpp reader.cpp value.cpp writer.cpp)
