/* Talks to systemd on behalf of the agent's unit. The functions block briefly, and do nothing without systemd. */
#pragma once

#include "base/buf.h"
#include "base/error.h"

/* Takes systemd's notification socket out of the environment, because containerd and runc would otherwise use it too.
 * Call it before any thread or child process starts. */
void service_manager_open(void);
/* Returns whether the machine is powering off or rebooting. */
bool service_manager_is_shutting_down(void);
/* Asks systemd to wait at least this much longer before it kills the stopping unit. */
void service_manager_extend_timeout(unsigned ms);
/* Appends the newest messages of all of Logship's units on this machine, as redact_put_log does. It needs root. */
MUST_CHECK int service_manager_put_journal(struct buf *out, struct error *err);
