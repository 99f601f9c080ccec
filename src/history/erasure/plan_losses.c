#include "history/erasure/plan_losses.h"

#include "base/mem.h"
#include "history/query/states/object_states.h"
#include "history/replay/replay.h"
#include "history/verify/head.h"
#include "proto/object/object_fields.h"

#include <inttypes.h>

int plan_replay_version(const struct erasure_plan *p, struct past_log *log, uint64_t revision,
                        struct object **out, struct error *err)
{
    struct replay *r;
    int rc = replay_open(&r, log->store, revision, err);
    if (rc) return rc;
    replay_trust(r, log->last_index);
    rc = replay_to(r, revision, err);
    istr ns = p->ns.n ? istr_get(p->ns) : NULL;
    if (!rc) *out = object_whole(world_get(replay_world(r), p->kind, ns, p->name));
    replay_close(r);
    return rc;
}

int plan_losses_find(struct plan_losses *out, const struct erasure_plan *p, struct past_log *log,
                     struct error *err)
{
    struct log_holes holes;
    store_holes_get(log->store, &holes);
    *out = (struct plan_losses){.items = mem_zalloc((holes.count + 1) * sizeof *out->items)};
    int rc = 0;
    for (const struct log_hole *h = holes.items; !rc && h < holes.items + holes.count; h++) {
        struct keyframe *k;
        struct chain_head before = {0};
        if (!h->is_final) continue;
        rc = keyframe_find_from(log->store, h->entries.last, &k, err);
        if (rc == E_NOTFOUND)
            return error_set(err, E_CONFLICT,
                             "this master has not written a snapshot since it lost log entry "
                             "%" PRIu64 "; try again in a minute",
                             h->entries.last);
        if (rc) return rc;
        const uint64_t keyframe = keyframe_meta(k)->revision;
        keyframe_close(k);
        if (out->count && out->items[out->count - 1].keyframe == keyframe) continue;
        /* If that fails, the revision stays 0, which only widens the range of doubt. */
        (void)head_at(log->store, h->entries.first - 1, &before, NULL);
        struct plan_loss *l = &out->items[out->count++];
        *l = (struct plan_loss){.before = before.revision, .keyframe = keyframe};
        rc = plan_replay_version(p, log, keyframe, &l->version, err);
    }
    return rc;
}

void plan_losses_free(struct plan_losses *l)
{
    for (size_t i = 0; i < l->count; i++) object_unref(l->items[i].version);
    mem_free(l->items);
}

const struct plan_loss *plan_losses_at(const struct plan_losses *l, uint64_t revision)
{
    for (const struct plan_loss *it = l->items; it < l->items + l->count; it++)
        if (it->before < revision && revision <= it->keyframe) return it;
    return NULL;
}

struct object *plan_losses_fold(const struct plan_losses *l, struct object *before,
                                const char *cluster, const struct past_event *e)
{
    const enum event_type type = e->event.type;
    if (!plan_losses_at(l, e->revision) || !event_changes_object(type) || type == EVENT_REMOVED)
        return past_fold(before, cluster, e);
    if (before || type == EVENT_CREATED)
        return past_fold(type == EVENT_CREATED ? NULL : before, cluster, e);
    doc_auto struct doc *empty = RECORD_DOC(FIELD_NONE);
    struct past_event creation = *e;
    creation.event = (struct event){.type = EVENT_CREATED,
                                    .kind = e->event.kind,
                                    .ns = e->event.ns,
                                    .name = e->event.name,
                                    .body = empty};
    struct object *blank = past_fold(NULL, cluster, &creation),
                  *after = past_fold(blank, cluster, e);
    object_unref(blank);
    return after;
}
