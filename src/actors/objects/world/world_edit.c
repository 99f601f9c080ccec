#include "actors/objects/world/world_edit.h"

#include "actors/objects/world/world_internal.h"

bool world_put(struct world *w, struct object *o)
{
    struct actor *a = world_actor_make(w, o->id->kind, o->id->ns, object_name(o));
    if (a->object) {
        object_unref(o);
        return false;
    }
    struct ident *id = o->id;
    a->uid = id->uid;
    a->created_revision = id->created_revision;
    a->created_s = id->created_s;
    o->id = ident_ref(&a->id); /* Share the actor's ident instead of keeping a second copy. */
    ident_unref(id);
    world_replace(w, a, o);
    return true;
}

void world_fold_event(struct world *w, const struct entry_head *head, const struct txn *txn,
                      uint64_t revision, const struct event *e)
{
    struct fold_step step = {*e, *txn, revision, {e->ns.p ? istr_get(e->ns) : NULL, e->name},
                             0,  NULL};
    step.hash = actor_key_hash(&step.key);
    world_prepare_steps(w, &step, 1);
    world_fold_step(w, head, &step);
    doc_unref(step.interned);
    w->time_ms = head->time_ms;
    if (head->format > w->format) w->format = head->format;
    docs_sweep(&w->docs, 4);
}
