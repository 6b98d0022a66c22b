/* Copies between two connections. A plugin whose library insists on a descriptor serves TLS with
 * it: socketpair(), loops.adopt() one end, pump between that and the connection, and give the other
 * end to the library. Header-only; C11. */
#pragma once

#include <switchyard/connection.h>
#include <switchyard/loops.h>

#include <stdlib.h>
#include <string.h>

#ifdef __cplusplus
extern "C" {
#endif

#define SY_PUMP_CHUNK                                                                              \
  16384u                  /* bytes; what one direction holds at most, and only while it is stuck */
#define SY_PUMP_ROUNDS 16 /* chunks copied in one direction before the loop serves others */

typedef struct sy_pump sy_pump;

/* One direction of a pump. */
typedef struct sy_pump_flow {
  sy_pump* pump;
  sy_connection* from;
  sy_connection* to;
  char* rest; /* what `to` did not take at once; NULL when it took everything */
  int ended;  /* nothing is copied any more; `to` has been told */
} sy_pump_flow;

struct sy_pump {
  sy_pump_flow outward; /* inner to wire */
  sy_pump_flow inward;  /* wire to inner */
  const sy_host* host;
  const sy_loops* loops;
  sy_timer* timer; /* runs once one direction has ended, and while the wire takes nothing */
  uint64_t linger;
  sy_callback done;
  void* context;
  int moved;              /* since the timer was started */
  sy_close_reason reason; /* of an end that is nobody's fault */
};

static inline void sy_pump_read(sy_pump_flow* flow);

/* Ends both connections and the pump. `done` is not called. [loop] */
static inline void sy_pump_stop(sy_pump* pump, sy_close_reason reason) {
  if (pump->timer != NULL) pump->loops->stop_timer(pump->host, pump->timer);
  pump->inward.from->api->close(pump->inward.from, reason);
  pump->inward.to->api->close(pump->inward.to, reason);
  free(pump->inward.rest);
  free(pump->outward.rest);
  free(pump);
}

static inline void sy_pump_finish(sy_pump* pump, sy_close_reason reason) {
  const sy_callback done = pump->done;
  void* const context = pump->context;
  sy_pump_stop(pump, reason);
  done(context);
}

static inline void sy_pump_tick(void* context);

static inline sy_status sy_pump_tick_after(sy_pump* pump, uint64_t time) {
  const uint64_t longest = UINT64_MAX / 4; /* so that a time can be added to it */
  const uint64_t due = pump->loops->now(pump->host) + (time < longest ? time : longest);
  pump->moved = 0;
  return pump->loops->start_timer(pump->host, due, &sy_pump_tick, pump, &pump->timer);
}

/* While the wire takes nothing the inner connection is not read, and its end would not be heard. */
static inline void sy_pump_watch(sy_pump* pump) {
  const uint64_t shortest = UINT64_C(1000000000);
  if (pump->timer == NULL && pump->outward.rest != NULL)
    (void)sy_pump_tick_after(pump, pump->linger > shortest ? pump->linger : shortest);
}

static inline int sy_pump_half_closed(const sy_pump* pump) {
  sy_connection* const inner = pump->inward.to;
  const sy_bytes nothing = {"", 0};
  size_t sent = 0;
  return pump->inward.ended || pump->outward.ended ||
         inner->api->try_write(inner, &nothing, 1, &sent) == SY_CLOSED;
}

static inline void sy_pump_tick(void* context) {
  sy_pump* const pump = (sy_pump*)context;
  pump->timer = NULL;
  if (!sy_pump_half_closed(pump)) {
    sy_pump_watch(pump);
  } else if (!pump->moved) {
    sy_pump_finish(pump, SY_CLOSE_TIMED_OUT);
  } else if (sy_pump_tick_after(pump, pump->linger) != SY_OK) {
    sy_pump_finish(pump, SY_CLOSE_INTERNAL);
  }
}

/* From now on the pump ends when nothing has moved for `linger`, as after a half-close. */
static inline void sy_pump_linger(sy_pump* pump) {
  pump->moved = 1;
  if (pump->timer == NULL) sy_pump_tick(pump);
}

/* Passes the end of `flow` on. The other direction goes on, as long as something moves. */
static inline void sy_pump_end_flow(sy_pump_flow* flow) {
  sy_pump* const pump = flow->pump;
  const sy_status told = flow->to->api->shutdown_write(flow->to);
  flow->ended = 1;
  if ((pump->inward.ended && pump->outward.ended) || (told != SY_OK && flow == &pump->outward)) {
    sy_pump_finish(pump, pump->reason);
    return;
  }
  sy_pump_linger(pump);
}

/* Whoever served the other end of the inner connection has closed it, for `reason`: the pump ends
 * with that as soon as all that was written there is on the wire, or when nothing has moved for
 * `linger` nanoseconds; perhaps from inside, and then it is freed on return. [loop] */
static inline void sy_pump_leave(sy_pump* pump, sy_close_reason reason, uint64_t linger) {
  if (pump->timer != NULL) pump->loops->stop_timer(pump->host, pump->timer);
  pump->timer = NULL;
  pump->linger = linger;
  pump->reason = reason;
  pump->inward.ended = 1;
  if (pump->outward.ended) {
    sy_pump_finish(pump, reason);
  } else {
    sy_pump_linger(pump);
  }
}

/* A connection has failed. When it is the wire, there is nobody left to copy for. When it is the
 * inner one, the library has closed its end, perhaps with an answer still to be copied to the wire.
 */
static inline void sy_pump_fail(sy_pump_flow* flow, const sy_connection* failed, sy_status status) {
  sy_pump* const pump = flow->pump;
  if (failed == pump->outward.to) {
    sy_pump_finish(pump, status == SY_CLOSED ? SY_CLOSE_PEER_GONE : SY_CLOSE_INTERNAL);
  } else {
    sy_pump_end_flow(flow);
  }
}

static inline void sy_pump_readable(void* context, sy_status status, size_t transferred) {
  sy_pump_flow* const flow = (sy_pump_flow*)context;
  (void)transferred;
  if (status != SY_OK) {
    sy_pump_fail(flow, flow->from, status);
  } else {
    sy_pump_read(flow);
  }
}

static inline void sy_pump_wait(sy_pump_flow* flow) {
  const sy_status status = flow->from->api->wait_readable(flow->from, &sy_pump_readable, flow);
  if (status != SY_OK) sy_pump_fail(flow, flow->from, status);
}

static inline void sy_pump_written(void* context, sy_status status, size_t transferred) {
  sy_pump_flow* const flow = (sy_pump_flow*)context;
  (void)transferred;
  free(flow->rest);
  flow->rest = NULL;
  flow->pump->moved = 1;
  if (status != SY_OK) {
    sy_pump_fail(flow, flow->to, status);
  } else {
    sy_pump_wait(flow);
  }
}

/* Writes `size` bytes. 1 when all are written; 0 when the flow goes on, or ends, elsewhere. */
static inline int sy_pump_write(sy_pump_flow* flow, const char* bytes, size_t size) {
  size_t sent = 0;
  sy_bytes slice = {bytes, size};
  sy_status status = flow->to->api->try_write(flow->to, &slice, 1, &sent);
  if (status == SY_AGAIN) sent = 0;
  if (status == SY_OK && sent == size) return 1;
  if (status == SY_OK || status == SY_AGAIN) {
    flow->rest = (char*)malloc(size - sent);
    if (flow->rest == NULL) {
      sy_pump_finish(flow->pump, SY_CLOSE_INTERNAL);
      return 0;
    }
    memcpy(flow->rest, bytes + sent, size - sent);
    slice.data = flow->rest;
    slice.size = size - sent;
    status = flow->to->api->write(flow->to, &slice, 1, &sy_pump_written, flow);
    if (status == SY_OK) {
      sy_pump_watch(flow->pump);
      return 0;
    }
  }
  sy_pump_fail(flow, flow->to, status);
  return 0;
}

static inline void sy_pump_read(sy_pump_flow* flow) {
  char chunk[SY_PUMP_CHUNK];
  int round;
  for (round = 0; round < SY_PUMP_ROUNDS; ++round) {
    size_t got = 0;
    const sy_status status = flow->from->api->try_read(flow->from, chunk, sizeof chunk, &got);
    if (status == SY_AGAIN) break;
    if (status != SY_OK) {
      sy_pump_fail(flow, flow->from, status);
      return;
    }
    if (got == 0) {
      sy_pump_end_flow(flow);
      return;
    }
    flow->pump->moved = 1;
    if (!sy_pump_write(flow, chunk, got)) return;
    if (got < sizeof chunk) break;
  }
  sy_pump_wait(flow);
}

/* Begins to copy in both directions; takes both connections, of one loop, also when it fails. A
 * half-close of one side is passed on to the other. The pump ends when both sides have finished,
 * when `wire` fails, or when nothing has moved for `linger` nanoseconds after a half-close, or for
 * so long by the time that it finds the library's end closed; then it closes both and calls `done`
 * once. Not from inside this call.
 *
 * The library reads an end also when the wire has broken. Where that must not pass for the end of a
 * request, it asks send(descriptor, "", 0, MSG_NOSIGNAL) before its own half-close: that fails
 * unless the peer has only half-closed. [loop] */
static inline sy_status sy_pump_start(
    const sy_host* host,
    sy_connection* wire,
    sy_connection* inner,
    uint64_t linger,
    sy_callback done,
    void* context,
    sy_pump** started) {
  const sy_loops* const loops = (const sy_loops*)host->service(host, SY_LOOPS);
  sy_pump* const pump = loops == NULL ? NULL : (sy_pump*)calloc(1, sizeof *pump);
  sy_status status;
  if (pump == NULL) {
    wire->api->close(wire, SY_CLOSE_INTERNAL);
    inner->api->close(inner, SY_CLOSE_INTERNAL);
    return loops == NULL ? SY_UNSUPPORTED : SY_NO_MEMORY;
  }
  pump->outward.pump = pump;
  pump->outward.from = inner;
  pump->outward.to = wire;
  pump->inward.pump = pump;
  pump->inward.from = wire;
  pump->inward.to = inner;
  pump->host = host;
  pump->loops = loops;
  pump->linger = linger;
  pump->done = done;
  pump->context = context;
  pump->reason = SY_CLOSE_FINISHED;
  status = inner->api->wait_readable(inner, &sy_pump_readable, &pump->outward);
  if (status == SY_OK) status = wire->api->wait_readable(wire, &sy_pump_readable, &pump->inward);
  if (status != SY_OK) {
    sy_pump_stop(pump, SY_CLOSE_INTERNAL);
    return status;
  }
  *started = pump;
  return SY_OK;
}

#ifdef __cplusplus
} /* extern "C" */
#endif
