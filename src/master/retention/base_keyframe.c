#include "master/retention/base_keyframe.h"

#include "master/history/replay.h"
#include "master/retention/kept_writer.h"

#include <inttypes.h>
#include <raft.h>

static int fold_and_keep(struct kept_writer *k, struct world *w, uint64_t last)
{
    struct store_cursor *c;
    struct record r;
    uint64_t next = w->index + 1;
    int rc = store_cursor_open(k->store, next, &c, k->err);
    if (rc) return rc;
    for (; !rc && next <= last; next++)
        if (!(rc = store_cursor_next(c, &r, k->err)) && r.type == RAFT_COMMAND)
            rc = kept_writer_fold(k, w, &r);
    store_cursor_close(c);
    return rc;
}

static int put_state(struct kept_writer *k, struct world *w)
{
    if (w->revision != k->drop.revision || !digest_equal(&w->digest, &k->drop.state))
        return error_set(k->err, E_CORRUPT,
                         "the log leads to another state at revision %" PRIu64
                         " than the leader had",
                         k->drop.revision);
    return replay_save_state(w, k->out, k->err);
}

/* Changes that are kept need all entries that go; the state alone is made from the nearest keyframe. */
static int put_rest(struct kept_writer *k, uint64_t last)
{
    struct keyframe_place old = {0};
    struct replay *r;
    bool keeps = k->drop.rule_count;
    int rc = keyframe_find_base(k->store, &old, k->err);
    if (!rc || rc == E_NOTFOUND)
        rc = replay_open(&r, k->store, keeps ? old.revision : k->drop.revision, k->err);
    if (rc) return rc;
    replay_trust(r, last);
    rc = keeps ? fold_and_keep(k, replay_world(r), last) : replay_to(r, k->drop.revision, k->err);
    if (!rc) rc = put_state(k, replay_world(r));
    replay_close(r);
    return rc;
}

int base_keyframe_write(struct store *s, const struct past_drop *drop, uint64_t last,
                        struct error *err)
{
    struct keyframe_meta meta = {
        .revision = drop->revision, .index = last, .time_ms = drop->time_ms, .state = drop->state};
    struct kept_writer k = {.store = s, .drop = *drop, .err = err};
    struct keyframe_masters masters;
    int rc = keyframe_masters_find(&masters, s, &meta, err);
    if (!rc) rc = keyframe_create(s, &meta, &k.out, err);
    if (!rc) rc = kept_writer_begin(&k);
    if (!rc) rc = put_rest(&k, last);
    kept_writer_free(&k);
    keyframe_masters_free(&masters);
    if (!rc) return keyframe_finish(k.out, err);
    keyframe_abandon(k.out);
    return rc;
}
