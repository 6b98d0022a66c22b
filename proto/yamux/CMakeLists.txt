switchyard_protocol(yamux SOURCES error.cpp header.cpp output.cpp resting.cpp session.cpp)
