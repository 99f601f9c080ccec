/* Replays one pod binding in a trial, to find out where the scheduler would have placed the pod. */
#include "history/sandbox/trial/trial_internal.h"

#include "actors/scheduler/would_place.h"

/* The top bit keeps the key unique, because a binding may share its revision with the pod's creation. */
static uint64_t key_of(const struct played *binding)
{
    return binding->revision | UINT64_C(1) << 63;
}

bool play_binding(struct pass *p, struct played *e)
{
    const struct object *pod = world_get(p->world, kind_pod, e->ns, e->event.name);
    istr real = istr_get(e->event.node), node;
    if (!pod || !p->scheduler || is_of_client(e->txn) ||
        !scheduler_would_place(p->scheduler, pod, &node))
        return true;
    if (p->result) p->result->bindings++;
    if (node == real) return true;
    if (!p->result) {
        oddity_add(p, key_of(e))->node = node;
        p->baseline->odd_bindings++;
        return true;
    }
    const struct oddity *odd = oddity_of(p, key_of(e));
    if (odd && odd->node == node) return true;
    pass_add_finding(p, e,
                     (struct trial_finding){.outcome = node ? TRIAL_MOVED : TRIAL_NO_NODE,
                                            .verb = "bind",
                                            .from = real,
                                            .to = node});
    e->event.node = istr_str(node);
    return node != NULL;
}
