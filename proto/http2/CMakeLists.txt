switchyard_protocol(http2 SOURCES client_walker.cpp error.cpp frame.cpp goaway.cpp streams.cpp walker.cpp)
