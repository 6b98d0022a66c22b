# catalog_reader.so: a user of the catalog whose one read has no end of its own.
switchyard_add_plugin(catalog_reader SOURCES plugin.cpp MANIFEST manifest.json)
