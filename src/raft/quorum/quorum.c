/* Opens, starts and closes a quorum. */
#include "proto/settings/setting.h"
#include "raft/io/io.h"
#include "raft/members/floor.h"
#include "raft/members/membership.h"
#include "raft/members/roster.h"
#include "raft/members/stale_disk.h"
#include "raft/quorum/election.h"
#include "raft/quorum/leadership.h"
#include "raft/quorum/reads.h"
#include "raft/quorum/receive.h"
#include "raft/recovery.h"
#include "raft/snapshot/horizon.h"
#include "raft/snapshot/install.h"
#include "raft/snapshot/keyframes.h"
#include "raft/snapshot/verifier.h"
#include "raft/state/dispatch.h"
#include "raft/state/quorum_state.h"

#include <assert.h>

enum {
    /* How long libraft waits for a follower to install a keyframe. install_source.c detects a stall much earlier. */
    INSTALL_TIMEOUT_MS = 10 * 60 * 1000,
    KEYFRAME_BYTES = 32 * 1024 * 1024,
    KEYFRAME_ENTRIES = 100000,
    WINDOW_BYTES = 4 * 1024 * 1024,
};

static int quorum_check(const struct quorum_options *o, bool lists_members, struct error *err)
{
    if (o->heartbeat_ms >= o->election_ms)
        return error_set(err, E_INVALID, "heartbeat must be shorter than the election timeout");
    /* The member list defines the membership. */
    if (lists_members && o->server_count <= MEMBERS_MAX) return 0;
    if (o->server_count == 0 || o->server_count > MEMBERS_MAX)
        return error_set(err, E_INVALID,
                         "%u masters are configured, but a cluster must have 1 to %d",
                         o->server_count, MEMBERS_MAX);
    for (unsigned i = 0; i < o->server_count; i++) {
        if (o->servers[i].id != i + 1)
            return error_set(err, E_INVALID, "the masters' ids must be 1, 2, 3 and so on");
        for (unsigned k = 0; k < i; k++)
            if (strcmp(o->servers[k].address, o->servers[i].address) == 0)
                return error_set(err, E_INVALID, "two masters have the same address");
    }
    /* An ID above the number of slots belongs to a replacement (membership.h). A single master can have such an ID only
     * after a restore, because there is no other master that could inform an empty one. */
    bool replaces = o->id > o->server_count &&
                    (o->server_count > 1 || store_bounds(o->disk->store).last_index > 0);
    if (o->id == 0 || (o->id > o->server_count && !replaces))
        return error_set(err, E_INVALID, "server %llu is not among the masters",
                         (unsigned long long)o->id);
    return 0;
}

static void quorum_defaults(struct quorum_options *o)
{
    if (!o->heartbeat_ms) o->heartbeat_ms = SETTING_DEFAULT_HEARTBEAT_MS;
    if (!o->election_ms) o->election_ms = SETTING_DEFAULT_ELECTION_MS;
    if (!o->keyframe_bytes) o->keyframe_bytes = KEYFRAME_BYTES;
    if (!o->keyframe_entries) o->keyframe_entries = KEYFRAME_ENTRIES;
    if (!o->piece_bytes) o->piece_bytes = PIECE_BYTES;
    if (!o->chunk_bytes || o->chunk_bytes > CHUNK_BYTES) o->chunk_bytes = CHUNK_BYTES;
    if (!o->window_bytes) o->window_bytes = WINDOW_BYTES;
}

static void quorum_copy_servers(struct quorum *q)
{
    unsigned n = q->founders = q->options.server_count;
    struct quorum_server *servers = mem_copy(q->options.servers, n * sizeof *servers);
    for (unsigned i = 0; i < n; i++) servers[i].address = mem_strdup(servers[i].address);
    q->options.servers = servers;
}

/* Allocates a peer for every slot that can ever be held, including free ones. */
static void quorum_peers(struct quorum *q)
{
    unsigned n = q->options.server_count;
    uint64_t slot = q->lists_members ? member_list_find(&q->members, q->options.id)
                                     : quorum_slot_of(q->options.id, n);
    q->peers = mem_zalloc(MEMBER_SLOTS * sizeof *q->peers);
    q->member = q->options.id;
    q->options.id = slot;
    q->self = (unsigned)slot - 1;
    for (unsigned i = 0; i < MEMBER_SLOTS; i++) {
        struct peer *p = &q->peers[i];
        const struct member_seat *m = &q->members.slots[i];
        const char *address = q->lists_members ? m->address
                              : i < n          ? q->options.servers[i].address
                                               : "";
        p->id = i + 1;
        p->member = q->lists_members ? m->id : i < n ? p->id : 0;
        snprintf(p->address, sizeof p->address, "%s", address);
        p->warnings = rate_limit_full(1, 1);
        list_init(&p->sends);
    }
    q->peers[q->self].member = q->member;
    if (q->lists_members) q->options.server_count = MEMBER_SLOTS;
}

static void quorum_free(struct quorum *q)
{
    for (unsigned i = 0; i < q->founders; i++) mem_free((char *)q->options.servers[i].address);
    member_history_free(&q->history);
    mem_free((struct quorum_server *)q->options.servers);
    verifier_close(q);
    libraft_free(q->raft);
    mem_free(q->peers);
    mem_free((char *)q->options.cluster);
    mem_free(q);
}

/* Frees `q` and calls the callback of quorum_close, once all disk jobs and all of libraft's requests have completed. */
static void quorum_try_close(struct quorum *q)
{
    if (q->depth > 0 || q->jobs > 0 || !list_empty(&q->deferred) || !q->io_closed) return;
    assert(!q->writes && !q->cuts && !q->storing && !q->gets);
    q->io_closed(&q->io);
    void (*closed)(void *) = q->closed;
    void *arg = q->closed_arg;
    quorum_free(q);
    if (closed) closed(arg);
}

static const struct quorum_hooks hooks = {
    .after_raft_call = leadership_observe,
    .serve_reads = reads_serve,
    .after_event = leadership_note_commit,
    .try_close = quorum_try_close,
    .retry_held = receive_retry_held,
    .drop_held = receive_drop_held,
};

static int quorum_new(struct quorum **out, const struct quorum_options *options, struct error *err)
{
    struct quorum_options o = *options;
    quorum_defaults(&o);
    struct quorum *q = mem_new(struct quorum);
    q->options = o;
    int rc = roster_open(q, err);
    if (!rc) rc = quorum_check(&o, q->lists_members, err);
    if (rc) {
        mem_free(q);
        return rc;
    }
    q->hooks = &hooks;
    q->options.cluster = mem_strdup(o.cluster ? o.cluster : "");
    quorum_copy_servers(q);
    quorum_peers(q);
    list_init(&q->deferred);
    list_init(&q->held);
    list_init(&q->verifier.verifications);
    *out = q;
    return 0;
}

int quorum_open(struct quorum **out, const struct quorum_options *options, struct error *err)
{
    struct quorum *q;
    int rc = quorum_new(&q, options, err);
    if (rc) return rc;
    q->loaded_revision = UINT64_MAX;
    reads_init(q);
    io_fill(q);
    keyframes_fill_fsm(q);
    struct libraft_options raft = {.io = &q->io,
                                   .fsm = &q->fsm,
                                   .id = q->options.id,
                                   .address = q->peers[q->self].address,
                                   .heartbeat_ms = q->options.heartbeat_ms,
                                   .election_ms = q->options.election_ms,
                                   .install_ms = INSTALL_TIMEOUT_MS};
    rc = horizon_open(q, err);
    if (!rc) rc = libraft_open(&q->raft, &raft, err);
    if (rc) {
        quorum_free(q);
        return rc;
    }
    libraft_set_snapshot_threshold(q->raft, UINT32_MAX);
    libraft_set_snapshot_trailing(q->raft, TRAILING_AT_START);
    *out = q;
    return 0;
}

/* A directory belongs permanently to one master of one cluster. */
static int quorum_identify(struct quorum *q, struct error *err)
{
    struct store *s = q->options.disk->store;
    struct store_identity identity;
    int rc = store_identity_get(s, &identity, err);
    if (rc == E_NOTFOUND) {
        identity = (struct store_identity){.server_id = q->member};
        snprintf(identity.cluster, sizeof identity.cluster, "%s", q->options.cluster);
        return store_identity_set(s, &identity, err);
    }
    if (rc) return rc;
    if (identity.server_id != q->member || strcmp(identity.cluster, q->options.cluster) != 0)
        return error_set(err, E_CONFLICT, "the directory belongs to server %llu of cluster %s",
                         (unsigned long long)identity.server_id, identity.cluster);
    return 0;
}

int quorum_check_start(const struct quorum_options *options, struct error *err)
{
    struct quorum *q;
    int rc = quorum_new(&q, options, err);
    if (rc) return rc;
    q->only_checks = true;
    rc = quorum_identify(q, err);
    if (!rc) rc = stale_disk_load(q, err);
    quorum_free(q);
    return rc;
}

static int quorum_bootstrap(struct quorum *q, struct error *err)
{
    struct store *s = q->options.disk->store;
    struct log_bounds bounds = store_bounds(s);
    if (bounds.last_index >= bounds.first_index && bounds.last_index > 0) return 0;
    struct keyframe *k;
    int found = keyframe_open(s, UINT64_MAX, &k, err);
    if (found == 0) keyframe_close(k);
    if (found != E_NOTFOUND && found != E_CORRUPT) return found;
    uint64_t term, vote;
    store_hard_state_get(s, &term, &vote);
    /* A master that has taken part before and lost its log has forgotten votes and entries, so it must not vote again.
     * A replacement that has not caught up is exempt: it has never voted, and a crash may have interrupted its first
     * backfill. So is a master with a floor, which knows what it has lost. */
    if (term > 1 && !membership_is_catching_up(q) && !floor_is_set(q))
        return error_set(err, E_CORRUPT,
                         "the log is gone, but this master was a member up to term %llu",
                         (unsigned long long)term);
    if (q->lists_members) return 0; /* Even the first entry comes from the leader. */
    struct raft_configuration conf;
    raft_configuration_init(&conf);
    for (unsigned i = 0; i < q->options.server_count; i++)
        raft_configuration_add(&conf, q->options.servers[i].id, q->options.servers[i].address,
                               RAFT_VOTER);
    int rc = q->io.bootstrap(&q->io, &conf);
    raft_configuration_close(&conf);
    return rc ? error_set(err, E_IO, "%s", q->io.errmsg) : 0;
}

static int quorum_introduce(struct quorum *q, struct error *err)
{
    int rc = quorum_identify(q, err);
    if (rc == 0) rc = floor_start(q, err);
    return rc ? rc : stale_disk_start(q, err);
}

int quorum_recover(struct quorum *q, struct error *err)
{
    assert(!q->started && !q->recovers);
    int rc = quorum_introduce(q, err);
    if (rc) return rc;
    q->recovers = true;
    roster_reach_all(q);
    return 0;
}

int quorum_start(struct quorum *q, struct error *err)
{
    assert(!q->started && !q->in_raft);
    int rc = q->recovers ? floor_start(q, err) : quorum_introduce(q, err);
    q->recovers = false;
    if (rc == 0) rc = quorum_bootstrap(q, err);
    if (rc == 0) rc = keyframes_restore_at_start(q, err);
    if (rc) return rc;
    q->depth++;
    q->in_raft++;
    rc = libraft_start(q->raft);
    q->in_raft--;
    q->depth--;
    if (rc) return error_set(err, q->load_status ? q->load_status : E_CORRUPT, "%s", q->io.errmsg);
    q->started = true;
    /* The stored commit index is not synced, so after a power failure it may be older than the keyframe. */
    q->committed_hint = store_committed_get(q->options.disk->store);
    q->last_tick_ms = now_ms(q);
    q->seen_state = RAFT_FOLLOWER;
    q->seen_term = libraft_current_term(q->raft);
    dispatch_begin(q);
    leadership_observe(q); /* A single master becomes the leader immediately. */
    election_peer_found(q);
    dispatch_end_call(q);
    return 0;
}

static void quorum_fail_reads(struct quorum *q, struct deferred *d)
{
    (void)d;
    reads_fail_all(q, E_CLOSED);
}

void quorum_close(struct quorum *q, void (*closed)(void *arg), void *arg)
{
    assert(!q->closing);
    q->closed = closed;
    q->closed_arg = arg;
    q->closing = true;
    dispatch_begin(q);
    receive_drop_held(q);
    install_target_abandon(q);
    q->in_raft++;
    libraft_close(q->raft);
    q->in_raft--;
    io_finish_keyframe(q, E_CLOSED);
    dispatch_defer(q, &q->close_reads, quorum_fail_reads);
    dispatch_end_call(q);
}
