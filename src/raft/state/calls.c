#include "raft/state/calls.h"

#include "raft/state/dispatch.h"

struct send_completion {
    struct deferred deferred;
    struct raft_io_send *req;
    raft_io_send_cb cb;
    int status;
};

static void calls_send_completed(struct quorum *q, struct deferred *d)
{
    struct send_completion *c = container_of(d, struct send_completion, deferred);
    if (c->cb) RAFT_CALL(q, c->cb(c->req, c->status));
    mem_free(c);
}

void calls_complete_send(struct quorum *q, struct raft_io_send *req, raft_io_send_cb cb, int status)
{
    if (!cb) return;
    struct send_completion *c = mem_new(struct send_completion);
    *c = (struct send_completion){.req = req, .cb = cb, .status = status};
    dispatch_defer(q, &c->deferred, calls_send_completed);
}
