#include "actors/remote_nodes/node_problems.h"

#include "actors/objects/world/world.h"
#include "actors/remote_nodes/node_networks.h"
#include "base/map.h"
#include "base/mem.h"
#include "proto/object/condition.h"

struct troubled {
    istr name;
    bool ready;
};

struct node_problems {
    struct subscriber subscriber;
    struct world *world;
    struct map by_name;
    size_t unready;
    struct node_networks networks;
};

/* Returns whether this condition type is known to indicate a problem when it is "True". Other types could mean
 * anything. */
static bool is_shortage(struct mp type)
{
    static const char *const types[] = {"MemoryPressure",        "DiskPressure",
                                        "PIDPressure",           "NetworkUnavailable",
                                        "PodPacketsDropped",     "ServerCertificateExpiring",
                                        "CertificateNotRenewed", "NetworkObjectsNotServed",
                                        "AgentConflict",         "PodFilesNotPublished",
                                        "DiskUsageNotMeasured"};
    for (size_t i = 0; i < COUNT_OF(types); i++)
        if (mp_is(type, types[i])) return true;
    return false;
}

/* Returns whether the node is Ready. Sets *shortage to the first condition that reports a problem, or to an MP_END
 * value if there is none. */
static bool node_is_ready(const struct object *node, struct mp *shortage)
{
    bool ready = false;
    *shortage = (struct mp){0};
    for (struct mp_iter it = mp_items(status_path(node->status, "conditions"));
         mp_iter_next(&it);) {
        struct mp type = mp_get(it.value, "type");
        if (!mp_is(mp_get(it.value, "status"), "True")) continue;
        if (mp_is(type, "Ready"))
            ready = true;
        else if (shortage->type == MP_END && is_shortage(type))
            *shortage = it.value;
    }
    return ready;
}

static void problems_forget(struct node_problems *t, istr name)
{
    struct troubled *old = map_del(&t->by_name, &name, sizeof name);
    if (!old) return;
    t->unready -= !old->ready;
    mem_free(old);
}

static void problems_check(struct node_problems *t, const struct object *node)
{
    struct mp shortage;
    istr name = istr_get(object_name(node));
    bool ready = node_is_ready(node, &shortage);
    problems_forget(t, name);
    if (ready && shortage.type == MP_END) return;
    struct troubled *now = mem_new(struct troubled);
    *now = (struct troubled){name, ready};
    map_put(&t->by_name, &now->name, sizeof now->name, now);
    t->unready += !ready;
}

static void problems_changed(struct subscriber *s, const struct change *c)
{
    struct node_problems *t = container_of(s, struct node_problems, subscriber);
    const struct object *node = c->after ? c->after : c->before;
    if (node->id->kind != kind_node) return;
    node_networks_change(&t->networks, c->before, c->after);
    if (c->after)
        problems_check(t, node);
    else
        problems_forget(t, istr_get(object_name(node)));
}

static void problems_clear(struct node_problems *t)
{
    struct troubled *old;
    for (size_t i = 0; (old = map_next(&t->by_name, &i));) mem_free(old);
    map_free(&t->by_name);
    t->by_name = (struct map){0};
    t->unready = 0;
    node_networks_clear(&t->networks);
}

static void problems_restored(struct subscriber *s)
{
    struct node_problems *t = container_of(s, struct node_problems, subscriber);
    problems_clear(t);
    for (struct actor *a = world_first(t->world, kind_node, NULL); a; a = world_next(a, NULL)) {
        problems_check(t, a->object);
        node_networks_change(&t->networks, NULL, a->object);
    }
}

struct node_problems *node_problems_new(struct world *w)
{
    struct node_problems *t = mem_new(struct node_problems);
    t->world = w;
    t->subscriber = (struct subscriber){
        .name = "node-problems", .changed = problems_changed, .restored = problems_restored};
    world_subscribe(w, &t->subscriber);
    problems_restored(&t->subscriber);
    return t;
}

void node_problems_free(struct node_problems *t)
{
    if (!t) return;
    list_remove(&t->subscriber.link);
    problems_clear(t);
    mem_free(t);
}

static void problems_add(struct gate_status *status, struct gate_node *node, struct str type,
                         struct mp condition)
{
    /* Only duplicate conditions can exceed the limit. */
    if (node->condition_count == GATE_CONDITIONS_MAX) return;
    struct mp value = mp_get(condition, "status");
    node->conditions[node->condition_count++] = (struct gate_condition){
        .type = gate_status_keep(status, type),
        .since = gate_status_keep(status, mp_str(mp_get(condition, "lastTransitionTime"))),
        .message = gate_status_keep(status, mp_str(mp_get(condition, "message"))),
        .is_unknown = !mp_is(value, "True") && !mp_is(value, "False")};
}

static void problems_describe(const struct node_problems *t, istr name, struct gate_status *status,
                              struct gate_node *out)
{
    struct mp shortage;
    const struct object *node = world_get(t->world, kind_node, NULL, istr_str(name));
    *out = (struct gate_node){.name = name};
    if (!node) return;
    if (!node_is_ready(node, &shortage)) {
        problems_add(status, out, STR("Ready"), status_condition(node->status, "Ready"));
        /* The node is not reporting, so its other conditions are stale. */
        if (out->conditions[0].is_unknown) return;
    }
    for (struct mp_iter it = mp_items(status_path(node->status, "conditions"));
         mp_iter_next(&it);) {
        struct mp type = mp_get(it.value, "type");
        if (is_shortage(type) && mp_is(mp_get(it.value, "status"), "True"))
            problems_add(status, out, mp_str(type), it.value);
    }
}

void node_problems_report(const struct node_problems *t, struct gate_status *status)
{
    struct gate_nodes *out = &status->nodes;
    const struct troubled *one;
    istr first[GATE_NODES_MAX];
    size_t kept = 0, all = world_count(t->world, kind_node);
    *out =
        (struct gate_nodes){.count = all, .ready = all - t->unready, .troubled = t->by_name.count};
    for (size_t i = 0; (one = map_next(&t->by_name, &i));) {
        /* The map is unordered, so select the alphabetically first names by insertion sort. */
        size_t at = kept;
        while (at && strcmp(one->name, first[at - 1]) < 0) at--;
        if (at == GATE_NODES_MAX) continue;
        kept += kept < GATE_NODES_MAX;
        memmove(first + at + 1, first + at, (kept - at - 1) * sizeof *first);
        first[at] = one->name;
    }
    for (size_t i = 0; i < kept; i++) problems_describe(t, first[i], status, &out->first[i]);
}

const struct node_networks *node_problems_networks(const struct node_problems *t)
{
    return &t->networks;
}
