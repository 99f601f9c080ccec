#include "actors/scheduler/topology/counted_nodes.h"

#include "base/intern.h"
#include "base/mem.h"
#include "kube/selector/affinity.h"
#include "kube/selector/taints.h"

/* --- identity and construction --- */

static void put_list(struct buf *b, struct mp list, bool counts)
{
    if (counts && list.type != MP_END)
        mp_put(b, list);
    else
        mp_put_nil(b);
}

static void put_filter(struct buf *b, const struct pod_constraint *of)
{
    put_list(b, of->pod->selector, of->rule->honors_affinity);
    put_list(b, of->pod->affinity, of->rule->honors_affinity);
    put_list(b, of->pod->tolerations, of->rule->honors_taints);
}

/* Collects the topology keys of all the pod's constraints of the same kind, because a node must have every one of them.
 * Returns their number. */
static uint32_t list_keys(const struct pod_constraint *of, istr *keys)
{
    const struct pod_rules *rules = of->pod->rules;
    uint32_t count = 0;
    for (uint32_t i = 0; i < rules->count; i++)
        if (rules->rules[i].kind == of->rule->kind) keys[count++] = rules->rules[i].key;
    return count;
}

struct digest counted_nodes_id(const struct pod_constraint *of)
{
    mem_auto istr *keys = mem_alloc(of->pod->rules->count * sizeof *keys);
    uint32_t count = list_keys(of, keys);
    buf_auto struct buf b = BUF_INIT;
    buf_putc(&b, of->rule->honors_taints ? 't' : '-');
    mp_put_str(&b, istr_text(of->rule->key));
    for (uint32_t i = 0; i < count; i++) mp_put_str(&b, istr_text(keys[i]));
    put_filter(&b, of);
    return digest_of(b.data, b.len);
}

struct counted_nodes *counted_nodes_new(const struct pod_constraint *of, struct domains *domains)
{
    struct counted_nodes *n = mem_new(struct counted_nodes);
    n->id = counted_nodes_id(of);
    n->domains = domains;
    n->honors_taints = of->rule->honors_taints;
    n->keys = mem_alloc(of->pod->rules->count * sizeof *n->keys);
    n->key_count = list_keys(of, n->keys);
    for (uint32_t i = 0; i < n->key_count; i++) istr_retain(n->keys[i]);
    put_filter(&n->filter, of);
    struct mp_cursor c = {n->filter.data, n->filter.data + n->filter.len};
    mp_next(&c, &n->selector);
    mp_next(&c, &n->affinity);
    mp_next(&c, &n->tolerations);
    return n;
}

void counted_nodes_free(struct counted_nodes *n)
{
    for (uint32_t i = 0; i < n->key_count; i++) istr_release(n->keys[i]);
    mem_free(n->keys);
    buf_free(&n->filter);
    mem_free(n->has);
    mem_free(n->nodes);
    mem_free(n);
}

/* --- nodes --- */

static bool counted_nodes_wants(const struct counted_nodes *n, const struct object *node)
{
    struct mp labels = object_labels(node);
    for (uint32_t i = 0; i < n->key_count; i++)
        if (mp_get_str(labels, istr_str(n->keys[i])).type != MP_STR) return false;
    if (!affinity_matches_node_selector(n->selector, node) || !affinity_allows(n->affinity, node))
        return false;
    if (!n->honors_taints) return true;
    if (mp_bool(doc_path(node->body, "spec.unschedulable"), false) &&
        !taints_tolerate_cordon(n->tolerations))
        return false;
    return taints_first_untolerated(doc_path(node->body, "spec.taints"), n->tolerations).type ==
           MP_END;
}

static void counted_nodes_make_room(struct counted_nodes *n, uint32_t node, uint32_t domain)
{
    if (node >= n->has_cap) {
        uint32_t cap = node + node / 2 + 64;
        n->has = mem_resize(n->has, cap * sizeof *n->has);
        memset(n->has + n->has_cap, 0, (cap - n->has_cap) * sizeof *n->has);
        n->has_cap = cap;
    }
    if (domain >= n->nodes_cap) {
        uint32_t cap = domain + domain / 2 + 8;
        n->nodes = mem_resize(n->nodes, cap * sizeof *n->nodes);
        memset(n->nodes + n->nodes_cap, 0, (cap - n->nodes_cap) * sizeof *n->nodes);
        n->nodes_cap = cap;
    }
}

void counted_nodes_add(struct counted_nodes *n, uint32_t node, const struct object *object)
{
    if (!counted_nodes_wants(n, object)) return;
    uint32_t domain = domain_of(n->domains, node);
    counted_nodes_make_room(n, node, domain);
    n->has[node] = true;
    n->alive += n->nodes[domain]++ == 0;
}

void counted_nodes_remove(struct counted_nodes *n, uint32_t node)
{
    if (!counted_nodes_has(n, node)) return;
    n->has[node] = false;
    n->alive -= --n->nodes[domain_of(n->domains, node)] == 0;
}
