switchyard_test(host_cluster_test SOURCES plugin_commands_test.cpp USES switchyard::host_cluster switchyard::host_json)
