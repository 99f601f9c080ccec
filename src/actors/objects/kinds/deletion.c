/* Deletes objects as Kubernetes does. An object is either removed immediately, or marked for deletion and kept until
 * its grace period and finalizers no longer hold it. */
#include "actors/objects/kinds/kinds_internal.h"
#include "base/map.h"
#include "proto/object/finalizers.h"

static struct doc *with_and_without(struct doc *body, const char *with, const char *without)
{
    struct doc *less = body_without_finalizer(body, without);
    struct doc *more = with ? body_with_finalizer(less, with) : doc_ref(less);
    doc_unref(less);
    return more;
}

/* Returns the body with the finalizer that tells the garbage collector which propagation policy was requested. If none
 * was requested, an existing finalizer determines the policy. */
static struct doc *body_for_propagation(struct doc *body, enum propagation propagation)
{
    switch (propagation) {
    case PROPAGATION_ORPHAN:
        return with_and_without(body, "orphan", "foregroundDeletion");
    case PROPAGATION_FOREGROUND:
        return with_and_without(body, "foregroundDeletion", "orphan");
    case PROPAGATION_BACKGROUND: {
        struct doc *less = body_without_finalizer(body, "orphan");
        struct doc *both = body_without_finalizer(less, "foregroundDeletion");
        doc_unref(less);
        return both;
    }
    default:
        return doc_ref(body);
    }
}

static void decide_mark(const struct actor *a, struct doc *body, int64_t deleted_s, int32_t grace_s,
                        struct decision *out)
{
    const struct object *o = a->object;
    bool same_body = doc_equal(body, o->body);
    if (o->deleted_s == deleted_s && o->grace_s == grace_s && same_body) return;
    struct event *e = decision_event(out, a, EVENT_DELETING);
    e->deleted_s = deleted_s;
    e->grace_s = grace_s;
    if (!same_body) e->body = doc_ref(body);
}

void object_decide_delete(const struct actor *a, const struct command *c, int32_t grace_s,
                          enum propagation propagation, int64_t now_ms, struct decision *out)
{
    const struct object *o = a->object;
    int64_t deleted_s = now_ms / 1000 + grace_s;
    if (o->deleted_s) {
        /* A repeated deletion may shorten the grace period, but never extend it. */
        if (c->grace_s < 0 || grace_s > o->grace_s) grace_s = o->grace_s;
        deleted_s = o->deleted_s - o->grace_s + grace_s;
    }
    struct doc *body = body_for_propagation(c->body ? c->body : o->body, propagation);
    if (grace_s == 0 && !body_has_finalizers(body))
        decision_event(out, a, EVENT_REMOVED);
    else
        decide_mark(a, body, deleted_s, grace_s, out);
    doc_unref(body);
}

bool object_adds_no_finalizers(const struct actor *a, const struct command *c, struct decision *out)
{
    struct map old = {0};
    struct str added = {0};
    if (!a->object->deleted_s) return true;
    struct mp before = doc_path(a->object->body, "metadata.finalizers");
    mp_each(it, before)
        if (mp_str(it.value).n) map_put(&old, it.value.s.p, it.value.s.n, &old);
    struct mp_iter it = mp_items(doc_path(c->body, "metadata.finalizers"));
    while (!added.n && mp_iter_next(&it))
        if (mp_str(it.value).n && !map_get(&old, it.value.s.p, it.value.s.n)) added = it.value.s;
    map_free(&old);
    if (added.n)
        decision_invalid(out, a,
                         "metadata.finalizers: Forbidden: no new finalizers can be added if the "
                         "object is being deleted, found new finalizers []string{\"%.*s\"}",
                         STR_ARGS(added));
    return !added.n;
}

void object_decide_orphaning(const struct actor *a, const struct command *c, int64_t now_ms,
                             struct decision *out)
{
    if (!object_meets_preconditions(a, c, out)) return;
    bool in_foreground = body_has_finalizer(a->object->body, "foregroundDeletion");
    object_decide_delete(a, c, 0, in_foreground ? PROPAGATION_DEFAULT : PROPAGATION_ORPHAN, now_ms,
                         out);
}
