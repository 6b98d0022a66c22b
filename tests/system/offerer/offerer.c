/* Keeps its first connection and fails all others. In its drain it offers that one to its heir in
 * every turn of the loop, and as an heir it refuses. For a server with one loop. */
#include <switchyard/loops.h>
#include <switchyard/plugin.h>
#include <switchyard/succession.h>

#include <stdlib.h>
#include <switchyard_manifest.h>

struct sy_instance {
  const sy_host* host;
  const sy_loops* loops;
  const sy_succession* succession;
  sy_connection* kept;
  sy_drain_done drained;
  void* context;
};

static sy_status
inherit(void* context, uint32_t protocol, sy_connection* connection, sy_bytes state) {
  (void)context, (void)protocol, (void)connection, (void)state;
  return SY_AGAIN;
}

static sy_status init(const sy_host* host, sy_string config, sy_instance** made, sy_error* error) {
  (void)config, (void)error;
  sy_instance* const self = *made = calloc(1, sizeof **made);
  self->host = host;
  self->loops = host->service(host, SY_LOOPS);
  self->succession = host->service(host, SY_SUCCESSION);
  return self->succession == NULL ? SY_OK : self->succession->join(host, 1, inherit, NULL);
}

static sy_status agree(sy_instance* self, sy_error* error) {
  (void)self, (void)error;
  return SY_OK;
}

static sy_status serve(sy_instance* self, uint32_t protocol, sy_connection* connection) {
  (void)protocol;
  if (self->kept == NULL) {
    self->kept = connection;
  } else {
    connection->api->close(connection, SY_CLOSE_INTERNAL);
  }
  return SY_OK;
}

static void offer(void* context) {
  sy_instance* const self = context;
  if (self->kept != NULL) {
    if (self->succession->pass_on(self->host, self->kept, (sy_bytes){NULL, 0}) == SY_AGAIN &&
        self->loops->post(self->host, 0, offer, self) == SY_OK) {
      return;
    }
    self->kept->api->close(self->kept, SY_CLOSE_DRAINED);
  }
  self->drained(self->context);
}

static sy_status drain(sy_instance* self, uint64_t deadline, sy_drain_done done, void* context) {
  (void)deadline;
  self->drained = done;
  self->context = context;
  return self->loops->post(self->host, 0, offer, self);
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
    .start = agree,
    .activate = agree,
    .serve = serve,
    .health = agree,
    .drain = drain,
    .abort_all = abort_all,
    .stop = agree,
    .destroy = destroy,
};
