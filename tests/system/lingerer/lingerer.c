/* A plugin that tells the end of its drain from the answer to a call, and stays in that callback as
 * a thread does that is preempted. The macro says whom it calls. */
#include <switchyard/interfaces.h>
#include <switchyard/netrpc/endpoints.h>
#include <switchyard/plugin.h>
#include <switchyard/raft/consensus.h>

#include <stdlib.h>
#include <switchyard_manifest.h>
#include <unistd.h>

struct sy_instance {
  const sy_host* host;
  sy_drain_done done;
  void* context;
};

static void linger(const sy_instance* self) {
  self->done(self->context);
  for (;;)
    pause();
}

#if defined(RAFT)
#define PROVIDER SY_RAFT_CONSENSUS

static void
told(void* self, sy_status status, uint64_t index, sy_bytes result, const sy_error* error) {
  (void)status, (void)index, (void)result, (void)error;
  linger(self);
}

static sy_status call(const sy_raft_consensus* raft, void* provider, sy_instance* self) {
  return raft->barrier(provider, UINT64_C(5000000000), told, self);
}
#elif defined(NETRPC)
#define PROVIDER SY_NETRPC_ENDPOINTS

static void told(void* self, sy_status status, sy_string error, sy_bytes reply) {
  (void)status, (void)error, (void)reply;
  linger(self);
}

static sy_status call(const sy_netrpc_endpoints* netrpc, void* provider, sy_instance* self) {
  return netrpc->invoke(provider, (sy_string){"KVS.List", 8}, (sy_bytes){"\x80", 1}, told, self);
}
#endif

static sy_status init(const sy_host* host, sy_string config, sy_instance** made, sy_error* error) {
  (void)config, (void)error;
  *made = calloc(1, sizeof **made);
  (*made)->host = host;
  return SY_OK;
}

static sy_status nothing(sy_instance* self, sy_error* error) {
  (void)self, (void)error;
  return SY_OK;
}

static sy_status drain(sy_instance* self, uint64_t deadline, sy_drain_done done, void* context) {
  const sy_interfaces* interfaces = self->host->service(self->host, SY_INTERFACES);
  sy_error error = {.struct_size = sizeof error};
  sy_interface* handle = NULL;
  sy_lease lease;
  (void)deadline;
  self->done = done;
  self->context = context;
  if (interfaces->open(self->host, PROVIDER, &handle, &error) != SY_OK ||
      interfaces->acquire(handle, &lease) != SY_OK)
    return SY_REVOKED;
  const sy_status status = call(lease.table, lease.provider, self);
  interfaces->release(&lease);
  return status;
}

static void abort_all(sy_instance* self) {
  (void)self;
}

static void destroy(sy_instance* self) {
  free(self);
}

SY_MANIFEST_NOTE(SY_MANIFEST_JSON);

SY_EXPORT const sy_plugin switchyard_plugin_v0;

const sy_plugin switchyard_plugin_v0 = {
    .magic = SY_PLUGIN_MAGIC,
    .struct_size = sizeof(sy_plugin),
    .abi_major = SY_ABI_MAJOR,
    .abi_minor = SY_ABI_MINOR,
    .id = SY_MANIFEST_ID,
    .version = SY_MANIFEST_VERSION,
    .manifest = SY_MANIFEST_JSON,
    .init = init,
    .start = nothing,
    .activate = nothing,
    .health = nothing,
    .drain = drain,
    .abort_all = abort_all,
    .stop = nothing,
    .destroy = destroy,
};
