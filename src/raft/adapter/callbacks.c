/* The part of the adapter for libraft 0.15, which holds the log and calls raft_io and raft_fsm itself. */
#include "raft/adapter/libraft_internal.h"

#if LIBRAFT_MINOR == 15

int libraft_init(struct libraft *r, const struct libraft_options *o, struct error *err)
{
    if (raft_init(&r->raft, o->io, o->fsm, o->id, o->address))
        return error_set(err, E_INVALID, "libraft: %s", o->io->errmsg);
    return 0;
}

int libraft_start(struct libraft *r)
{
    return raft_start(&r->raft);
}

void libraft_close(struct libraft *r)
{
    raft_close(&r->raft, NULL);
}

int libraft_apply(struct libraft *r, struct raft_apply *req, const struct raft_buffer *payload,
                  raft_apply_cb cb)
{
    return raft_apply(&r->raft, req, payload, 1, cb);
}

int libraft_barrier(struct libraft *r, struct raft_barrier *req, raft_barrier_cb cb)
{
    return raft_barrier(&r->raft, req, cb);
}

static void callbacks_transferred(struct raft_transfer *req)
{
    mem_free(req);
}

int libraft_transfer_leadership(struct libraft *r, uint64_t to)
{
    struct raft_transfer *req = mem_new(struct raft_transfer);
    int rc = raft_transfer(&r->raft, req, to, callbacks_transferred);
    if (rc) mem_free(req);
    return rc;
}

static void callbacks_demoted(struct raft_change *req, int status)
{
    (void)status;
    mem_free(req);
}

int libraft_demote(struct libraft *r, uint64_t id)
{
    struct raft_change *req = mem_new(struct raft_change);
    int rc = raft_assign(&r->raft, req, id, RAFT_SPARE, callbacks_demoted);
    if (rc) mem_free(req);
    return rc;
}

unsigned short libraft_state(const struct libraft *r)
{
    return r->raft.state;
}

struct raft_request_vote_result libraft_vote_result(uint64_t term, bool granted, bool is_pre_vote)
{
    return (struct raft_request_vote_result){
        .term = term, .vote_granted = granted, .pre_vote = TO_RAFT_TRIBOOL(is_pre_vote)};
}

bool libraft_is_pre_vote_result(const struct raft_request_vote_result *result)
{
    return result->pre_vote == raft_tribool_true;
}

uint64_t libraft_commit_index(const struct libraft *r)
{
    return r->raft.commit_index;
}

uint64_t libraft_applied_index(const struct libraft *r)
{
    return r->raft.last_applied;
}

uint64_t libraft_last_index(const struct libraft *r)
{
    const struct raft_log *l = &r->raft.log;
    return l->offset + (l->front <= l->back ? l->back - l->front : l->size - l->front + l->back);
}

uint64_t libraft_compacted_index(const struct libraft *r)
{
    return r->raft.log.offset;
}

const struct raft_entry *libraft_entry(const struct libraft *r, uint64_t index)
{
    const struct raft_log *l = &r->raft.log;
    if (index <= l->offset || index > libraft_last_index(r)) return NULL;
    return &l->entries[(l->front + (index - 1 - l->offset)) % l->size];
}

uint64_t libraft_term(const struct libraft *r, uint64_t index)
{
    if (index == 0) return 0;
    if (index == r->raft.log.snapshot.last_index) return r->raft.log.snapshot.last_term;
    const struct raft_entry *e = libraft_entry(r, index);
    return e ? e->term : 0;
}

uint64_t libraft_snapshot_index(const struct libraft *r)
{
    return r->raft.log.snapshot.last_index;
}

bool libraft_is_storing_snapshot(const struct libraft *r)
{
    return r->raft.snapshot.put.data || r->raft.snapshot.pending.term != 0;
}

void libraft_set_snapshot_threshold(struct libraft *r, unsigned entries)
{
    raft_set_snapshot_threshold(&r->raft, entries);
}

void libraft_set_snapshot_trailing(struct libraft *r, unsigned entries)
{
    raft_set_snapshot_trailing(&r->raft, entries);
}

/* libraft keeps its log if its own entry at the snapshot's index has a newer term, so for the duration of the call the
 * snapshot claims an even newer term. */
void libraft_force_snapshot(struct libraft *r, raft_io_recv_cb recv, struct raft_message *m)
{
    uint64_t index = m->install_snapshot.last_index, term = m->install_snapshot.last_term;
    m->install_snapshot.last_term = libraft_term(r, index) + 1;
    recv(r->raft.io, m);
    if (r->raft.log.snapshot.last_index == index) r->raft.log.snapshot.last_term = term;
}

void libraft_discount_time(struct libraft *r, uint64_t ms, uint64_t now_ms)
{
    r->raft.election_timer_start = libraft_postpone(r->raft.election_timer_start, ms, now_ms);
}

void libraft_note_contact(struct libraft *r, uint64_t id, uint64_t now_ms)
{
    (void)now_ms;
    struct raft_progress *p = libraft_find_progress(r, id);
    if (p) p->recent_recv = true;
}

struct raft_progress libraft_new_progress(const struct libraft *r)
{
    return (struct raft_progress){.next_index = libraft_last_index(r) + 1};
}

#endif
