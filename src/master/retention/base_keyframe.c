#include "master/retention/base_keyframe.h"

#include "master/history/replay.h"
#include "master/retention/kept_writer.h"
#include "raft/members/roster.h"
#include "raft/wire/wire.h"

#include <inttypes.h>
#include <raft.h>

/* --- which masters there were --- */

static int note_masters(const struct record *r, struct keyframe_meta *meta,
                        struct buf *configuration, struct error *err)
{
    struct member_list list;
    size_t n = 0;
    if (r->type == RAFT_CHANGE) {
        meta->configuration_index = r->index;
        buf_clear(configuration);
        buf_append(configuration, r->payload.p, r->payload.n);
    }
    if (r->type != RECORD_MEMBERS) return 0;
    int rc = member_list_read(r->payload, &list, err);
    if (rc) return rc;
    list.index = r->index;
    void *bytes = roster_configuration_of(&list, &n);
    buf_clear(configuration);
    buf_append(configuration, bytes, n);
    raft_free(bytes);
    return 0;
}

/* From the keyframe before, and the entries since. */
static int find_masters(struct store *s, struct keyframe_meta *meta, struct buf *configuration,
                        struct error *err)
{
    struct keyframe *k;
    struct store_cursor *c;
    struct record r;
    uint64_t next = 1;
    int rc = keyframe_open(s, meta->revision, &k, err);
    if (rc && rc != E_NOTFOUND && rc != E_CORRUPT) return rc;
    if (!rc) {
        const struct keyframe_meta *before = keyframe_meta(k);
        buf_append(configuration, before->configuration.p, before->configuration.n);
        meta->configuration_index = before->configuration_index;
        next = before->index + 1;
        keyframe_close(k);
    }
    if ((rc = store_cursor_open(s, next, &c, err))) return rc;
    for (; !rc && next <= meta->index; next++)
        if (!(rc = store_cursor_next(c, &r, err))) rc = note_masters(&r, meta, configuration, err);
    store_cursor_close(c);
    meta->configuration = buf_str(configuration);
    return rc;
}

/* --- the state --- */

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

static int add_record(void *ctx, struct str record, struct error *err)
{
    return keyframe_add(ctx, record, err);
}

static int put_state(struct kept_writer *k, struct world *w)
{
    if (w->revision != k->drop.revision || !digest_equal(&w->digest, &k->drop.state))
        return error_set(k->err, E_CORRUPT,
                         "the log leads to another state at revision %" PRIu64
                         " than the leader had",
                         k->drop.revision);
    struct world_image *image = world_image_take(w);
    int rc = world_image_write(image, add_record, k->out, k->err);
    world_image_free(image);
    return rc;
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
    buf_auto struct buf configuration = BUF_INIT;
    int rc = store_term_at(s, last, &meta.term, err);
    if (!rc) rc = store_chain_at(s, last, &meta.chain, err);
    if (!rc) rc = find_masters(s, &meta, &configuration, err);
    if (!rc) rc = keyframe_create(s, &meta, &k.out, err);
    if (!rc) rc = kept_writer_begin(&k);
    if (!rc) rc = put_rest(&k, last);
    kept_writer_free(&k);
    if (!rc) return keyframe_finish(k.out, err);
    keyframe_abandon(k.out);
    return rc;
}
