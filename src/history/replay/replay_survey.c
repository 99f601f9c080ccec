/* The quick replay of a long log: the two readings that a survey needs (actors/objects/world/survey.h). */
#include "history/replay/replay_internal.h"

#include "actors/objects/world/survey.h"
#include "history/replay/read_ahead.h"

struct second_reading {
    struct store *store;
    const struct survey *survey;
    struct store_cursor *cursor;
    uint64_t next; /* of the cursor */
};

static int next_needed(void *ctx, struct record *out, struct error *err)
{
    enum { NEAR = 8 }; /* entries: to read them costs less than a new cursor */
    struct second_reading *r = ctx;
    uint64_t index = survey_next_needed(r->survey, r->next);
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

static int open_sightings(void *ctx, void **out, struct str bytes, struct error *err)
{
    struct sightings *s = NULL;
    (void)ctx;
    int rc = sightings_read(&s, bytes, err);
    *out = s;
    return rc;
}

static void close_sightings(void *entry)
{
    sightings_free(entry);
}

static int read_first(struct replay *r, struct survey *s, struct error *err)
{
    static const struct read_ahead_opener opener = {open_sightings, close_sightings};
    store_cursor_hurry(r->cursor);
    struct read_ahead *ahead = read_ahead_start(replay_next, r, &opener);
    void *entry;
    uint64_t index;
    int rc;
    while (!(rc = read_ahead_next(ahead, &index, &entry, err)) &&
           !(rc = survey_see(s, index, entry, err)))
        continue;
    read_ahead_stop(ahead);
    store_cursor_close(r->cursor);
    r->cursor = NULL;
    return rc == E_NOTFOUND ? 0 : rc;
}

static int open_picks(void *ctx, void **out, struct str bytes, struct error *err)
{
    struct picks *p = NULL;
    int rc = survey_pick(((const struct second_reading *)ctx)->survey, &p, bytes, err);
    *out = p;
    return rc;
}

static void close_picks(void *entry)
{
    picks_free(entry);
}

static int read_again(struct replay *r, struct survey *s, struct error *err)
{
    static const struct read_ahead_opener opener = {open_picks, close_picks};
    struct second_reading again = {r->store, s, NULL, r->world->index + 1};
    struct read_ahead *ahead = read_ahead_start(next_needed, &again, &opener);
    void *entry;
    uint64_t index;
    int rc;
    while (!(rc = read_ahead_next(ahead, &index, &entry, err))) survey_fold(s, entry);
    read_ahead_stop(ahead);
    store_cursor_close(again.cursor);
    return rc == E_NOTFOUND ? 0 : rc;
}

int replay_to_end(struct replay *r, struct error *err)
{
    int rc = replay_go_on(r, err);
    if (rc) return rc;
    struct survey *s = survey_begin(r->world);
    rc = read_first(r, s, err);
    survey_choose(s);
    if (!rc) rc = read_again(r, s, err);
    survey_end(s);
    return rc;
}
