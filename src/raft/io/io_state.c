/* The raft_io functions that load libraft's state at startup (term, vote, log and newest keyframe), store changes of
 * term and vote, and provide time and randomness. */
#include "raft/guards/guards.h"
#include "raft/io/io.h"
#include "raft/members/member_count.h"
#include "raft/members/membership.h"
#include "raft/members/roster.h"
#include "raft/snapshot/backfill.h"

#include <assert.h>
#include <endian.h>

static int io_init(struct raft_io *io, raft_id id, const char *address)
{
    (void)io, (void)id, (void)address;
    return 0;
}

/* Stores the term and vote durably or terminates the process, because libraft does not handle a failure here. */
static void io_set_hard_state(struct quorum *q, uint64_t term, uint64_t vote)
{
    struct error err;
    if (store_hard_state_set(q->options.disk->store, term, vote, &err))
        trace_fatal("quorum", "cannot store term %llu and vote: %s", (unsigned long long)term,
                    err.text);
    q->unstored_term = 0;
    q->waits.stored_ms = now_ms(q);
}

/* libraft sets a new term and the vote in it one after the other. Storing them together halves the time for which
 * each candidate and each voter waits for its disk. */
static int io_set_term(struct raft_io *io, raft_term term)
{
    io_quorum(io)->unstored_term = term;
    return 0;
}

void io_store_term(struct quorum *q)
{
    if (q->unstored_term) io_set_hard_state(q, q->unstored_term, 0);
}

static int io_set_vote(struct raft_io *io, raft_id id)
{
    struct quorum *q = io_quorum(io);
    if (!q->unstored_term && guard_s5_second_vote(q, id))
        trace_fatal("quorum", "libraft tried to vote twice in one term, for server %llu",
                    (unsigned long long)id);
    if (id && membership_is_catching_up(q))
        trace_fatal("quorum", "libraft tried to vote before this master has caught up");
    uint64_t term, vote;
    store_hard_state_get(q->options.disk->store, &term, &vote);
    io_set_hard_state(q, q->unstored_term ? q->unstored_term : term, id);
    return 0;
}

/* Writes the first entry, which holds the configuration and is identical on every master. */
int io_bootstrap(struct raft_io *io, const struct raft_configuration *conf)
{
    struct quorum *q = io_quorum(io);
    size_t n;
    void *bytes = configuration_write(conf, &n);
    struct record first = {.index = 1, .term = 1, .type = RAFT_CHANGE, .payload = {bytes, n}};
    struct error err;
    uint64_t term, vote;
    store_hard_state_get(q->options.disk->store, &term, &vote);
    if (!term) io_set_hard_state(q, 1, 0);
    int rc = store_append(q->options.disk->store, &first, 1, &err);
    raft_free(bytes);
    if (rc) {
        snprintf(io->errmsg, sizeof io->errmsg, "bootstrap: %.200s", err.text);
        return RAFT_IOERR;
    }
    return 0;
}

/* Recovery is not supported. A cluster that has lost its majority is restored from a keyframe instead. */
int io_recover(struct raft_io *io, const struct raft_configuration *conf)
{
    (void)io, (void)conf;
    return RAFT_INVALID;
}

/* libraft holds entries in their wire format, in which a command starts with its record's revision and time. */
struct raft_entry io_entry_of(const struct record *r)
{
    bool replacement = r->type == RECORD_REPLACEMENT, members = r->type == RECORD_MEMBERS;
    size_t head = r->type == RAFT_COMMAND || replacement || members ? ENTRY_HEADER : 0;
    size_t n = r->type == RAFT_BARRIER ? 8 : head + r->payload.n;
    char *bytes = raft_malloc(n);
    if (r->type == RAFT_BARRIER) {
        memset(bytes, 0, n);
    } else {
        uint64_t revision = replacement ? REPLACEMENT_REVISION
                            : members   ? MEMBERS_REVISION
                                        : r->first_revision;
        uint64_t header[2] = {htole64(revision), htole64((uint64_t)r->time_ms)};
        memcpy(bytes, header, head);
        if (r->payload.n) memcpy(bytes + head, r->payload.p, r->payload.n);
    }
    return (struct raft_entry){.term = r->term,
                               .type = replacement || members ? RAFT_COMMAND : r->type,
                               .buf = {.base = bytes, .len = n}};
}

struct loading {
    struct raft_entry *entries;
    size_t count, room;
};

static int io_load_entries(struct quorum *q, uint64_t start, uint64_t last, struct loading *out,
                           struct error *err)
{
    struct store *s = q->options.disk->store;
    struct store_cursor *c;
    int rc = last >= start ? store_cursor_open(s, start, &c, err) : E_NOTFOUND;
    if (last < start) return 0;
    if (rc) return rc;
    uint64_t expected = start;
    struct record r;
    while (expected <= last && (rc = store_cursor_next(c, &r, err)) == 0) {
        if (r.index != expected) {
            rc = error_set(err, E_CORRUPT, "log: record %llu where %llu was expected",
                           (unsigned long long)r.index, (unsigned long long)expected);
            break;
        }
        if (out->count == out->room) {
            out->room = out->room ? out->room * 2 : 256;
            out->entries = raft_realloc(out->entries, out->room * sizeof *out->entries);
        }
        bool replaces = r.type == RECORD_REPLACEMENT && r.index > q->keyframe_index;
        out->entries[out->count++] = io_entry_of(&r);
        if (r.type == RECORD_MEMBERS && r.index > q->keyframe_index)
            roster_appended(q, r.index, r.payload);
        if (replaces) roster_replaced(q, r.index);
        expected++;
    }
    store_cursor_close(c);
    assert(rc || expected == last + 1);
    if (rc == E_NOTFOUND)
        rc = error_set(err, E_CORRUPT, "log: ends before record %llu", (unsigned long long)last);
    return rc;
}

/* Returns whether the masters' addresses differ from those in the snapshot. A cluster that was restored on other
 * machines has a different first entry than a master that joins it now (snapshot/backfill.c). Only a backfill can
 * replace that entry, so libraft must not append after it. */
static bool io_has_moved(const struct quorum *q, const struct raft_snapshot *snapshot)
{
    const struct raft_configuration *conf = &snapshot->configuration;
    if (q->lists_members) return false;
    for (unsigned i = 0; i < conf->n && i < q->options.server_count; i++)
        if (strcmp(conf->servers[i].address, q->options.servers[i].address) != 0) return true;
    return false;
}

/* Checks the number of masters against the keyframe's configuration or, without a keyframe, against the first entry. */
static int io_check_members(const struct quorum *q, const struct raft_snapshot *snapshot,
                            const struct loading *loading, struct error *err)
{
    if (q->lists_members || q->history.count) return 0;
    if (snapshot) return member_count_check_loaded(q, &snapshot->configuration, err);
    struct raft_configuration conf;
    if (!loading->count || loading->entries[0].type != RAFT_CHANGE) return 0;
    const struct raft_buffer *first = &loading->entries[0].buf;
    int rc = configuration_read((struct str){first->base, first->len}, &conf, err);
    if (rc) return rc;
    rc = member_count_check_loaded(q, &conf, err);
    raft_configuration_close(&conf);
    return rc;
}

/* Loads the keyframe that was restored at startup, the log after it, and a few entries before it for followers that are
 * slightly behind. keyframes_restore_at_start has already checked that the log and the keyframe match. */
static int io_load_all(struct quorum *q, struct raft_snapshot **snapshot, uint64_t *start,
                       struct loading *loading, struct error *err)
{
    struct store *s = q->options.disk->store;
    struct log_bounds bounds = store_bounds(s);
    *start = bounds.first_index ? bounds.first_index : 1;
    if (q->loaded_revision != UINT64_MAX) {
        struct keyframe *k;
        int rc = keyframe_open(s, q->loaded_revision, &k, err);
        if (rc) return rc;
        const struct keyframe_meta *meta = keyframe_meta(k);
        uint64_t trailing =
            q->options.trailing_entries ? q->options.trailing_entries : TRAILING_AT_START;
        uint64_t wanted = meta->index >= trailing ? meta->index - trailing + 1 : 1;
        if (*start < wanted) *start = wanted;
        *snapshot = io_snapshot_of(meta, err);
        q->keyframe_index = meta->index;
        keyframe_close(k);
        if (!*snapshot) return E_CORRUPT;
        if (*start == 1 && (*snapshot)->index > 1 && io_has_moved(q, *snapshot)) *start = 2;
        if (*start > (*snapshot)->index + 1)
            return error_set(err, E_CORRUPT,
                             "log entries are missing: the log begins at index %llu, but the "
                             "snapshot ends at %llu",
                             (unsigned long long)*start, (unsigned long long)(*snapshot)->index);
    }
    uint64_t last;
    int rc = backfill_at_start(q, *snapshot ? (*snapshot)->index : 0, &last, err);
    if (rc) return rc;
    q->log_last = last;
    if (*snapshot && q->log_last < (*snapshot)->index) q->log_last = (*snapshot)->index;
    rc = io_load_entries(q, *start, last, loading, err);
    /* The entries before the keyframe are optional, and the repair will take care of their damage. */
    if (rc == E_CORRUPT && *snapshot && *start + loading->count <= (*snapshot)->index) {
        while (loading->count) raft_free(loading->entries[--loading->count].buf.base);
        *start = (*snapshot)->index + 1;
        rc = io_load_entries(q, *start, last, loading, err);
    }
    return rc ? rc : io_check_members(q, *snapshot, loading, err);
}

int io_load(struct raft_io *io, raft_term *term, raft_id *vote, struct raft_snapshot **out_snapshot,
            raft_index *out_start, struct raft_entry *out_entries[], size_t *out_n)
{
    struct quorum *q = io_quorum(io);
    struct loading loading = {0};
    struct raft_snapshot *snapshot = NULL;
    uint64_t start = 1, stored_term, stored_vote;
    struct error err = {0};
    if (io_load_all(q, &snapshot, &start, &loading, &err)) {
        snprintf(io->errmsg, sizeof io->errmsg, "%.250s", err.text);
        q->load_status = err.code; /* This distinguishes a failing disk from damaged data. */
        for (size_t i = 0; i < loading.count; i++) raft_free(loading.entries[i].buf.base);
        raft_free(loading.entries);
        if (snapshot) {
            raft_configuration_close(&snapshot->configuration);
            raft_free(snapshot->bufs[0].base);
            raft_free(snapshot->bufs);
            raft_free(snapshot);
        }
        return RAFT_CORRUPT;
    }
    if (loading.count == 0 && snapshot) start = snapshot->index + 1;
    store_hard_state_get(q->options.disk->store, &stored_term, &stored_vote);
    *term = stored_term;
    *vote = stored_vote;
    *out_snapshot = snapshot;
    *out_start = start;
    *out_entries = loading.entries;
    *out_n = loading.count;
    return 0;
}

static int io_start(struct raft_io *io, unsigned ms, raft_io_tick_cb tick, raft_io_recv_cb recv)
{
    struct quorum *q = io_quorum(io);
    (void)ms; /* quorum_tick drives libraft's clock. */
    q->tick = tick;
    q->recv = recv;
    roster_started(q);
    return 0;
}

static raft_time io_time(struct raft_io *io)
{
    const struct quorum *q = io_quorum(io);
    return q->ticking_at_ms ? q->ticking_at_ms : now_ms(q);
}

static int io_random(struct raft_io *io, int min, int max)
{
    struct quorum *q = io_quorum(io);
    uint32_t r;
    q->options.host->random(q->options.host, &r, sizeof r);
    return max <= min ? min : min + (int)(r % (uint32_t)(max - min + 1));
}

/* libraft may be freed only after all of its requests have completed, so quorum_try_close waits for the disk jobs and
 * then calls `cb`. */
static void io_close(struct raft_io *io, raft_io_close_cb cb)
{
    struct quorum *q = io_quorum(io);
    q->io_closed = cb;
    io_cancel_sends(q);
}

void io_fill(struct quorum *q)
{
    q->io = (struct raft_io){
        .version = 1,
        .impl = q,
        .init = io_init,
        .close = io_close,
        .load = io_load,
        .start = io_start,
        .bootstrap = io_bootstrap,
        .recover = io_recover,
        .set_term = io_set_term,
        .set_vote = io_set_vote,
        .send = io_send,
        .append = io_append,
        .truncate = io_truncate,
        .snapshot_put = io_snapshot_put,
        .snapshot_get = io_snapshot_get,
        .time = io_time,
        .random = io_random,
    };
}
