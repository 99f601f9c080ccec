#include "raft/state/peer.h"

struct peer *peer_find(struct quorum *q, uint64_t id)
{
    for (unsigned i = 0; i < q->options.server_count; i++)
        if (q->peers[i].id == id) return i == q->self ? NULL : &q->peers[i];
    return NULL;
}

void peer_send(struct quorum *q, const struct peer *to, const struct wire *message)
{
    struct buf buf_auto frame = BUF_INIT;
    if (!to->member) return; /* The slot is free. */
    wire_write(&frame, message);
    q->options.net->send(q->options.net, to->id, frame.data, frame.len, NULL, NULL);
}

void peer_note_leading(struct quorum *q, struct peer *p)
{
    p->heard_ms = p->silent_since_ms = now_ms(q);
    p->busy_term = 0;
}
