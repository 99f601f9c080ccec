#include "actors/scheduler/nodes/fit.h"

#include "actors/scheduler/pods/volumes.h"
#include "kube/selector/affinity.h"
#include "kube/selector/taints.h"

bool fit_room(const struct node_row *row, const struct pod_view *p)
{
    if (row->pods >= row->pods_max) return false;
    for (unsigned i = 0; i < RESOURCE_FIXED; i++)
        if (fit_short_of(row, p, i)) return false;
    for (uint32_t i = 0; i < p->extended.count; i++)
        if (fit_short_of_extended(row, p, i)) return false;
    return !p->ports.count || !host_ports_collide(&row->ports, &p->ports);
}

bool fit_ready(const struct node_row *row, const struct pod_view *p)
{
    return row->ready || taints_tolerate_unready(p->tolerations, row->unreachable);
}

bool fit_selects(const struct node_row *row, const struct pod_view *p)
{
    if (!row->object || !fit_ready(row, p) || p->features & row->lacking) return false;
    if (row->unschedulable && !taints_tolerate_cordon(p->tolerations)) return false;
    /* Reading the labels of every node would cost several cache misses for each. */
    if (p->selector.type != MP_END && !affinity_matches_node_selector(p->selector, row->object))
        return false;
    if (!affinity_allows(p->affinity, row->object)) return false;
    if (!row->tainted) return true;
    struct mp taints = doc_path(row->object->body, "spec.taints");
    return taints_first_untolerated(taints, p->tolerations).type == MP_END;
}

static bool fit_allowed_without_devices(const struct node_row *row, const struct pod_view *p)
{
    return fit_selects(row, p) && (!p->volumes || volumes_allow(p->volumes, row->object));
}

bool fit_allowed(const struct node_row *row, const struct pod_view *p)
{
    return fit_allowed_without_devices(row, p) && fit_devices(row, p, NULL) != DEVICES_REJECT;
}

uint16_t fit_rank(const struct node_row *row, const struct pod_view *p)
{
    int cost = fit_allowed_without_devices(row, p) ? fit_devices(row, p, NULL) : DEVICES_REJECT;
    if (cost == DEVICES_REJECT) return UINT16_MAX;
    /* The cost becomes a bonus, because adding it would spill into the count of taints. */
    uint32_t penalty = fit_penalty(row, p), most = penalty % FIT_PENALTY_TAINT;
    uint32_t bonus = p->devices ? (uint32_t)(DEVICES_COST_MAX - cost) : 0;
    return (uint16_t)(penalty - (bonus < most ? bonus : most));
}

/* A single taint outweighs any amount of preferred affinity. */
uint32_t fit_penalty(const struct node_row *row, const struct pod_view *p)
{
    enum { PREFERENCE_MAX = FIT_PENALTY_TAINT - 1, TAINTS_MAX = 14 };
    if (!row->object) return FIT_PENALTY_MAX;
    unsigned taints = 0;
    if (row->tainted)
        taints = taints_count_untolerated_soft(doc_path(row->object->body, "spec.taints"),
                                               p->tolerations);
    if (taints > TAINTS_MAX) taints = TAINTS_MAX;
    int64_t preference = affinity_weight(p->affinity, row->object);
    if (preference > PREFERENCE_MAX) preference = PREFERENCE_MAX;
    return taints * FIT_PENALTY_TAINT + (uint32_t)(PREFERENCE_MAX - preference);
}
