#include "master/history/replay.h"

#include "actors/world/survey.h"
#include "base/mem.h"
#include "master/history/kept_past.h"
#include "master/history/read_ahead.h"
#include "master/real_host.h"
#include "proto/scalar/moment.h"
#include "proto/scalar/time_zone.h"

#include <raft.h>

struct replay {
    struct store *store;
    struct world *world;
    struct store_cursor *cursor;
    uint64_t committed;
    const atomic_bool *left;          /* or NULL */
    struct keyframe_masters *masters; /* or NULL */
};

static int check_left(const atomic_bool *left, struct error *err)
{
    bool over = left && atomic_load_explicit(left, memory_order_relaxed);
    return over ? error_set(err, E_CLOSED, "nobody waits for this replay any more") : 0;
}

struct keyframe_reader {
    struct keyframe *keyframe;
    const atomic_bool *left;
};

static int replay_next_record(void *ctx, struct str *record, struct error *err)
{
    const struct keyframe_reader *reader = ctx;
    int rc = check_left(reader->left, err);
    return rc ? rc : keyframe_next(reader->keyframe, record, err);
}

static int load_keyframe(struct world *w, struct keyframe *k, const atomic_bool *left,
                         struct error *err)
{
    const struct keyframe_meta *meta = keyframe_meta(k);
    struct keyframe_reader reader = {k, left};
    int rc = world_restore(w, meta->revision, meta->index, meta->time_ms, replay_next_record,
                           &reader, &meta->state, err);
    return rc ? error_wrap(err, rc, "keyframe of revision %llu", (unsigned long long)meta->revision)
              : 0;
}

int replay_load_keyframe(struct world *w, struct keyframe *k, struct error *err)
{
    return load_keyframe(w, k, NULL, err);
}

static int save_record(void *ctx, struct str record, struct error *err)
{
    return keyframe_add(ctx, record, err);
}

int replay_save_state(struct world *w, struct keyframe_writer *k, struct error *err)
{
    struct world_image *image = world_image_take(w);
    int rc = world_image_write(image, save_record, k, err);
    world_image_free(image);
    return rc;
}

int replay_write_keyframe(struct world *w, struct store *s, const struct keyframe_meta *meta,
                          struct error *err)
{
    struct keyframe_writer *k;
    int rc = keyframe_create(s, meta, &k, err);
    if (rc) return rc;
    rc = replay_save_state(w, k, err);
    if (!rc) return keyframe_finish(k, err);
    keyframe_abandon(k);
    return rc;
}

static int count_record(void *ctx, struct str record, struct error *err)
{
    enum { PAGE = 4096, HEAD = 24 }; /* LMDB gives long records pages of their own */
    size_t n = record.n + HEAD;
    (void)err;
    *(uint64_t *)ctx += n > PAGE / 2 ? (n + PAGE - 1) / PAGE * PAGE : n + n / 4;
    return 0;
}

uint64_t replay_state_bytes(struct world *w)
{
    uint64_t bytes = 0;
    struct world_image *image = world_image_take(w);
    world_image_write(image, count_record, &bytes, NULL);
    world_image_free(image);
    return bytes;
}

static int replay_from_keyframe(struct replay *r, uint64_t revision, struct error *err)
{
    struct keyframe *k = NULL;
    int rc = keyframe_open(r->store, revision, &k, err);
    bool whole =
        rc == E_CORRUPT && store_bounds(r->store).first_index == 1; /* it needs no keyframe */
    if (rc == E_NOTFOUND || whole) return 0;                        /* from the first entry on */
    if (rc) return rc;
    rc = load_keyframe(r->world, k, r->left, err);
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

/* Opens the log behind the world, unless `rc` is an error already. */
static int replay_begin(struct replay **out, struct replay *r, int rc, struct error *err)
{
    struct store *s = r->store;
    struct log_bounds bounds = store_bounds(s);
    uint64_t from = r->world->index + 1;
    if (!rc && from < bounds.first_index) {
        kept_past_refuse(s, err);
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

void replay_go_on_for(struct replay *r, const atomic_bool *left)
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

/* The next command entry that is known to be committed. */
static int replay_next(void *ctx, struct record *out, struct error *err)
{
    struct replay *r = ctx;
    for (;;) {
        int rc = store_cursor_next(r->cursor, out, err);
        if (rc) return rc;
        if (out->index > r->committed) replay_trust(r, store_committed_get(r->store));
        if (out->index > r->committed) return E_NOTFOUND;
        if (out->type == RAFT_COMMAND) return 0;
        if (r->masters && (rc = keyframe_masters_note(r->masters, out, err))) return rc;
    }
}

static int replay_go_on(struct replay *r, struct error *err)
{
    return r->cursor ? 0 : store_cursor_open(r->store, r->world->index + 1, &r->cursor, err);
}

int replay_step(struct replay *r, uint64_t seen, struct error *err)
{
    struct record record;
    uint64_t before = r->world->revision;
    int rc = check_left(r->left, err);
    if (!rc) rc = replay_go_on(r, err);
    if (!rc) rc = replay_next(r, &record, err);
    if (!rc) rc = world_fold(r->world, record.index, record.payload, err);
    bool empty = !rc && r->world->revision < record.first_revision;
    if (!empty || seen <= before || seen >= r->world->revision) return rc;
    return error_set(err, E_GONE, "revision %llu is of a cluster that was lost",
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

int replay_towards(struct replay *r, uint64_t revision, uint64_t at_most, struct error *err)
{
    int rc = r->world->revision < revision ? replay_go_on(r, err) : 0;
    if (rc || r->world->revision >= revision) return rc;
    store_cursor_hurry(r->cursor);
    struct read_ahead *ahead = read_ahead_start(replay_next, r, &whole_entries);
    world_begin_bulk(r->world);
    while (!rc && r->world->revision < revision) {
        uint64_t index;
        void *entry;
        rc = check_left(r->left, err);
        if (!rc) rc = read_ahead_next(ahead, &index, &entry, err);
        if (!rc) rc = world_fold_entry(r->world, index, entry, at_most, err);
    }
    world_end_bulk(r->world);
    read_ahead_stop(ahead);
    store_cursor_close(r->cursor); /* it was ahead of the world */
    r->cursor = NULL;
    return rc;
}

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

int replay_revision_at(struct store *s, int64_t time_ms, uint64_t *out_revision, struct error *err)
{
    uint64_t index;
    int rc = store_find_time(s, time_ms, &index, err);
    if (rc) return rc;
    struct store_cursor *cursor;
    rc = store_cursor_open(s, index, &cursor, err);
    if (rc) return rc;
    struct record record;
    struct entry_head head;
    rc = store_cursor_next(cursor, &record, err);
    if (!rc) rc = entry_peek(record.payload, &head, err);
    if (!rc) *out_revision = head.first_revision + head.event_count - 1;
    store_cursor_close(cursor);
    return rc;
}

/* Clocks of clients and masters differ a little. */
enum { AHEAD_MS = 5000 };

static int parse_moment(const char *text, enum moment_side side, int64_t now_ms, struct moment *out,
                        struct error *err)
{
    char name[MOMENT_ZONE];
    struct str rest = str_of(text);
    struct time_zone *zone = NULL;
    if (!moment_cut_zone(&rest, name))
        return error_set(err, E_INVALID, "'%.80s' names no time zone", text);
    int rc = *name ? time_zone_load(str_of(name), &zone, err) : 0;
    if (rc) return error_wrap(err, E_INVALID, "'%.80s' is no moment", text);
    rc = moment_parse(rest, zone, now_ms, out, err);
    time_zone_free(zone);
    if (!rc && side == MOMENT_END && !out->is_revision && out->first_ms > now_ms + AHEAD_MS)
        return error_set(err, E_INVALID, "'%.80s' is in the future", text);
    return rc;
}

/* The last revision by that time may be one before the log. */
static int revision_at(struct store *s, int64_t time_ms, uint64_t *out_revision, struct error *err)
{
    int rc = replay_revision_at(s, time_ms, out_revision, err);
    return rc == E_NOTFOUND ? kept_past_revision_at(s, time_ms, out_revision, err) : rc;
}

int replay_find_moment(struct store *s, const char *text, enum moment_side side, int64_t now_ms,
                       uint64_t *out_revision, int64_t *out_time_ms, struct error *err)
{
    struct moment m;
    int rc = parse_moment(text, side, now_ms, &m, err);
    if (rc) return rc;
    if (out_time_ms) *out_time_ms = m.is_revision ? 0 : m.first_ms;
    if (m.is_revision) {
        *out_revision = m.revision;
        return 0;
    }
    if (side == MOMENT_END) return revision_at(s, m.last_ms, out_revision, err);
    uint64_t before = 0;
    rc = revision_at(s, m.first_ms - 1, &before, err);
    *out_revision = before + 1;
    return rc == E_NOTFOUND ? 0 : rc;
}

int replay_moment(struct store *s, const char *text, enum moment_side side, uint64_t *out_revision,
                  struct error *err)
{
    struct host host = real_host();
    return replay_find_moment(s, text, side, host.wall_ms(&host), out_revision, NULL, err);
}
