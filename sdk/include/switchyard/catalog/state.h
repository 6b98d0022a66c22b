/* The replicated state, for plugins that serve it: read it, be told of changes, propose a command.
 * Its records and commands are Consul's; the catalog owns all of them. */
#pragma once

#include <switchyard/journal.h>
#include <switchyard/raft/consensus.h>

#ifdef __cplusplus
extern "C" {
#endif

#define SY_CATALOG_STATE "switchyard.catalog.state/1"

/* One record, borrowed, and the index at which it was last written. Return 0 to go on, anything
 * else to end the scan. */
typedef uint32_t (*sy_catalog_visit)(
    void* context, sy_bytes key, sy_bytes record, uint64_t modify_index);

/* The state at one index. Tables, keys and records are those that plugins/catalog/README.md of this
 * version lists. A swap of the catalog does not wait for a long read: get and scan say SY_AGAIN
 * then, and what they have shown is not whole. */
typedef struct sy_catalog_reader {
  uint32_t struct_size;
  uint32_t reserved;
  void* provider_data;
  uint64_t index; /* of the last command that is in it */

  /* Visits the record under `key`. SY_NOT_FOUND: there is none, or no such table. Inside read only.
   */
  sy_status (*get)(
      const struct sy_catalog_reader* reader,
      sy_string table,
      sy_bytes key,
      sy_catalog_visit visit,
      void* context);

  /* Visits the records whose key begins with `prefix`, in the order of their bytes. SY_NOT_FOUND:
   * no such table. Inside read only. */
  sy_status (*scan)(
      const struct sy_catalog_reader* reader,
      sy_string table,
      sy_bytes prefix,
      sy_catalog_visit visit,
      void* context);

  /* Another number whenever a snapshot has taken the place of this server's state, and seldom for a
   * swap or a restart. Minor 2. */
  uint64_t restores;
} sy_catalog_reader;

/* Called once, inside. */
typedef void (*sy_catalog_read)(void* context, const sy_catalog_reader* reader);

/* The journal entry: who is told of changes. Its key is any text that nobody else takes. */
typedef struct sy_catalog_observer {
  uint32_t struct_size;
  uint32_t reserved;
  void* context;
  sy_string tables; /* names, with a space between two; valid as long as the registration */

  /* Something in the tables has changed, or this server leads now, or leads no more; also told once
   * to begin with, and when another catalog has taken over. `leads` is 1 from when everything
   * committed before is in the state here. Several changes may be told as one, a call comes after
   * the other has returned, and what is read after it is no older. A generation that has been
   * replaced hears no more: one that works as the leader is exclusive. [any thread] */
  void (*changed)(void* context, uint64_t index, uint32_t leads);
} sy_catalog_observer;

/* Provided by the catalog; `provider` is sy_lease.provider. */
typedef struct sy_catalog_state {
  sy_registrar registrar;

  /* Shows the state as this server has it now, which keeps nobody from writing. SY_AGAIN, and no
   * call, while there is none; or after the call, when a swap has given the read up. Not on a loop.
   * [any thread] */
  sy_status (*read)(void* provider, sy_catalog_read read, void* context);

  /* Proposes a command: `type` is the first byte of Consul's messages to its state machine,
   * `command` what follows it (copied). Ends as propose of sy_raft_consensus, with the answer of
   * the state machine; SY_REFUSED: that said no, `error` has its words. [any thread] */
  sy_status (*propose)(
      void* provider,
      uint32_t type,
      sy_bytes command,
      uint64_t timeout,
      sy_raft_done done,
      void* context);
} sy_catalog_state;

#ifdef __cplusplus
} /* extern "C" */
#endif
