/* Commands that a plugin has for the operators of its server, on the control socket of the host. */
#pragma once

#include <switchyard/control.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Provided by the plugin that carries out `switchyard peering …`. A request whose "command" begins
 * with WORD and a dot, which the host does not know itself, goes to switchyard.WORD.commands/1. */
#define SY_PEERING_COMMANDS "switchyard.peering.commands/1"

typedef struct sy_commands {
  uint32_t struct_size;
  uint32_t reserved;

  /* Carries out `request`, a JSON object with "command". `done` as its type says: before the
   * provider has stopped, and if it can within the 30 s that an operator waits. SY_INVALID: not
   * such an object, and then no answer comes. It must not block: the server's main thread waits for
   * it, and gives it up after limits.control_timeout. [any thread] */
  sy_status (*carry_out)(void* provider, sy_string request, sy_control_done done, void* context);
} sy_commands;

#ifdef __cplusplus
} /* extern "C" */
#endif
