/* Connections that outlive a swap: a generation that drains passes them on to the one that serves.
 */
#pragma once

#include <switchyard/connection.h>
#include <switchyard/host.h>

#ifdef __cplusplus
extern "C" {
#endif

#define SY_SUCCESSION "switchyard.host.succession/1"

/* Takes a connection of the `protocol`-th protocol in the own manifest, and goes on from `state`,
 * which is borrowed. SY_OK: the plugin owns it now. Anything else: it has not touched it, and the
 * other generation still has it. As serve it may come after drain. [loop] of the connection */
typedef sy_status (*sy_inherit)(
    void* context, uint32_t protocol, sy_connection* connection, sy_bytes state);

typedef struct sy_succession {
  uint32_t struct_size;
  uint32_t reserved;

  /* Says that this instance writes and reads the state of a connection in `format`, a number of the
   * plugin's own. SY_INVALID: outside of init, or `inherit` is NULL. [control] */
  sy_status (*join)(const sy_host* host, uint32_t format, sy_inherit inherit, void* context);

  /* 1 when the protocol of `connection` is served by another generation with the same id and
   * format: never when the server stops or the plugin is removed, nor for one that was dialled or
   * adopted. It may be otherwise by the time of pass_on. [loop] of the connection */
  uint32_t (*has_heir)(const sy_host* host, sy_connection* connection);

  /* Gives `connection` to that generation, whose `inherit` runs inside the call. The peer notices
   * nothing, under TLS either. On SY_OK it is gone as after close; otherwise it is untouched.
   * SY_NOT_FOUND: there is no heir; SY_BUSY: an operation is in flight (cancel it, and come again
   * from its `done`); or what `inherit` has said. [loop] of the connection */
  sy_status (*pass_on)(const sy_host* host, sy_connection* connection, sy_bytes state);
} sy_succession;

#ifdef __cplusplus
} /* extern "C" */
#endif
