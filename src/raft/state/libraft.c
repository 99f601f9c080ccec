#include "raft/state/libraft.h"

#include "raft/state/dispatch.h"

static void *heap_malloc(void *data, size_t n)
{
    return (void)data, mem_alloc(n);
}
static void heap_free(void *data, void *p)
{
    (void)data, mem_free(p);
}
static void *heap_calloc(void *data, size_t count, size_t n)
{
    (void)data;
    return mem_zalloc(count * n);
}
static void *heap_realloc(void *data, void *p, size_t n)
{
    return (void)data, mem_resize(p, n);
}
static void *heap_aligned(void *data, size_t alignment, size_t n)
{
    (void)data;
    return aligned_alloc(alignment, n);
}
static void heap_aligned_free(void *data, size_t alignment, void *p)
{
    (void)data, (void)alignment;
    mem_free(p);
}

/* libraft's error paths for failed allocations are broken. mem_alloc terminates the process instead of failing, so
 * those paths are never taken. */
void libraft_use_own_heap(void)
{
    static struct raft_heap heap = {NULL,         heap_malloc,  heap_free,        heap_calloc,
                                    heap_realloc, heap_aligned, heap_aligned_free};
    raft_heap_set(&heap);
}

struct send_completion {
    struct deferred deferred;
    struct raft_io_send *req;
    raft_io_send_cb cb;
    int status;
};

static void libraft_send_completed(struct quorum *q, struct deferred *d)
{
    struct send_completion *c = container_of(d, struct send_completion, deferred);
    if (c->cb) RAFT_CALL(q, c->cb(c->req, c->status));
    mem_free(c);
}

void libraft_complete_send(struct quorum *q, struct raft_io_send *req, raft_io_send_cb cb,
                           int status)
{
    if (!cb) return;
    struct send_completion *c = mem_new(struct send_completion);
    *c = (struct send_completion){.req = req, .cb = cb, .status = status};
    dispatch_defer(q, &c->deferred, libraft_send_completed);
}

static uint64_t log_count(const struct raft_log *l)
{
    return l->front <= l->back ? l->back - l->front : l->size - l->front + l->back;
}

uint64_t libraft_last_index(const struct quorum *q)
{
    return q->raft.log.offset + log_count(&q->raft.log);
}

const struct raft_entry *libraft_entry(const struct quorum *q, uint64_t index)
{
    const struct raft_log *l = &q->raft.log;
    if (index <= l->offset || index > libraft_last_index(q)) return NULL;
    return &l->entries[(l->front + (index - 1 - l->offset)) % l->size];
}

void libraft_release_payload(struct quorum *q, uint64_t index)
{
    struct raft_entry *e = (struct raft_entry *)libraft_entry(q, index);
    /* A payload that is part of a batch has no allocation of its own. */
    if (e->type != RAFT_COMMAND || e->batch) return;
    raft_free(e->buf.base);
    e->buf.base = NULL;
}

uint64_t libraft_term(const struct quorum *q, uint64_t index)
{
    if (index == 0) return 0;
    if (index == q->raft.log.snapshot.last_index) return q->raft.log.snapshot.last_term;
    const struct raft_entry *e = libraft_entry(q, index);
    return e ? e->term : 0;
}

struct raft_progress *libraft_progress(struct quorum *q, uint64_t id)
{
    if (!is_leader(q) || !q->raft.leader_state.progress) return NULL;
    for (unsigned i = 0; i < q->raft.configuration.n; i++)
        if (q->raft.configuration.servers[i].id == id) return &q->raft.leader_state.progress[i];
    return NULL;
}

uint64_t libraft_leader(const struct quorum *q)
{
    switch (q->raft.state) {
    case RAFT_LEADER:
        return q->options.id;
    case RAFT_FOLLOWER:
        return q->raft.follower_state.current_leader.id;
    default:
        return 0;
    }
}

unsigned libraft_voters(const struct quorum *q)
{
    unsigned n = 0;
    for (unsigned i = 0; i < q->raft.configuration.n; i++)
        n += q->raft.configuration.servers[i].role == RAFT_VOTER;
    return n;
}

bool libraft_is_voter(const struct quorum *q, uint64_t id)
{
    for (unsigned i = 0; i < q->raft.configuration.n; i++)
        if (q->raft.configuration.servers[i].id == id)
            return q->raft.configuration.servers[i].role == RAFT_VOTER;
    return false;
}
