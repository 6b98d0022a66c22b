switchyard_test(host_file_test SOURCES new_file_test.cpp read_file_test.cpp USES switchyard::host_file)
