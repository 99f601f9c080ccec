/* The watchdog is a thread that watches the event loops of a master. It names what stalls them, in the process log and
 * in metrics, and sends stall notices to the other masters while the core thread cannot send heartbeats
 * (raft/wire/stall_notice.h). */
#pragma once

#include "raft/quorum.h"

struct tls_config;
struct uv_loop_s;
struct watchdog;

/* Starts the thread, which runs until the process exits. Call it on the core thread. */
struct watchdog *watchdog_start(struct quorum *quorum, struct tls_config *peer_tls);
/* Adds a loop. Call it on that loop's thread, just before running the loop. */
void watchdog_watch(struct watchdog *w, struct uv_loop_s *loop, bool is_core);
/* Call this on the core thread before each core_tick that runs the jobs. */
void watchdog_tick(struct watchdog *w);
/* Ends all reports, because the core's loop has ended. */
void watchdog_stop(struct watchdog *w);
void watchdog_put_metrics(struct watchdog *w, struct buf *out);
