# raft_load.so: callers of raft inside its server, for benchmarks and for tests that need a long log.
switchyard_add_plugin(raft_load SOURCES plugin.cpp MANIFEST manifest.json)
switchyard_optimised(raft_load)
switchyard_long(raft_load)
