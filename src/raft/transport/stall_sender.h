/* Sends stall notices to one other master, from the watchdog's event loop.
 *
 * The core's own connections are unusable during a stall, so the sender opens another one to the same port, with the
 * same certificate. The receiver closes it a few seconds after the last notice. A version without stall notices closes
 * it at once, because the first frame is not a hello. */
#pragma once

#include "raft/wire/stall_notice.h"

struct link;
struct tls_config;
struct uv_loop_s;

/* The owner sets `loop` and `tls`, and zeroes the other fields. The sender must outlive its connection. */
struct stall_sender {
    struct uv_loop_s *loop;
    struct tls_config *tls;
    struct link *link;
    bool is_open;
    uint64_t retry_at;
    struct stall_notice newest; /* The notice to send when the connection opens. */
};

/* Notices may be lost. */
void stall_sender_send(struct stall_sender *s, const char *address, const struct stall_notice *n);
