# The rules of Raft and its log: pure and in files. Both are simulated, apart from the plugin around them.
add_library(plugin_raft_core STATIC
  core/answers.cpp core/append_entries.cpp core/calls.cpp core/commit.cpp core/configurations.cpp core/core.cpp
  core/election.cpp core/leadership.cpp core/membership.cpp core/replication.cpp core/request.cpp core/restore.cpp core/snapshot.cpp
  core/term_runs.cpp core/transfer.cpp core/vote.cpp
  log/ballot_file.cpp log/begun_mark.cpp log/checksum.cpp log/error.cpp log/log.cpp log/log_batch.cpp
  log/log_open.cpp log/posix_disk.cpp log/record.cpp log/segment.cpp
  snapshot/snapshot_file.cpp snapshot/snapshot_store.cpp)
add_library(switchyard::plugin_raft_core ALIAS plugin_raft_core)
target_include_directories(plugin_raft_core PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(plugin_raft_core PUBLIC switchyard::proto_raftwire PRIVATE switchyard_warnings)
switchyard_alone(log/record.cpp log/segment.cpp snapshot/snapshot_file.cpp)
switchyard_alone(log/posix_disk.cpp) # so that it is no part of the simulation

# What the plugin does with them; its entry is apart from it so that tests can link the rest. Most of a file's time
# goes into headers that the next one needs too, so they are compiled as one.
add_library(plugin_raft STATIC
  driver/calls.cpp driver/config.cpp driver/hand_over.cpp driver/inbound.cpp driver/machine.cpp driver/node.cpp
  driver/node_actions.cpp driver/node_apply.cpp driver/node_calls.cpp driver/node_disk.cpp driver/node_hand_over.cpp
  driver/node_loops.cpp driver/node_restore.cpp driver/outbound.cpp
  driver/outbounds.cpp driver/stored.cpp driver/wire.cpp
  commands.cpp consensus.cpp instance.cpp)
add_library(switchyard::plugin_raft ALIAS plugin_raft)
target_compile_options(plugin_raft PRIVATE $<$<COMPILE_LANG_AND_ID:CXX,GNU>:-fno-gnu-unique>)
set_target_properties(plugin_raft PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
target_link_libraries(plugin_raft PUBLIC switchyard::sdk switchyard::plugin_raft_core PRIVATE switchyard::proto_settings switchyard_warnings)

switchyard_add_plugin(raft
  MANIFEST manifest.json
  SOURCES plugin.cpp
  LINK switchyard::plugin_raft switchyard_warnings)
