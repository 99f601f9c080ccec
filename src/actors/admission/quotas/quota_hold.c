/* Reserves the quota that decided commands will use, until their events are folded. */
#include "actors/admission/quotas/quota.h"

#include "actors/admission/quotas/quota_scope.h"
#include "base/mem.h"

/* Adds (sign 1) or removes (sign -1) a reservation. Only increases are reserved, so an update that reduces usage frees
 * no quota until it is folded. */
static void hold_apply(struct quota *q, const struct quota_hold *hold, int sign)
{
    bool counted = hold->before && scope_matches(doc_path(q->object->body, "spec"), hold->kind,
                                                 doc_root(hold->before));
    quota_measure(q, hold->kind, hold->after);
    for (unsigned i = 0; i < q->count; i++) {
        struct quota_entry *entry = &q->entries[i];
        int64_t more = entry->amount - quota_entry_overlap(entry, hold->owner);
        if (counted)
            more -= measure_applies_to(&entry->measure, hold->kind)
                        ? measure_amount(&entry->measure, doc_root(hold->before))
                        : 0;
        if (more > 0) entry->held += sign * (quota_sum)more;
    }
}

void quota_apply_holds(struct quota *q)
{
    list_each(it, &q->ns->holds) hold_apply(q, container_of(it, struct quota_hold, link), 1);
}

void quotas_hold(struct quotas *all, struct command *c, struct doc *after)
{
    bool grows = c->op == COMMAND_UPDATE && quotas_apply_to_updates(c->kind);
    struct quota_namespace *qn = c->ns && after ? quotas_namespace(all, c->ns) : NULL;
    if (!qn || (c->op != COMMAND_CREATE && !grows)) return;
    struct quota_hold *hold = mem_new(struct quota_hold);
    *hold = (struct quota_hold){.ns = qn, .command = c, .kind = c->kind};
    hold->after = grows ? quota_body_with_status(c->actor->object, after) : doc_ref(after);
    if (grows) hold->before = quota_body_with_status(c->actor->object, c->actor->object->body);
    const struct object *owner =
        quota_claim_owner(all->world, c->kind, c->ns, str_of(c->name), after);
    if (owner) hold->owner = doc_ref(owner->body);
    list_push(&qn->holds, &hold->link);
    c->quota_hold = hold;
    list_each(it, &qn->quotas) hold_apply(container_of(it, struct quota, link), hold, 1);
}

static void hold_free(struct quota_hold *hold)
{
    hold->command->quota_hold = NULL;
    list_remove(&hold->link);
    doc_unref(hold->before);
    doc_unref(hold->after);
    doc_unref(hold->owner);
    mem_free(hold);
}

void quotas_release(struct command *c)
{
    struct quota_hold *hold = c->quota_hold;
    if (!hold) return;
    list_each(it, &hold->ns->quotas) hold_apply(container_of(it, struct quota, link), hold, -1);
    hold_free(hold);
}

void quota_namespace_free_holds(struct quota_namespace *qn)
{
    list_each_safe(it, &qn->holds) hold_free(container_of(it, struct quota_hold, link));
}
