/* The part of the adapter that is the same for all supported versions of libraft. */
#include "raft/adapter/libraft_internal.h"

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
static void libraft_use_own_heap(void)
{
    static struct raft_heap heap = {NULL,         heap_malloc,  heap_free,        heap_calloc,
                                    heap_realloc, heap_aligned, heap_aligned_free};
    raft_heap_set(&heap);
}

int libraft_open(struct libraft **out, const struct libraft_options *o, struct error *err)
{
    libraft_use_own_heap();
    struct libraft *r = mem_new(struct libraft);
    int rc = libraft_init(r, o, err);
    if (rc) {
        mem_free(r);
        return rc;
    }
    raft_set_heartbeat_timeout(&r->raft, o->heartbeat_ms);
    raft_set_election_timeout(&r->raft, o->election_ms);
    raft_set_install_snapshot_timeout(&r->raft, o->install_ms);
    raft_set_pre_vote(&r->raft, true);
    *out = r;
    return 0;
}

void libraft_free(struct libraft *r)
{
    mem_free(r);
}

const char *libraft_error(struct libraft *r)
{
    return raft_errmsg(&r->raft);
}

uint64_t libraft_current_term(const struct libraft *r)
{
    return r->raft.current_term;
}

uint64_t libraft_vote(const struct libraft *r)
{
    return r->raft.voted_for;
}

void libraft_set_hard_state(struct libraft *r, uint64_t term, uint64_t vote)
{
    r->raft.current_term = term;
    r->raft.voted_for = vote;
}

uint64_t libraft_leader(const struct libraft *r)
{
    switch (libraft_state(r)) {
    case RAFT_LEADER:
        return r->raft.id;
    case RAFT_FOLLOWER:
        return r->raft.follower_state.current_leader.id;
    default:
        return 0;
    }
}

void libraft_learn_commit(struct libraft *r, uint64_t index)
{
    if (index > r->raft.commit_index) r->raft.commit_index = index;
}

void libraft_forget_leader(struct libraft *r)
{
    raft_free(r->raft.follower_state.current_leader.address);
    r->raft.follower_state.current_leader.address = NULL;
    r->raft.follower_state.current_leader.id = 0;
}

bool libraft_requests_votes(const struct libraft *r)
{
    return libraft_state(r) == RAFT_CANDIDATE && !r->raft.candidate_state.in_pre_vote;
}

static unsigned libraft_election_timeout(const struct libraft *r)
{
    return r->raft.state == RAFT_CANDIDATE ? r->raft.candidate_state.randomized_election_timeout
                                           : r->raft.follower_state.randomized_election_timeout;
}

void libraft_set_election_time(struct libraft *r, uint64_t at_ms)
{
    r->raft.election_timer_start = at_ms - libraft_election_timeout(r);
}

void libraft_restart_election_timer(struct libraft *r, uint64_t now_ms)
{
    r->raft.election_timer_start = now_ms;
}

bool libraft_election_is_due(const struct libraft *r, uint64_t now_ms)
{
    return libraft_state(r) == RAFT_FOLLOWER &&
           now_ms - r->raft.election_timer_start >= libraft_election_timeout(r);
}

uint64_t libraft_stored_index(const struct libraft *r)
{
    return r->raft.last_stored;
}

void libraft_release_payload(struct libraft *r, uint64_t index)
{
    struct raft_entry *e = (struct raft_entry *)libraft_entry(r, index);
    /* A payload that is part of a batch has no allocation of its own. */
    if (e->type != RAFT_COMMAND || e->batch) return;
    raft_free(e->buf.base);
    e->buf.base = NULL;
}
