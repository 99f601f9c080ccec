/* Limits, for each zone, how fast pods are evicted from nodes that are not ready. When many nodes of one zone are lost,
 * the likelier cause is the zone's network. The thresholds are those of kube-controller-manager. */
#include "actors/controllers/node_lifecycle/node_lifecycle_internal.h"
#include "base/mem.h"

enum {
    /* A zone is partially disrupted if some of its nodes are ready, but at least LOST_SHARE percent and at least
     * LOST_LEAST of them are not. */
    LOST_SHARE = 55,
    LOST_LEAST = 3,
    /* A partial disruption stops evictions in a zone of up to this many nodes, and slows them in a larger one. */
    LARGE_ZONE = 50,
    SLOWER = 10
};

/* Returns the normal interval between tainting two nodes of a zone. It is a quarter of the grace period, which
 * corresponds to one heartbeat interval and is 10 s by default. */
static uint64_t eviction_pause_ms(const struct node_lifecycle *l)
{
    return l->times.node_grace_ms / 4;
}

/* As in Kubernetes, the deprecated label takes precedence. */
static struct str topology_label(struct mp labels, const char *deprecated, const char *current)
{
    struct mp value = mp_get(labels, deprecated);
    return mp_str(value.type == MP_STR ? value : mp_get(labels, current));
}

static struct node_zone *zone_of(struct node_lifecycle *l, const struct object *node)
{
    struct mp labels = object_labels(node);
    if (mp_get(labels, "node.kubernetes.io/exclude-disruption").type != MP_END) return NULL;
    struct str region = topology_label(labels, "failure-domain.beta.kubernetes.io/region",
                                       "topology.kubernetes.io/region"),
               zone = topology_label(labels, "failure-domain.beta.kubernetes.io/zone",
                                     "topology.kubernetes.io/zone");
    mem_auto char *name = mem_printf("%.*s/%.*s", STR_ARGS(region), STR_ARGS(zone));
    struct node_zone *z = map_get(&l->zones, name, strlen(name));
    if (z) return z;
    z = mem_new(struct node_zone);
    z->name = istr_of(name);
    map_put(&l->zones, z->name, strlen(z->name), z);
    return z;
}

void node_count_in_zone(struct watched_node *n, bool ready)
{
    struct node_lifecycle *l = n->controller;
    if (n->zone) {
        n->zone->nodes--;
        n->zone->ready -= n->ready;
        l->counted--;
        l->ready -= n->ready;
    }
    struct node_zone *old = n->zone;
    n->zone = n->object ? zone_of(l, n->object) : NULL;
    if (old && old != n->zone && !old->nodes)
        mem_free(map_del(&l->zones, old->name, strlen(old->name)));
    n->ready = ready;
    if (!n->zone) return;
    n->zone->nodes++;
    n->zone->ready += ready;
    l->counted++;
    l->ready += ready;
}

void zones_free(struct node_lifecycle *l)
{
    struct node_zone *z;
    for (size_t i = 0; (z = map_next(&l->zones, &i));) mem_free(z);
    map_free(&l->zones);
}

/* Returns how long after one node of the zone the next may have its pods evicted, or 0 if evictions are stopped. */
static uint64_t zone_pause_ms(const struct node_lifecycle *l, const struct node_zone *z)
{
    uint32_t lost = z->nodes - z->ready;
    bool disrupted = z->ready && lost >= LOST_LEAST && lost * 100 >= z->nodes * LOST_SHARE;
    if (!disrupted) return eviction_pause_ms(l);
    return z->nodes > LARGE_ZONE ? eviction_pause_ms(l) * SLOWER : 0;
}

/* Returns the earliest time at which a silent node may be tainted NoExecute. Nodes that are lost together go silent one
 * after another within one heartbeat interval, and only after that is it known whether any node is left. */
static uint64_t silence_settled_ms(const struct watched_node *n)
{
    const struct node_lifecycle *l = n->controller;
    return node_is_silent(n) ? n->heartbeat_ms + l->times.node_grace_ms + eviction_pause_ms(l) : 0;
}

bool node_may_be_evicted(struct watched_node *n)
{
    struct node_lifecycle *l = n->controller;
    if (lifecycle_is_disrupted(l)) return false;
    if (n->cleared_in == l->epoch) return true;
    struct node_zone *z = n->zone;
    uint64_t pause_ms = z ? zone_pause_ms(l, z) : eviction_pause_ms(l);
    uint64_t due_ms = lifecycle_due_ms(l, silence_settled_ms(n));
    uint64_t last_ms = z && z->evicted_ms > l->epoch_ms ? z->evicted_ms : l->epoch_ms;
    if (z && last_ms && last_ms + pause_ms > due_ms) due_ms = last_ms + pause_ms;
    if (!pause_ms || l->now_ms < due_ms) {
        uint64_t again_ms = pause_ms ? due_ms : l->now_ms + eviction_pause_ms(l);
        work_item_requeue_at(n->item, again_ms);
        return false;
    }
    if (z) z->evicted_ms = l->now_ms;
    n->cleared_in = l->epoch;
    return true;
}
