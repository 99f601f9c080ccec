#include "actors/controllers/multicluster/own_cluster.h"

#include "actors/admission/addresses/node_ranges.h"
#include "actors/admission/addresses/service_range.h"
#include "proto/scalar/names.h"

struct str own_cluster_id(struct world *w)
{
    const struct object *property =
        world_get(w, clusterset_kind(CLUSTERSET_PROPERTY), NULL, STR(CLUSTERSET_ID_PROPERTY));
    struct str none = {0}, id = property ? mp_str(doc_path(property->body, "spec.value")) : none;
    if (!id.n || name_check_dns_label(id)) return none;
    return world_get(w, clusterset_kind(CLUSTERSET_MEMBER), NULL, id) ? id : none;
}

static struct import_ranges ranges_or(const struct ip_range *given, unsigned count,
                                      struct ip_range otherwise)
{
    struct import_ranges ranges = {.at = {otherwise}, .count = count ? count : 1};
    for (unsigned i = 0; i < count; i++) ranges.at[i] = given[i];
    return ranges;
}

static void walk_node(struct pod_range_walk *walk, const struct import_ranges *configured,
                      const struct object *o)
{
    struct import_ranges node = {0}, *own = &walk->own;
    import_ranges_add(&node, doc_path(o->body, "spec.podCIDRs"));
    for (const struct ip_range *r = node.at; r < node.at + node.count; r++) {
        uint8_t bits = r->first.size == 4 ? 16 : 48;
        if (import_ranges_contain(configured, r->first))
            walk->uses_configured = true;
        else if (!import_ranges_contain(own, r->first) &&
                 own->count + configured->count < IMPORT_POD_RANGES_MAX)
            own->at[own->count++] = r->bits < bits ? *r : ip_range_around(r->first, bits);
    }
}

bool own_cluster_walk_pod_ranges(struct system *s, struct pod_range_walk *walk,
                                 struct import_ranges *out)
{
    enum { NODES_PER_STEP = 128 };
    const struct system_options *o = system_get_options(s);
    *out = ranges_or(o->pod_ranges, o->pod_range_count, node_ranges_default);
    struct actor *a = world_resume(system_world(s), kind_node, NULL, &walk->cursor);
    for (unsigned n = 0; a && n < NODES_PER_STEP; a = world_next(a, NULL), n++) {
        walk_node(walk, out, a->object);
        world_cursor_set(&walk->cursor, a);
    }
    if (a) return false;
    if (walk->own.count && !walk->uses_configured) out->count = 0;
    for (unsigned i = 0; i < walk->own.count; i++) out->at[out->count++] = walk->own.at[i];
    return true;
}

struct import_ranges own_cluster_pod_ranges(struct system *s)
{
    struct pod_range_walk walk = {0};
    struct import_ranges ranges;
    while (!own_cluster_walk_pod_ranges(s, &walk, &ranges)) continue;
    return ranges;
}

struct import_ranges own_cluster_service_ranges(const struct system *s)
{
    const struct system_options *o = system_get_options(s);
    return ranges_or(o->service_ranges, o->service_range_count, service_range_default);
}
