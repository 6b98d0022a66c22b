/* A backup takes the place of what the replicated log has made. */
#pragma once

#include <switchyard/raft/consensus.h>

#ifdef __cplusplus
extern "C" {
#endif

#define SY_RAFT_RESTORE "switchyard.raft.restore/1"

typedef struct sy_raft_restore {
  uint32_t struct_size;
  uint32_t reserved;

  /* Gives the state machine of every server another state, as a snapshot: what `file`, a descriptor
   * that is duplicated, holds from its beginning to its end. It stands for an index above `above`
   * and above all of the log. Ends as a propose of sy_raft_consensus, with an index behind it, once
   * a majority has it. SY_INVALID: the state machine here refuses it, or `above` is 2^62 or more;
   * SY_AGAIN: there is none; SY_INTERNAL also when it holds, and the state machine here has failed.
   * Commands are refused meanwhile, with SY_RAFT_TRANSFERRING; those that are not committed then
   * end with SY_RAFT_UNKNOWN. [any thread] */
  sy_status (*restore)(
      void* provider,
      int32_t file,
      uint64_t above,
      uint64_t timeout,
      sy_raft_done done,
      void* context);
} sy_raft_restore;

#ifdef __cplusplus
} /* extern "C" */
#endif
