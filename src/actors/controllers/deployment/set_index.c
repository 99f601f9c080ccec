/* Indexes the ReplicaSets of each Deployment, so that a rollout step neither compares templates again nor reads the
 * ReplicaSets that are only kept for a rollback. */
#include "actors/controllers/deployment/deployment_internal.h"

static bool keeps_template(const struct object *before, const struct object *after)
{
    return before &&
           (before->body == after->body || doc_same_at(before->body, after->body, "spec.template"));
}

static void history_update(struct set_index *index, const struct object *set, int sign)
{
    if (set && !set->deleted_s)
        ident_set_update_at(&index->history, rollout_set_revision(set), set->id, sign);
}

static void set_moved(struct dependents *d, const struct object *deployment,
                      const struct object *before, struct object *after)
{
    struct set_index *index = dependents_state(d, deployment);
    const struct ident *id = (after ? after : before)->id;
    if (!before || !after || before->body != after->body || after->deleted_s) {
        history_update(index, before, -1);
        history_update(index, after, 1);
    }
    ident_set_update(&index->busy, id, after && !rollout_set_is_idle(after) ? 1 : -1);
    if (!after)
        ident_set_update(&index->matching, id, -1);
    else if (ident_key(id) < index->compare_from && !keeps_template(before, after))
        index->compare_from = ident_key(id);
}

static void index_clear(void *state)
{
    struct set_index *index = state;
    ident_set_clear(&index->matching);
    ident_set_clear(&index->busy);
    ident_set_clear(&index->history);
}

void set_index_init(struct dependents *d, struct reconciler *r)
{
    dependents_init(d, r, kind_deployment, kind_replicaset);
    d->moved = set_moved;
    d->state_size = sizeof(struct set_index);
    d->state_clear = index_clear;
}

void set_index_changed(struct dependents *d, const struct change *change)
{
    const struct object *o = change->after;
    dependents_changed(d, change);
    if (!o || o->id->kind != kind_deployment || keeps_template(change->before, o)) return;
    struct set_index *index = dependents_state(d, o);
    index->compare_from = 0;
}

/* If several ReplicaSets have the Deployment's template, the oldest wins, and the name breaks ties within one second.
 * The Kubernetes controller makes the same choice. */
static const struct ident *find_current(const struct set_index *index)
{
    const struct ident *found = NULL;
    ident_set_each(e, &index->matching) {
        if (!found ||
            (e->id->created_s <= found->created_s && strcmp(e->id->name, found->name) < 0))
            found = e->id;
    }
    return found;
}

/* Two idle ReplicaSets matter: the one with the highest revision number, which the current one must exceed, and the
 * newest, which is scaled if there is no current one. */
static struct object_list list_old(struct world *w, const struct set_index *index,
                                   const struct ident_set *all, const struct ident *current)
{
    struct ident_set old = {0};
    const struct ident_entry *highest = ident_set_last(&index->history),
                             *newest = ident_set_last(all);
    if (highest && highest->id == current) highest = ident_set_previous(highest);
    if (highest) ident_set_update(&old, highest->id, 1);
    if (newest && !current) ident_set_update(&old, newest->id, 1);
    ident_set_each(e, &index->busy) {
        if (e->id != current) ident_set_update(&old, e->id, 1);
    }
    struct object_list list = {
        .at = mem_alloc((ident_set_count(&old) + 1) * sizeof(struct object *))};
    ident_set_each(e, &old) list.at[list.count++] = ident_object(w, e->id);
    ident_set_clear(&old);
    return list;
}

bool set_index_read(struct dependents *d, struct work_item *item, const struct object *deployment,
                    struct rollout *r)
{
    struct world *w = d->controller->world;
    struct set_index *index = dependents_state(d, deployment);
    const struct ident_set *all = dependents_set(d, deployment);
    for (const struct object *set; (set = ident_set_step(all, w, &index->compare_from));) {
        ident_set_update(&index->matching, set->id,
                         rollout_has_template(deployment, set->body) ? 1 : -1);
        if (work_item_yields(item)) return false;
    }
    const struct ident *current = find_current(index);
    object_list_auto old = list_old(w, index, all, current);
    rollout_read(r, deployment, &old, current ? ident_object(w, current) : NULL);
    return true;
}
