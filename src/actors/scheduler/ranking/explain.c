#include "actors/scheduler/ranking/explain.h"

#include "actors/scheduler/pods/volumes.h"
#include "actors/scheduler/ranking/reasons.h"
#include "base/mem.h"
#include "kube/selector/affinity.h"
#include "kube/selector/taints.h"

/* Adds one reason for each resource that the node lacks, and returns whether there was any. */
static bool reasons_resources(struct reasons *r, const struct node_table *t,
                              const struct node_row *row, const struct pod_view *p)
{
    bool full = row->pods >= row->pods_max, shorts = full || p->unplaced.p;
    if (full) reasons_add(r, "Too many pods");
    for (unsigned i = 0; i < t->names.count; i++) {
        if (!fit_short_of(row, p, i)) continue;
        reasons_add(r, "Insufficient %s", t->names.name[i]);
        shorts = true;
    }
    if (p->unplaced.p) reasons_add(r, "Insufficient %.*s", STR_ARGS(p->unplaced));
    return shorts;
}

static void reason_taint(struct reasons *r, struct str key, struct str value)
{
    reasons_add(r, "node(s) had taint {%.*s: %.*s}, that the pod didn't tolerate", STR_ARGS(key),
                STR_ARGS(value));
}

static bool reasons_of_storage(struct reasons *r, const struct pod_volumes *v,
                               const struct object *node)
{
    const char *driver = "";
    enum driver_obstacle obstacle = volumes_driver_obstacle(v, node, &driver);
    bool lacks_room = false;
    if (obstacle == DRIVER_OLD_AGENT)
        reasons_add(r, "node(s) had an agent that is too old for CSI volumes");
    else if (obstacle == DRIVER_MISSING)
        reasons_add(r, "node(s) did not have the CSI driver %s", driver);
    else if (obstacle == DRIVER_FULL)
        reasons_add(r, "node(s) exceed max volume count");
    if (obstacle != DRIVER_FITS) return true;
    if (volumes_allow_delayed(v, node)) return false;
    for (uint32_t i = 0; i < v->delayed_count; i++)
        lacks_room |= delayed_claim_lacks_capacity(&v->delayed[i], node);
    reasons_add(r, lacks_room ? "node(s) did not have enough free storage"
                              : "node(s) didn't find available persistent volumes to bind");
    return true;
}

/* The pod whose failure is being explained, and the nodes to check it against. */
struct question {
    const struct node_table *nodes;
    const struct pod_view *pod;
    const struct demands *demands; /* The pod's affinity and spread constraints, or NULL. */
};

/* Adds the reason of the first filter that rejects the node, checking the filters in the same order as Kubernetes. */
static void reasons_of_node(struct reasons *r, const struct question *q, uint32_t node)
{
    const struct node_table *t = q->nodes;
    const struct node_row *row = &t->rows[node];
    const struct pod_view *p = q->pod;
    if (row->unschedulable && !taints_tolerate_cordon(p->tolerations)) {
        reasons_add(r, "node(s) were unschedulable");
        return;
    }
    if (reasons_resources(r, t, row, p)) return;
    if (host_ports_collide(&row->ports, &p->ports)) {
        reasons_add(r, "node(s) didn't have free ports for the requested pod ports");
        return;
    }
    if (!affinity_matches_node_selector(p->selector, row->object) ||
        !affinity_allows(p->affinity, row->object)) {
        reasons_add(r, "node(s) didn't match Pod's node affinity/selector");
        return;
    }
    if (p->volumes && !volumes_allow_affinity(p->volumes, row->object)) {
        reasons_add(r, "node(s) didn't match PersistentVolume's node affinity");
        return;
    }
    if (p->volumes && !volumes_allow_zone(p->volumes, row->object)) {
        reasons_add(r, "node(s) had no available volume zone");
        return;
    }
    if (p->volumes && reasons_of_storage(r, p->volumes, row->object)) return;
    struct mp taint =
        taints_first_untolerated(doc_path(row->object->body, "spec.taints"), p->tolerations);
    if (taint.type != MP_END)
        reason_taint(r, mp_str(mp_get(taint, "key")), mp_str(mp_get(taint, "value")));
    else if (!fit_ready(row, p)) /* An unready node will get this taint shortly. */
        reason_taint(r, STR("node.kubernetes.io/not-ready"), STR(""));
    else if (q->demands && demands_obstacle(q->demands, node))
        reasons_add(r, "%s", obstacle_text(demands_obstacle(q->demands, node)));
}

/* Handles a pod whose node affinity names a single node. The other nodes are not examined. */
static void reasons_of_only_node(struct reasons *r, const struct question *q)
{
    int64_t index = node_table_index(q->nodes, q->pod->only_node);
    bool exists = index >= 0 && q->nodes->rows[index].object;
    if (exists) reasons_of_node(r, q, (uint32_t)index);
    reasons_add_nodes(r, q->nodes->present - exists,
                      "node(s) didn't satisfy plugin(s) [NodeAffinity]");
}

void placer_explain(struct placer *placer, const struct pod_view *pod, struct buf *out)
{
    const struct node_table *t = &placer->nodes;
    if (!t->present) {
        buf_puts(out, "no nodes available to schedule pods");
        return;
    }
    if (pod->volumes && pod->volumes->problem) {
        buf_printf(out, "0/%u nodes are available: %s.", t->present, pod->volumes->problem);
        return;
    }
    struct question q = {t, pod, topology_demands(&placer->topology, pod)};
    struct reasons *r = mem_new(struct reasons);
    if (pod->only_node) reasons_of_only_node(r, &q);
    for (uint32_t i = 0; !pod->only_node && i < t->count; i++)
        if (t->rows[i].object) reasons_of_node(r, &q, i);
    reasons_put(r, t->present, out);
    mem_free(r);
}
