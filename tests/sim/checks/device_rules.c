/* No device is allocated twice, and a pod's binding and its claims are written in the same entry. The whole state is
 * checked after each entry, without any of the scheduler's code. */
#include "sim.h"

#include "kube/selector/affinity.h"
#include "proto/object/finalizers.h"
#include "proto/object/pod_claims.h"

static void claim_check(struct sim *s, struct world *w, const struct object *claim,
                        struct buf *taken)
{
    struct mp results = status_path(claim->status, "allocation.devices.results");
    if (results.count && !body_has_finalizer(claim->body, RESOURCE_CLAIM_FINALIZER))
        sim_fail(s, "claim %s is allocated without the finalizer", claim->id->name);
    for (struct mp_iter it = mp_items(results); mp_iter_next(&it);) {
        struct str device =
            s->lie == LIE_DEVICE_TWICE ? STR("d0") : mp_str(mp_get(it.value, "device"));
        mem_auto char *id =
            mem_printf("<%.*s/%.*s>", STR_ARGS(mp_str(mp_get(it.value, "pool"))), STR_ARGS(device));
        if (taken->len && strstr(taken->data, id))
            sim_fail(s, "device %s of claim %s is allocated twice", id, claim->id->name);
        buf_puts(taken, id);
    }
    for (struct mp_iter it = mp_items(status_path(claim->status, "reservedFor"));
         mp_iter_next(&it);) {
        const struct object *pod =
            world_get(w, kind_pod, claim->id->ns, mp_str(mp_get(it.value, "name")));
        if (pod && resource_claim_is_reserved_for(claim, pod) &&
            (!pod->node || lie_now(s, LIE_CLAIM_EARLY)))
            sim_fail(s, "claim %s is reserved for pod %s, which is not bound", claim->id->name,
                     pod->id->name);
    }
}

static void bound_pod_check(struct sim *s, struct world *w, const struct object *pod)
{
    const struct object *node = world_get(w, kind_node, NULL, istr_str(pod->node));
    for (struct pod_claim c = pod_claims(pod); pod_claim_next(&c);) {
        const struct object *claim =
            c.claim.n ? world_get(w, kind_resourceclaim, pod->id->ns, c.claim) : NULL;
        if (!claim || !resource_claim_is_allocated(claim) ||
            !resource_claim_is_reserved_for(claim, pod) || lie_now(s, LIE_CLAIM_LATE))
            sim_fail(s, "pod %s is bound without its allocation", pod->id->name);
        struct mp selector = status_path(claim->status, "allocation.nodeSelector");
        if (node && selector.type == MP_MAP && !affinity_matches_any_term(selector, node))
            sim_fail(s, "pod %s cannot reach its devices from %s", pod->id->name, pod->node);
    }
}

void devices_check(struct sim *s, struct world *w)
{
    if (!world_count(w, kind_deviceclass)) return;
    buf_auto struct buf taken = BUF_INIT;
    for (struct actor *a = world_first(w, kind_resourceclaim, NULL); a; a = world_next(a, NULL))
        claim_check(s, w, a->object, &taken);
    for (struct actor *a = world_first(w, kind_pod, NULL); a; a = world_next(a, NULL))
        if (a->object->node && !pod_is_done_with_claims(a->object))
            bound_pod_check(s, w, a->object);
}
