#include "actors/controllers/common/proxy_nodes.h"

#include "actors/controllers/common/controller.h"
#include "base/compare.h"
#include "base/mem.h"
#include "kube/network/network_record.h"
#include "proto/object/condition.h"

static bool node_serves(const struct object *node)
{
    return node && node_is_ingress_proxy(node) && !node->deleted_s &&
           status_condition_is_true(node->status, "Ready");
}

/* Returns the node's external address, or its internal address if it has no external one. */
static struct str node_address(const struct object *node)
{
    struct str internal = {0};
    mp_each(it, status_path(node->status, "addresses")) {
        struct str address = mp_str(mp_get(it.value, "address"));
        if (mp_is(mp_get(it.value, "type"), "ExternalIP")) return address;
        if (mp_is(mp_get(it.value, "type"), "InternalIP") && !internal.n) internal = address;
    }
    return internal;
}

static bool proxies_put(struct proxy_nodes *p, const struct ident *id, struct object *node)
{
    struct object *old = map_del(&p->nodes, id->name, id->name_len);
    struct object *now = node_serves(node) ? object_ref(node) : NULL;
    bool same =
        old && now &&
        mp_same(status_path(old->status, "addresses"), status_path(now->status, "addresses"));
    bool changed = (old || now) && !same;
    object_unref(old);
    if (now) map_put(&p->nodes, now->id->name, now->id->name_len, now);
    return changed;
}

void proxy_nodes_free(struct proxy_nodes *p)
{
    struct object *node;
    for (size_t i = 0; (node = map_next(&p->nodes, &i));) object_unref(node);
    map_free(&p->nodes);
}

bool proxy_nodes_follow(struct proxy_nodes *p, const struct change *change)
{
    return proxies_put(p, change_object(change)->id, change->after);
}

struct str *proxy_nodes_addresses(const struct proxy_nodes *p, uint32_t *count)
{
    struct str *texts = mem_alloc((p->nodes.count + 1) * sizeof *texts);
    const struct object *node;
    *count = 0;
    for (size_t i = 0; (node = map_next(&p->nodes, &i));) {
        texts[*count] = node_address(node);
        *count += texts[*count].n > 0;
    }
    qsort(texts, *count, sizeof *texts, compare_strs);
    return texts;
}
