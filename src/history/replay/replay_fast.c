/* Replays a long log quickly, by running the two passes over the log that a fast replay needs
 * (actors/objects/world/fast_replay.h). */
#include "history/replay/replay_internal.h"

#include "actors/objects/world/fast_replay.h"
#include "history/replay/read_ahead.h"

struct second_reading {
    struct store *store;
    const struct fast_replay *fast_replay;
    struct store_cursor *cursor;
    uint64_t next; /* The index of the entry that the cursor reads next. */
};

static int next_needed(void *ctx, struct record *out, struct error *err)
{
    enum { NEAR = 8 }; /* Reading this many entries costs less than opening a new cursor. */
    struct second_reading *r = ctx;
    uint64_t index = fast_replay_next_needed(r->fast_replay, r->next);
    if (!index) return E_NOTFOUND;
    int rc = 0;
    if (!r->cursor || index > r->next + NEAR) {
        store_cursor_close(r->cursor);
        r->cursor = NULL;
        r->next = index;
        rc = store_cursor_open(r->store, index, &r->cursor, err);
        if (!rc) store_cursor_trust_chain(r->cursor);
    }
    for (; !rc && r->next <= index; r->next++) rc = store_cursor_next(r->cursor, out, err);
    return rc == E_NOTFOUND ? error_wrap(err, E_CONFLICT, "the log has changed") : rc;
}

static int open_entry_summary(void *ctx, void **out, struct str bytes, struct error *err)
{
    struct entry_summary *s = NULL;
    (void)ctx;
    int rc = entry_summary_read(&s, bytes, err);
    *out = s;
    return rc;
}

static void close_entry_summary(void *entry)
{
    entry_summary_free(entry);
}

static int read_first(struct replay *r, struct fast_replay *s, struct error *err)
{
    static const struct read_ahead_opener opener = {open_entry_summary, close_entry_summary};
    store_cursor_use_large_batches(r->cursor);
    struct read_ahead *ahead = read_ahead_start(replay_next, r, &opener);
    void *entry;
    uint64_t index;
    int rc;
    while (!(rc = read_ahead_next(ahead, &index, &entry, err)) &&
           !(rc = fast_replay_scan(s, index, entry, err)))
        continue;
    read_ahead_stop(ahead);
    store_cursor_close(r->cursor);
    r->cursor = NULL;
    return rc == E_NOTFOUND ? 0 : rc;
}

static int open_selected_events(void *ctx, void **out, struct str bytes, struct error *err)
{
    struct selected_events *p = NULL;
    int rc = fast_replay_select(((const struct second_reading *)ctx)->fast_replay, &p, bytes, err);
    *out = p;
    return rc;
}

static void close_selected_events(void *entry)
{
    selected_events_free(entry);
}

static int read_again(struct replay *r, struct fast_replay *s, struct error *err)
{
    static const struct read_ahead_opener opener = {open_selected_events, close_selected_events};
    struct second_reading again = {r->store, s, NULL, r->world->index + 1};
    struct read_ahead *ahead = read_ahead_start(next_needed, &again, &opener);
    void *entry;
    uint64_t index;
    int rc;
    while (!(rc = read_ahead_next(ahead, &index, &entry, err)) &&
           !(rc = fast_replay_fold(s, entry, err)))
        continue;
    read_ahead_stop(ahead);
    store_cursor_close(again.cursor);
    return rc == E_NOTFOUND ? 0 : rc;
}

int replay_to_end(struct replay *r, struct error *err)
{
    int rc = replay_reopen_cursor(r, err);
    if (rc) return rc;
    struct fast_replay *s = fast_replay_begin(r->world);
    rc = read_first(r, s, err);
    fast_replay_plan(s);
    if (!rc) rc = read_again(r, s, err);
    fast_replay_end(s);
    return rc;
}
