/* Tracks, for each DaemonSet, the existing nodes and the pods that belong on each of them. */
#include "actors/controllers/daemonset/daemonset_internal.h"
#include "base/mem.h"
#include "kube/selector/affinity.h"

#include <assert.h>

/* --- nodes --- */

static struct daemon_node *node_find_or_make(struct daemon_set *s, istr name)
{
    struct daemon_node *n = map_get(&s->nodes, &name, sizeof name);
    if (n) return n;
    n = mem_new(struct daemon_node);
    n->name = name;
    n->set = s;
    delay_queue_item_init(&n->look);
    list_init(&n->link);
    map_put(&s->nodes, &n->name, sizeof n->name, n);
    return n;
}

void daemon_node_mark(struct daemon_node *n)
{
    delay_queue_add(&n->set->looks, &n->look);
}

static void node_free(struct daemon_node *n)
{
    delay_queue_remove(&n->look);
    list_remove(&n->link);
    mem_free(n->pods);
    mem_free(n);
}

void daemon_node_release(struct daemon_node *n)
{
    if (n->count || world_get(n->set->world, kind_node, NULL, istr_str(n->name))) return;
    map_del(&n->set->nodes, &n->name, sizeof n->name);
    node_free(n);
}

void daemon_node_changed(struct daemon_sets *c, const struct object *before,
                         const struct object *after, uint64_t revision)
{
    assert(before || after);
    /* Heartbeats and status changes do not affect placement. */
    if (before && after && before->body == after->body) return;
    istr name = istr_get(object_name(after ? after : before));
    list_each(it, &c->in_order)
    {
        struct daemon_set *s = container_of(it, struct daemon_set, link);
        struct daemon_node *n = node_find_or_make(s, name);
        bool wanted, allowed;
        daemon_rules_apply(&s->rules, after, &wanted, &allowed);
        if (before && after && wanted == n->wanted && allowed == n->allowed) continue;
        n->cause = revision;
        daemon_node_mark(n);
        work_queue_add(&c->reconciler.queue, kind_daemonset, s->ns, str_of(s->name), revision);
    }
}

/* --- pods --- */

/* Returns the node that the pod is bound to or that its node affinity pins it to, or NULL if there is none. */
static istr node_of_pod(const struct object *pod)
{
    if (!pod || pod->node) return pod ? pod->node : NULL;
    struct str name = affinity_only_node(doc_path(pod->body, "spec.affinity.nodeAffinity"));
    return name.n ? istr_get(name) : NULL;
}

static void node_put_pod(struct daemon_node *n, struct object *pod)
{
    uint32_t i = 0;
    while (i < n->count && n->pods[i]->id != pod->id) i++;
    if (i == n->cap) {
        n->cap = n->cap ? 2 * n->cap : 1;
        n->pods = mem_resize(n->pods, n->cap * sizeof(struct object *));
    }
    n->pods[i] = pod;
    n->count += i == n->count;
    daemon_node_mark(n);
}

static void node_drop_pod(struct daemon_node *n, const struct object *pod)
{
    uint32_t i = 0;
    while (i < n->count && n->pods[i]->id != pod->id) i++;
    if (i == n->count) return;
    n->pods[i] = n->pods[--n->count];
    daemon_node_mark(n);
}

void daemon_pod_moved(struct dependents *d, const struct object *owner, const struct object *before,
                      struct object *after)
{
    struct daemon_sets *c = container_of(d, struct daemon_sets, pods);
    struct daemon_set *s = map_get(&c->sets, &owner->id->uid, sizeof owner->id->uid);
    if (!s) return;
    istr was = node_of_pod(before), is = node_of_pod(after);
    if (was && was != is) node_drop_pod(node_find_or_make(s, was), before);
    if (is) node_put_pod(node_find_or_make(s, is), after);
}

/* --- sets --- */

struct daemon_set *daemon_set_find_or_make(struct daemon_sets *c, const struct object *set)
{
    struct daemon_set *s = map_get(&c->sets, &set->id->uid, sizeof set->id->uid);
    if (s) return s;
    s = mem_new(struct daemon_set);
    s->uid = set->id->uid;
    s->world = c->reconciler.world;
    s->ns = set->id->ns;
    s->name = mem_strdup(set->id->name);
    delay_queue_init(&s->looks);
    list_init(&s->missing);
    list_init(&s->outdated);
    list_init(&s->link);
    list_push(&c->in_order, &s->link);
    map_put(&c->sets, &s->uid, sizeof s->uid, s);
    for (struct actor *a = world_first(s->world, kind_node, NULL); a; a = world_next(a, NULL))
        daemon_node_mark(node_find_or_make(s, istr_get(actor_name(a))));
    object_list_auto pods = dependents_list(&c->pods, set);
    for (size_t i = 0; i < pods.count; i++) daemon_pod_moved(&c->pods, set, NULL, pods.at[i]);
    return s;
}

void daemon_set_remove(struct daemon_sets *c, const struct uid *uid)
{
    struct daemon_set *s = map_del(&c->sets, uid, sizeof *uid);
    struct daemon_node *n;
    if (!s) return;
    for (size_t i = 0; (n = map_next(&s->nodes, &i));) node_free(n);
    map_free(&s->nodes);
    list_remove(&s->link);
    daemon_rules_free(&s->rules);
    doc_unref(s->body);
    mem_free(s->label);
    mem_free(s->name);
    mem_free(s);
}

void daemon_sets_clear(struct daemon_sets *c)
{
    while (!list_empty(&c->in_order)) {
        struct daemon_set *s = container_of(c->in_order.next, struct daemon_set, link);
        struct uid uid = s->uid;
        daemon_set_remove(c, &uid);
    }
    map_free(&c->sets);
}
