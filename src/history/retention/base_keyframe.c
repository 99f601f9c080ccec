#include "history/retention/base_keyframe.h"

#include "base/expensive.h"
#include "history/replay/replay.h"
#include "history/retention/kept_writer.h"
#include "store/repair.h"
#include "store/room.h"

#include <inttypes.h>
#include <raft.h>

/* Finds the first keyframe after a loss, from which the state is known again. */
static int find_keyframe_after(struct kept_writer *k, uint64_t lost, struct keyframe_place *out)
{
    struct keyframe *found;
    int rc = keyframe_find_from(k->store, lost, &found, k->err);
    if (!rc)
        *out = (struct keyframe_place){.revision = keyframe_meta(found)->revision,
                                       .index = keyframe_meta(found)->index};
    if (!rc) keyframe_close(found);
    if (rc == E_NOTFOUND || (!rc && out->revision > k->drop.revision))
        return error_set(k->err, E_CORRUPT,
                         "the state at revision %" PRIu64
                         " is unknown, because no copy is left of log entry %" PRIu64,
                         k->drop.revision, lost);
    return rc;
}

/* Folds the entries up to `last`. After a loss, it stops at the next keyframe, and stores that in *resume. */
static int fold_and_keep_part(struct kept_writer *k, struct world *w, uint64_t last,
                              struct keyframe_place *resume)
{
    struct store_cursor *c;
    struct record r = {.index = w->index};
    *resume = (struct keyframe_place){0};
    kept_writer_follow(k, w);
    int rc = store_cursor_open(k->store, w->index + 1, &c, k->err);
    if (rc) return rc;
    store_cursor_pass_losses(c);
    for (uint64_t next = r.index + 1; !rc && next <= last; next = r.index + 1) {
        rc = store_cursor_next(c, &r, k->err);
        if (!rc && r.index > next && !resume->index)
            rc = find_keyframe_after(k, r.index - 1, resume);
        if (resume->index && resume->index < last) last = resume->index;
        if (!rc && r.index <= last && r.type == RAFT_COMMAND)
            rc = kept_writer_fold(k, w, &r, resume->index != 0);
    }
    store_cursor_close(c);
    assert_expensive(rc || w->index <= last);
    return rc;
}

static int fold_and_keep(struct kept_writer *k, struct replay **r, uint64_t last)
{
    struct keyframe_place resume;
    int rc;
    while (!(rc = fold_and_keep_part(k, replay_world(*r), last, &resume)) && resume.index) {
        replay_close(*r);
        *r = NULL;
        if ((rc = replay_open(r, k->store, resume.revision, k->err))) break;
        if (replay_world(*r)->revision != resume.revision)
            return error_set(k->err, E_BUSY, "a snapshot was deleted meanwhile");
    }
    return rc;
}

static int put_state(struct kept_writer *k, struct world *w)
{
    if (w->revision != k->drop.revision || !digest_equal(&w->digest, &k->drop.state))
        return error_set(k->err, E_CORRUPT,
                         "replaying the log up to revision %" PRIu64
                         " does not reproduce the leader's state",
                         k->drop.revision);
    return replay_save_state(w, k->out, k->err);
}

/* Decides the form of the kept changes by the entry with the decision, so that all masters write the same one. A drop
 * that is still being planned will have at least the format of the newest entry. */
static int choose_form(struct kept_writer *k)
{
    struct store_cursor *c;
    struct record r;
    struct entry_head head;
    uint64_t index;
    int rc = store_find_revision(k->store, k->drop.decided ? k->drop.decided : UINT64_MAX, &index,
                                 k->err);
    if (!rc) rc = store_cursor_open(k->store, index, &c, k->err);
    if (rc) return rc;
    rc = store_cursor_next(c, &r, k->err);
    if (!rc) rc = entry_peek(r.payload, &head, k->err);
    store_cursor_close(c);
    k->packs = !rc && level_has_feature(head.format, FEATURE_KEPT_DELTAS);
    return rc;
}

/* Retaining changes requires folding all dropped entries, whereas the state alone can be built from the nearest
 * keyframe. The caller closes *out, even after an error. */
static int put_changes(struct kept_writer *k, uint64_t last, struct replay **out)
{
    struct keyframe_place old = {0};
    bool keeps = k->drop.rule_count;
    int rc = keeps ? choose_form(k) : 0;
    if (!rc) rc = kept_writer_begin(k);
    if (!rc && (rc = keyframe_find_base(k->store, &old, k->err)) == E_NOTFOUND) rc = 0;
    if (!rc) rc = replay_open(out, k->store, keeps ? old.revision : k->drop.revision, k->err);
    if (rc) return rc;
    replay_trust(*out, last);
    return keeps ? fold_and_keep(k, out, last) : replay_to(*out, k->drop.revision, k->err);
}

/* Shortens the rules to exclude the oldest changes until the rest fits. Returns the size of the rest in bytes,
 * in which a delta from an excluded change counts as whole. */
static uint64_t limit_changes(const struct buf *sizes, struct past_drop *d)
{
    const struct kept_size *all = (const struct kept_size *)sizes->data;
    size_t first = sizes->len / sizeof *all;
    uint64_t bytes = 0;
    for (; first; first--) {
        const struct kept_size *older = &all[first - 1];
        uint64_t with = bytes + older->bytes + older->saves - older->lets_save;
        if (with > d->kept_bytes) break;
        bytes = with;
    }
    for (unsigned i = 0; first && i < d->rule_count; i++)
        if (d->rules[i].since_ms <= all[first - 1].time_ms)
            d->rules[i].since_ms = all[first - 1].time_ms + 1;
    return bytes;
}

int base_keyframe_measure(struct store *s, struct past_drop *drop, uint64_t last, uint64_t *bytes,
                          struct error *err)
{
    struct kept_writer k = {.store = s, .drop = *drop, .err = err};
    struct replay *r = NULL;
    /* Without a size limit nothing is cut, so there is no need to measure. */
    if (!drop->kept_bytes) k.drop.rule_count = 0;
    int rc = put_changes(&k, last, &r);
    if (!rc) {
        drop->state = replay_world(r)->digest;
        uint64_t changes = limit_changes(&k.sizes, drop);
        if (bytes) *bytes = changes + replay_state_bytes(replay_world(r));
    }
    replay_close(r);
    kept_writer_free(&k);
    return rc;
}

/* Checks with a dry run that the whole drop fits, so that one which does not fit writes nothing. Only a master that is
 * already rejecting writes may use all its reserve, because a drop is then its way out. */
static int check_room(struct store *s, const struct past_drop *drop, uint64_t last,
                      struct error *err)
{
    struct past_drop unlimited = *drop;
    uint64_t bytes = 0;
    unlimited.kept_bytes = UINT64_MAX;
    int rc = base_keyframe_measure(s, &unlimited, last, &bytes, err);
    if (!rc && !store_usage(s).low) rc = store_check_room(s, bytes, "write the oldest state", err);
    return rc ? rc
              : store_check_drop_room(s, last + 1, bytes, keyframe_bytes_up_to(s, drop->revision),
                                      err);
}

/* Checks that enough disk space remains to cut the log once the new base keyframe is in place. A base keyframe cannot
 * be undone, so otherwise the drop could never finish, and no later drop would fit either. */
static int check_room_is_left(struct kept_writer *k, uint64_t last)
{
    int rc = keyframe_flush(k->out, k->err);
    if (rc) return rc;
    uint64_t replaced_bytes = keyframe_bytes_up_to(k->store, k->drop.revision);
    return store_check_drop_space(k->store, last + 1, replaced_bytes, k->err);
}

int base_keyframe_write(struct store *s, const struct past_drop *drop, uint64_t last,
                        struct error *err)
{
    struct keyframe_meta meta = {
        .revision = drop->revision, .index = last, .time_ms = drop->time_ms, .state = drop->state};
    struct kept_writer k = {.store = s, .drop = *drop, .err = err};
    struct keyframe_masters masters;
    struct replay *r = NULL;
    int rc = keyframe_masters_find(&masters, s, &meta, err);
    if (!rc) rc = check_room(s, drop, last, err);
    if (!rc) rc = keyframe_create(s, &meta, &k.out, err);
    if (!rc) rc = put_changes(&k, last, &r);
    if (!rc) rc = put_state(&k, replay_world(r));
    if (!rc) rc = check_room_is_left(&k, last);
    replay_close(r);
    kept_writer_free(&k);
    keyframe_masters_free(&masters);
    if (!rc) return keyframe_finish(k.out, err);
    keyframe_abandon(k.out);
    return rc;
}
