switchyard_protocol(settings SOURCES address.cpp duration.cpp table.cpp USES switchyard::proto_json)
