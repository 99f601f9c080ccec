#include "raft/state/peer.h"

struct peer *peer_find(struct quorum *q, uint64_t id)
{
    for (unsigned i = 0; i < q->options.server_count; i++)
        if (q->peers[i].id == id) return i == q->self ? NULL : &q->peers[i];
    return NULL;
}

void peer_send_frame(struct quorum *q, const struct peer *to, struct str frame)
{
    if (!to->member) return; /* The slot is free. */
    q->options.net->send(q->options.net, to->id, frame.p, frame.n, NULL, NULL);
}

void peer_send(struct quorum *q, const struct peer *to, const struct wire *message)
{
    struct buf buf_auto frame = BUF_INIT;
    wire_write(&frame, message);
    peer_send_frame(q, to, buf_str(&frame));
}

void peer_note_leading(struct quorum *q, struct peer *p)
{
    p->heard_ms = p->silent_since_ms = now_ms(q);
    p->busy_term = 0;
}
