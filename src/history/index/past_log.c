#include "history/index/past_log.h"

#include "base/background.h"
#include "base/clock.h"
#include "base/mem.h"
#include "history/index/entry_cache.h"
#include "history/index/past_index.h"
#include "history/replay/undamaged.h"
#include "store/keyframe/keyframe.h"
#include "store/lookup.h"
#include "store/repair.h"

#include <inttypes.h>
#include <raft.h>

enum { LEFT_OUT_BYTES = 1000, SEARCH_ENTRIES = 4096 };

static void tell_left_out(void *ctx, const struct error *why)
{
    struct past_log *log = ctx;
    size_t n = strlen(why->text);
    log->left_out_count++;
    log->damaged_count += why->code != E_GONE;
    bool told =
        n && log->left_out.len && memmem(log->left_out.data, log->left_out.len, why->text, n);
    if (!told && log->left_out.len < LEFT_OUT_BYTES) buf_printf(&log->left_out, "%s\n", why->text);
}

/* Finds the last revision and the time of the last command entry at or before `index`. The revision is 0 if there is no
 * such entry. */
static int last_revision(struct store *s, uint64_t index, uint64_t *revision, int64_t *time_ms,
                         struct error *err)
{
    uint64_t first = store_bounds(s).first_index;
    int rc = 0;
    for (*revision = 0; !rc && !*revision && index >= first && index; index--) {
        struct store_cursor *cursor;
        struct record record;
        struct entry_head head;
        rc = store_cursor_open(s, index, &cursor, err);
        if (rc) return rc;
        rc = store_cursor_next(cursor, &record, err);
        if (!rc && record.type == RAFT_COMMAND) {
            rc = entry_peek(record.payload, &head, err);
            *revision = head.first_revision + head.event_count - 1;
            *time_ms = head.time_ms;
        }
        if (rc == E_CORRUPT) rc = 0; /* Fall back to the previous entry. */
        store_cursor_close(cursor);
    }
    return rc;
}

static int find_begin(struct past_log *log, uint64_t index, struct error *err)
{
    struct store_cursor *cursor;
    struct record record;
    log->first_revision = 0;
    int rc = store_cursor_open(log->store, index, &cursor, err);
    if (rc) return rc;
    do rc = undamaged_next(cursor, &record, tell_left_out, log, err);
    while (!rc && record.type != RAFT_COMMAND);
    if (!rc) log->first_revision = record.first_revision, log->first_ms = record.time_ms;
    store_cursor_close(cursor);
    return rc;
}

int past_log_refresh(struct past_log *log, struct error *err)
{
    struct store_identity identity;
    uint64_t committed = store_committed_get(log->store),
             stored = store_bounds(log->store).last_index;
    /* The remaining entries have not reached this master's disk yet. */
    if (committed > stored) committed = stored;
    int rc = store_identity_get(log->store, &identity, err);
    if (rc) return rc;
    memcpy(log->cluster, identity.cluster, sizeof log->cluster);
    struct keyframe_place base = {.index = store_bounds(log->store).first_index - 1};
    rc = keyframe_find_base(log->store, &base, err);
    if (rc && rc != E_NOTFOUND) return rc;
    bool grown =
        committed != log->last_index || !log->first_revision || base.revision != log->base_revision;
    log->base_revision = base.revision;
    log->first_index = base.index + 1;
    rc = grown ? find_begin(log, base.index + 1, err) : 0;
    if (grown && !rc)
        rc = last_revision(log->store, committed, &log->last_revision, &log->last_ms, err);
    if (!rc) log->last_index = committed;
    if (!rc && log->index) past_index_follow(log->index, log);
    return rc == E_NOTFOUND ? error_set(err, rc, "the log of this master is empty") : rc;
}

struct range {
    uint64_t from, to;
    entry_wants_fn *wants;
    entry_event_fn *fn;
    void *ctx;
    bool has_attributions;
    past_next_fn *next;
    void *next_ctx;
    uint64_t seen, sought; /* The last revisions that were read and searched for. */
    /* The first event that `wants` accepted in an outline, or 0. It is not asked about any event twice. */
    uint64_t accepted;
    struct store_cursor *cursor;
    uint64_t cursor_index; /* The entry that the cursor returns next. */
};

static bool range_wants(void *ctx, const struct txn *txn, uint64_t revision,
                        const struct event *head)
{
    background_yield();
    struct range *r = ctx;
    r->seen = revision;
    if (r->next && revision > r->from) r->from = r->next(r->next_ctx, revision);
    return revision >= r->from && revision <= r->to &&
           (head->type != EVENT_ATTRIBUTED || r->has_attributions) &&
           (!r->wants || revision == r->accepted || r->wants(r->ctx, txn, revision, head));
}

static bool range_probe(void *ctx, const struct txn *txn, uint64_t revision,
                        const struct event *head)
{
    struct range *r = ctx;
    if (!r->accepted && range_wants(r, txn, revision, head)) r->accepted = revision;
    return false;
}

static int range_event(void *ctx, const struct entry_head *head, const struct txn *txn,
                       uint64_t revision, const struct event *e)
{
    struct range *r = ctx;
    return r->fn(r->ctx, head, txn, revision, e);
}

static int check_still_wanted(const struct past_log *log, struct error *err)
{
    if (log->left && atomic_load(log->left))
        return error_set(err, E_CLOSED, "the client has disconnected");
    if (log->end_ms && clock_now_ms() > log->end_ms)
        return error_set(err, E_TOOBIG,
                         "the query takes too long: ask for a single object, for a shorter period "
                         "with since and until, or for fewer changes with limit");
    return 0;
}

static int range_deliver(struct past_log *log, struct range *r, const struct record *record,
                         entry_wants_fn *wants, struct error *err)
{
    int rc = 0;
    while (!rc && attributions_prepare(&log->attributions, log->store, record, SEARCH_ENTRIES))
        rc = check_still_wanted(log, err);
    if (rc || record->type != RAFT_COMMAND) return rc;
    return attributions_read_entry(&log->attributions, &log->documents, log->store, record, wants,
                                   range_event, r, err);
}

/* Reads the entry at *index from the store, and advances *index. Returns E_NOTFOUND beyond the range. */
static int range_read_stored(struct past_log *log, struct range *r, uint64_t *index,
                             struct error *err)
{
    struct record record;
    int rc = *index ? 0 : store_find_revision(log->store, r->from, index, err);
    if (!rc && r->cursor_index != *index) {
        store_cursor_close(r->cursor);
        r->cursor = NULL;
        rc = store_cursor_open(log->store, *index, &r->cursor, err);
        if (!rc && r->next) store_cursor_read_few(r->cursor);
    }
    if (!rc) rc = undamaged_next(r->cursor, &record, tell_left_out, log, err);
    if (rc) return rc;
    if (record.first_revision > r->to || record.index > log->last_index) return E_NOTFOUND;
    *index = r->cursor_index = record.index + 1;
    rc = range_deliver(log, r, &record, range_wants, err);
    if (rc || !log->entries || record.type != RAFT_COMMAND) return rc;
    log->entries->loads++;
    const struct cached_entry *e = entry_cache_add(log->entries, &record);
    if (e && e->last_revision >= r->from) r->from = e->last_revision + 1;
    return 0;
}

/* Reads the next entry, whose index is *index, or is unknown if that is 0. */
static int range_step(struct past_log *log, struct range *r, uint64_t *index, struct error *err)
{
    const struct cached_entry *e = log->entries ? entry_cache_get(log->entries, r->from) : NULL;
    /* r->from lags behind after an entry that was not cached, or that has become unreadable. */
    if (!e || e->record.index < *index) return range_read_stored(log, r, index, err);
    r->accepted = 0;
    int rc = range_deliver(log, r, &e->record, e->is_outline ? range_probe : range_wants, err);
    r->from = r->accepted ? r->accepted : e->last_revision + 1;
    *index = e->record.index + !r->accepted;
    return rc || !r->accepted ? rc : range_read_stored(log, r, index, err);
}

/* Searching for an entry costs about as much as reading SEEK_REVISIONS events. */
static void range_skip(struct range *r, uint64_t *index)
{
    enum { SEEK_REVISIONS = 32 };
    r->from = r->next(r->next_ctx, r->from > r->seen ? r->from : r->seen + 1);
    if (r->from <= r->to && r->from > r->seen + SEEK_REVISIONS && r->from != r->sought) {
        r->sought = r->from;
        *index = 0;
    }
}

static int range_read(struct past_log *log, struct range range, struct error *err)
{
    uint64_t index = 0;
    if (range.to > log->last_revision) range.to = log->last_revision;
    if (range.from <= log->base_revision) range.from = log->base_revision + 1;
    if (range.from > range.to) return 0;
    int rc = check_still_wanted(log, err);
    if (rc) return rc;
    log->documents.left_out = tell_left_out;
    log->documents.ctx = log;
    if (log->entries) log->entries->readers++;
    while (!rc && range.from <= range.to) {
        rc = range_step(log, &range, &index, err);
        if (!rc && range.next && range.seen) range_skip(&range, &index);
    }
    if (log->entries) log->entries->readers--;
    store_cursor_close(range.cursor);
    if (!index) return rc;
    if (store_bounds(log->store).first_index > log->first_index)
        return error_set(err, E_GONE, "the oldest history was dropped during the query; try again");
    return rc == E_NOTFOUND ? 0 : rc;
}

int past_log_read(struct past_log *log, uint64_t from, uint64_t to, entry_wants_fn *wants,
                  entry_event_fn *fn, void *ctx, struct error *err)
{
    return range_read(log, (struct range){from, to, wants, fn, ctx, .has_attributions = false},
                      err);
}

int past_log_scan(struct past_log *log, uint64_t from, uint64_t to, entry_wants_fn *wants,
                  entry_event_fn *fn, void *ctx, struct error *err)
{
    return range_read(log, (struct range){from, to, wants, fn, ctx, .has_attributions = true}, err);
}

int past_log_read_sparse(struct past_log *log, uint64_t from, uint64_t to, past_next_fn *next,
                         entry_wants_fn *wants, entry_event_fn *fn, void *ctx, struct error *err)
{
    return range_read(
        log, (struct range){next(ctx, from), to, wants, fn, ctx, .next = next, .next_ctx = ctx},
        err);
}

struct slice_range {
    const struct block_set *set;
    uint64_t to;
};

static uint64_t slice_range_next(void *ctx, uint64_t revision)
{
    const struct slice_range *s = ctx;
    while (revision <= s->to) {
        unsigned rest = s->set->slices[block_of(revision) % PART_BLOCKS] >> slice_of(revision);
        if (rest & 1) break;
        unsigned step = rest ? SLICE_REVISIONS : BLOCK_REVISIONS;
        revision += step - (revision - 1) % step;
    }
    return revision;
}

int past_slices_read(struct past_log *log, const struct block_set *slices, uint64_t from,
                     uint64_t to, entry_wants_fn *wants, entry_event_fn *fn, void *ctx,
                     struct error *err)
{
    struct slice_range s = {slices, to};
    const struct range r = {
        slice_range_next(&s, from), to, wants, fn, ctx, .next = slice_range_next, .next_ctx = &s};
    return r.from > to ? check_still_wanted(log, err) : range_read(log, r, err);
}

static int keep_loaded(void *list, const struct entry_head *head, const struct txn *txn,
                       uint64_t revision, const struct event *e)
{
    past_events_add(list, head, txn, revision, e);
    return 0;
}

int past_log_load(struct past_log *log, struct past_event *e, struct error *err)
{
    struct past_events found = {0};
    if (!e->deferred_bytes) return 0;
    int rc = past_log_read(log, e->revision, e->revision, NULL, keep_loaded, &found, err);
    if (!rc && found.count)
        past_event_take_documents(e, found.items);
    else if (!rc)
        rc = error_set(err, E_CORRUPT, "revision %" PRIu64 " can no longer be read", e->revision);
    past_events_clear(&found);
    return rc;
}

uint64_t past_log_block_after(struct past_log *log, uint64_t block)
{
    struct store_cursor *cursor;
    struct record record;
    struct entry_head head;
    uint64_t index, wanted = block_first(block + 1), found = NO_BLOCK;
    if (wanted > log->last_revision || store_find_revision(log->store, wanted, &index, NULL) ||
        store_cursor_open(log->store, index, &cursor, NULL))
        return NO_BLOCK;
    store_cursor_pass_losses(cursor);
    while (found == NO_BLOCK && !store_cursor_next(cursor, &record, NULL)) {
        if (record.type != RAFT_COMMAND || entry_peek(record.payload, &head, NULL)) continue;
        if (head.first_revision >= wanted)
            found = block_of(head.first_revision);
        else if (head.first_revision + head.event_count > wanted)
            found = block + 1;
    }
    store_cursor_close(cursor);
    return found;
}

uint64_t past_log_block_before(struct past_log *log, uint64_t block)
{
    uint64_t index, revision = 0;
    int64_t time_ms;
    if (!block || store_find_revision(log->store, block_first(block) - 1, &index, NULL) ||
        last_revision(log->store, index, &revision, &time_ms, NULL) || !revision)
        return NO_BLOCK;
    uint64_t before = block_of(revision);
    return before < block ? before : block - 1;
}
