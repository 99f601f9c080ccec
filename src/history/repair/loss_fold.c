/* Folds the log across lost entries, to find the objects that they changed and to go on without them (loss.h). */
#include "history/repair/loss.h"

#include "actors/objects/world/world_after_loss.h"
#include "base/trace.h"
#include "history/repair/loss_objects.h"
#include "history/replay/replay.h"

#include <inttypes.h>
#include <raft.h>

struct lossy_fold {
    struct store *store;
    struct world *world;
    struct keyframe_masters masters;
    struct lost_objects objects;
    uint64_t lost_index; /* The last entry that was skipped, or 0. */
};

static int load_keyframe(struct store *s, struct keyframe *k, struct world **out, struct error *err)
{
    struct store_identity identity;
    int rc = store_identity_get(s, &identity, err);
    if (!rc) *out = world_new(identity.cluster);
    if (!rc && k) rc = replay_load_keyframe(*out, k, err);
    keyframe_close(k);
    return rc;
}

/* Starts from the newest keyframe at or before the revision. The caller calls lossy_fold_end, even on failure. */
static int lossy_fold_begin(struct lossy_fold *f, struct store *s, uint64_t revision,
                            struct error *err)
{
    struct keyframe *k = NULL;
    *f = (struct lossy_fold){.store = s};
    lost_objects_load(&f->objects, s);
    int rc = keyframe_open(s, revision, &k, err);
    if ((rc == E_NOTFOUND || rc == E_CORRUPT) && store_bounds(s).first_index == 1) rc = 0;
    if (!rc) rc = load_keyframe(s, k, &f->world, err);
    return rc ? rc : keyframe_masters_begin(&f->masters, s, revision, err);
}

static void lossy_fold_end(struct lossy_fold *f)
{
    lost_objects_close(&f->objects, f->store);
    keyframe_masters_free(&f->masters);
    world_free(f->world);
}

static void note_misfit(void *ctx, const struct event *e)
{
    struct lossy_fold *f = ctx;
    lost_objects_add(&f->objects, f->lost_index, e->kind, e->ns, e->name);
}

static int lossy_fold_to(struct lossy_fold *f, uint64_t last, struct error *err)
{
    struct store_cursor *c;
    struct record r = {.index = f->world->index};
    int rc = store_cursor_open(f->store, r.index + 1, &c, err);
    if (rc) return rc;
    for (uint64_t next = r.index + 1; !rc && next <= last;) {
        rc = store_cursor_next(c, &r, err);
        if (rc == E_CORRUPT) {
            store_cursor_skip(c);
            rc = 0;
            continue;
        }
        if (rc || r.index > last) break;
        if (r.index > next) f->lost_index = r.index - 1;
        next = r.index + 1;
        rc = r.type != RAFT_COMMAND ? keyframe_masters_note(&f->masters, &r, err)
             : f->lost_index ? world_fold_after_loss(f->world, r.index, r.payload, UINT64_MAX,
                                                     note_misfit, f, err)
                             : world_fold(f->world, r.index, r.payload, err);
    }
    store_cursor_close(c);
    return rc;
}

/* Without a state to check them against, the names are kept as they are, because nothing else may be left. */
void loss_keep_names(struct store *s, const struct log_range *holes, size_t count)
{
    struct lossy_fold f;
    if (!count) return;
    int rc = lossy_fold_begin(&f, s, loss_revision_before(s, holes[0].first), NULL);
    for (size_t i = 0; i < count; i++) {
        if (!rc) rc = lossy_fold_to(&f, holes[i].first - 1, NULL);
        lost_objects_add_damaged(&f.objects, s, holes[i], rc ? NULL : f.world);
    }
    lossy_fold_end(&f);
}

/* Adds the objects of `a` that `b` lacks or has in another version. */
static void add_differences(struct lost_objects *to, uint64_t index, struct world *a,
                            struct world *b)
{
    for (unsigned k = 0; k < a->kind_count; k++) {
        const struct kind *kind = a->kinds[k].objects ? kind_at(k) : NULL;
        for (struct actor *x = kind ? world_first(a, kind, NULL) : NULL; x;
             x = world_next(x, NULL)) {
            const struct object *o = x->object,
                                *other = world_get(b, kind, o->id->ns, object_name(o));
            if (!other || other->revision != o->revision)
                lost_objects_add(to, index, kind, str_of(o->id->ns), object_name(o));
        }
    }
}

static bool compare_with_keyframe(struct store *s, struct log_range hole)
{
    struct lossy_fold f;
    struct keyframe *k;
    struct world *later = NULL;
    lost_objects_load(&f.objects, s);
    bool is_compared = lost_objects_are_compared(&f.objects, hole.last);
    lost_objects_close(&f.objects, s);
    if (is_compared || keyframe_find_from(s, hole.last, &k, NULL)) return is_compared;
    const uint64_t index = keyframe_meta(k)->index, revision = loss_revision_before(s, hole.first);
    int rc = load_keyframe(s, k, &later, NULL);
    int folded = lossy_fold_begin(&f, s, revision, NULL);
    if (!rc && !folded) folded = lossy_fold_to(&f, index, NULL);
    if (!rc && (!folded || folded == E_NOTFOUND)) {
        add_differences(&f.objects, hole.last, later, f.world);
        add_differences(&f.objects, hole.last, f.world, later);
    }
    lost_objects_mark_compared(&f.objects, hole.last);
    lossy_fold_end(&f);
    world_free(later);
    return true;
}

/* Each comparison replays the log from a keyframe, so a file with many holes gets only one. */
bool loss_investigate(struct store *s, const struct log_range *holes, size_t count)
{
    enum { COMPARED_MAX = 4 };
    bool is_compared = true;
    if (count > COMPARED_MAX)
        return compare_with_keyframe(s, (struct log_range){holes[0].first, holes[count - 1].last});
    for (size_t i = 0; i < count; i++) is_compared &= compare_with_keyframe(s, holes[i]);
    return is_compared;
}

int loss_bridge(struct store *s, loss_approve_fn *approve, void *ctx, struct error *err)
{
    struct lossy_fold f;
    struct keyframe_meta meta = {.index = store_bounds(s).last_index};
    int rc = lossy_fold_begin(&f, s, UINT64_MAX, err);
    if (!rc) rc = lossy_fold_to(&f, meta.index, err);
    if (!rc && !f.masters.configuration.len)
        rc = error_set(err, E_CORRUPT, "the entry that lists the masters is lost");
    if (!rc) {
        meta.revision = f.world->revision;
        meta.time_ms = f.world->time_ms;
        meta.state = f.world->digest;
        rc = keyframe_masters_describe(&f.masters, s, &meta, err);
    }
    if (!rc) rc = approve(ctx, f.world, err);
    if (!rc) rc = replay_write_keyframe(f.world, s, &meta, err);
    if (!rc) {
        store_committed_set(s, meta.index);
        trace_error("repair",
                    "no copy of some log entries is left, so the state at revision %" PRIu64
                    " was computed without them",
                    meta.revision);
    }
    lossy_fold_end(&f);
    return rc;
}
