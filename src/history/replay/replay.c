#include "history/replay/replay_internal.h"

#include "actors/objects/world/world_after_loss.h"
#include "base/mem.h"
#include "base/progress_line.h"
#include "history/replay/kept_past.h"
#include "history/replay/read_ahead.h"

#include <raft.h>

int replay_check_canceled(const atomic_bool *left, struct error *err)
{
    bool over = left && atomic_load_explicit(left, memory_order_relaxed);
    return over ? error_set(err, E_CLOSED, "the replay was canceled") : 0;
}

static int replay_from_keyframe(struct replay *r, uint64_t revision, struct error *err)
{
    struct keyframe *k = NULL;
    int rc = keyframe_open(r->store, revision, &k, err);
    /* A complete log can be replayed without a keyframe. */
    bool whole = rc == E_CORRUPT && store_bounds(r->store).first_index == 1;
    if (rc == E_NOTFOUND || whole) return 0; /* The replay starts at the first entry. */
    if (rc) return rc;
    rc = replay_load_keyframe_for(r->world, k, r->left, err);
    keyframe_close(k);
    return rc;
}

int replay_open(struct replay **out, struct store *s, uint64_t revision, struct error *err)
{
    return replay_open_for(out, s, revision, NULL, err);
}

static struct replay *replay_new(struct store *s, struct world *w, const atomic_bool *left)
{
    struct replay *r = mem_new(struct replay);
    *r = (struct replay){.store = s, .world = w, .left = left, .committed = store_committed_get(s)};
    return r;
}

/* Opens the log at the entry after the world's index, unless `rc` is already an error. Closes the replay on failure. */
static int replay_begin(struct replay **out, struct replay *r, int rc, struct error *err)
{
    struct store *s = r->store;
    struct log_bounds bounds = store_bounds(s);
    uint64_t from = r->world->index + 1;
    if (!rc && from < bounds.first_index) {
        kept_past_set_error(s, err);
        rc = error_wrap(err, E_GONE, "that is older than the oldest state that this master keeps");
    }
    if (!rc) rc = store_cursor_open(s, from, &r->cursor, err);
    if (rc)
        replay_close(r);
    else
        *out = r;
    return rc;
}

int replay_open_for(struct replay **out, struct store *s, uint64_t revision,
                    const atomic_bool *left, struct error *err)
{
    struct store_identity identity;
    int rc = store_identity_get(s, &identity, err);
    if (rc) return rc;
    struct replay *r = replay_new(s, world_new(identity.cluster), left);
    return replay_begin(out, r, replay_from_keyframe(r, revision, err), err);
}

int replay_open_at(struct replay **out, struct store *s, struct world *w, const atomic_bool *left,
                   struct error *err)
{
    return replay_begin(out, replay_new(s, w, left), 0, err);
}

void replay_set_cancel_flag(struct replay *r, const atomic_bool *left)
{
    r->left = left;
}

void replay_follow_masters(struct replay *r, struct keyframe_masters *m)
{
    r->masters = m;
}

void replay_trust(struct replay *r, uint64_t index)
{
    if (index > r->committed) r->committed = index;
}

void replay_accept_loss(struct replay *r)
{
    r->accepts_loss = true;
}

struct log_range replay_lost(const struct replay *r)
{
    return r->lost;
}

void replay_close(struct replay *r)
{
    if (!r) return;
    if (r->cursor) store_cursor_close(r->cursor);
    world_free(r->world);
    mem_free(r);
}

struct world *replay_finish(struct replay *r)
{
    struct world *w = r->world;
    r->world = NULL;
    replay_close(r);
    world_share_statuses(w);
    return w;
}

struct world *replay_world(struct replay *r)
{
    return r->world;
}

/* replay_next returns this at a loss that the replay accepts. */
enum { AT_LOSS = E_EXISTS };

int replay_next(void *ctx, struct record *out, struct error *err)
{
    struct replay *r = ctx;
    for (;;) {
        int rc = store_cursor_next(r->cursor, out, err);
        if (rc == E_CORRUPT && r->accepts_loss && store_cursor_loss(r->cursor).last) return AT_LOSS;
        if (rc) return rc;
        if (out->index > r->committed) replay_trust(r, store_committed_get(r->store));
        if (out->index > r->committed) return E_NOTFOUND;
        if (out->type == RAFT_COMMAND) return 0;
        if (r->masters && (rc = keyframe_masters_note(r->masters, out, err))) return rc;
    }
}

int replay_reopen_cursor(struct replay *r, struct error *err)
{
    return r->cursor ? 0 : store_cursor_open(r->store, r->world->index + 1, &r->cursor, err);
}

/* Folds the next entry up to the revision `until`, and passes a loss before it. */
static int replay_fold_next(struct replay *r, uint64_t until, struct record *out, struct error *err)
{
    int rc = replay_check_canceled(r->left, err);
    if (!rc) rc = replay_reopen_cursor(r, err);
    while (!rc && (rc = replay_next(r, out, err)) == AT_LOSS) {
        const struct log_range hole = store_cursor_loss(r->cursor);
        r->lost = (struct log_range){r->lost.last ? r->lost.first : hole.first, hole.last};
        store_cursor_skip(r->cursor);
        rc = 0;
    }
    if (rc) return rc;
    return r->lost.last
               ? world_fold_after_loss(r->world, out->index, out->payload, until, NULL, NULL, err)
               : world_fold_until(r->world, out->index, out->payload, until, err);
}

int replay_step(struct replay *r, uint64_t seen, struct error *err)
{
    struct record record;
    uint64_t before = r->world->revision;
    int rc = replay_fold_next(r, UINT64_MAX, &record, err);
    bool empty = !rc && r->world->revision < record.first_revision;
    if (!empty || seen <= before || seen >= r->world->revision) return rc;
    return error_set(err, E_GONE, "revision %llu was lost when the cluster was restored",
                     (unsigned long long)seen);
}

static int open_whole(void *ctx, void **out, struct str bytes, struct error *err)
{
    struct opened_entry *e = NULL;
    (void)ctx;
    int rc = entry_open(&e, bytes, err);
    *out = e;
    return rc;
}

static void close_whole(void *entry)
{
    entry_close(entry);
}

static const struct read_ahead_opener whole_entries = {open_whole, close_whole};

int replay_to(struct replay *r, uint64_t revision, struct error *err)
{
    return replay_towards(r, revision, revision, err);
}

static int replay_read_ahead(struct replay *r, uint64_t revision, uint64_t at_most,
                             struct error *err)
{
    int rc = r->world->revision < revision ? replay_reopen_cursor(r, err) : 0;
    if (rc || r->world->revision >= revision) return rc;
    store_cursor_use_large_batches(r->cursor);
    struct read_ahead *ahead = read_ahead_start(replay_next, r, &whole_entries);
    world_begin_bulk(r->world);
    while (!rc && r->world->revision < revision) {
        uint64_t index;
        void *entry;
        rc = replay_check_canceled(r->left, err);
        if (!rc) rc = read_ahead_next(ahead, &index, &entry, err);
        if (!rc) rc = world_fold_entry(r->world, index, entry, at_most, err);
        progress_line_count("revision", r->world->revision, revision == UINT64_MAX ? 0 : revision);
    }
    progress_line_count(NULL, 0, 0);
    world_end_bulk(r->world);
    read_ahead_stop(ahead);
    store_cursor_close(r->cursor); /* The cursor has read ahead of the world. */
    r->cursor = NULL;
    return rc;
}

/* Entries after a loss are not read ahead, because each delta in them may have lost its base. */
int replay_towards(struct replay *r, uint64_t revision, uint64_t at_most, struct error *err)
{
    struct record record;
    int rc = r->lost.last ? AT_LOSS : replay_read_ahead(r, revision, at_most, err);
    if (rc != AT_LOSS) return rc;
    for (rc = 0; !rc && r->world->revision < revision;)
        rc = replay_fold_next(r, at_most, &record, err);
    return rc;
}
