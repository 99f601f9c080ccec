#include "raft/transport/stall_sender.h"

#include "raft/transport/peers_internal.h"

static void sender_write(struct stall_sender *s)
{
    buf_auto struct buf frame = BUF_INIT;
    stall_notice_write(&s->newest, &frame);
    if (!link_queued(s->link)) link_send(s->link, frame.data, frame.len, NULL, NULL);
}

static void sender_opened(struct link *l)
{
    struct stall_sender *s = link_data(l);
    s->is_open = hello_certified_id(link_peer(l)) != 0;
    if (s->is_open)
        sender_write(s);
    else
        link_close(l, E_DENIED, "not a master's certificate");
}

static void sender_received(struct link *l, const void *bytes, size_t n)
{
    (void)bytes, (void)n;
    link_close(l, E_INVALID, "unexpected frame on an outgoing connection");
}

static void sender_closed(struct link *l, const struct error *why)
{
    (void)why; /* The core's own connection reports an unreachable peer. */
    struct stall_sender *s = link_data(l);
    s->link = NULL;
    s->is_open = false;
}

void stall_sender_send(struct stall_sender *s, const char *address, const struct stall_notice *n)
{
    s->newest = *n;
    if (s->is_open) sender_write(s);
    if (s->link || uv_now(s->loop) < s->retry_at) return;
    const struct link_options options = {
        .tls = s->tls,
        .connect_ms = PEERS_CONNECT_MS,
        .unacked_ms = PEERS_UNACKED_MS,
        .events = {.open = sender_opened, .frame = sender_received, .closed = sender_closed}};
    s->retry_at = uv_now(s->loop) + PEERS_BACKOFF_MAX_MS;
    s->link = link_connect(s->loop, address, &options, s);
}
