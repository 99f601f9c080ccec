/* The DNS process, `logship node dns`, which the agent starts through dns_supervisor.h. It confines itself, builds its
 * own view from what the agent sends, and serves DNS on the sockets that it has inherited. */
#pragma once

/* Serves until the agent closes the channel, and then exits. */
void dns_process_run(void) __attribute__((noreturn));
