/* The pods that are bound to a node fit into it. Pods are evicted, and nodes declared silent, only
 * because of the node's own silence, never because the masters were down. A node changes only its own objects. */
#include "sim.h"

#include "proto/scalar/quantity.h"

/* The silence of one node; the number in its name is the position in the array. */
struct silence {
    /* How long a leader has been running, by its clock, without a heartbeat of this node. */
    uint64_t unheard_us;
    /* Up to this entry, a verdict may have been decided before the node was heard again. */
    uint64_t declared_until_index;
    uint64_t since, until; /* the last time that the node itself was silent */
};

struct node_watch {
    struct silence nodes[NODES_MAX];
    struct master_process *leader;
    uint64_t reading;
};

enum {
    TICK_US = 250 * MS,  /* resolution of the measurement */
    SILENT_US = 39 * US, /* the grace period, less what is rounded to ticks */
};

static const char *const lifecycle = "system:serviceaccount:kube-system:node-controller";

enum { CPU, MEMORY, PODS, RESOURCES };
static const char *const resource_names[] = {"cpu", "memory", "pods"};

static int64_t amount(struct mp resources, int which)
{
    int64_t n = 0;
    struct str text = mp_str(mp_get(resources, resource_names[which]));
    if (text.n) quantity_milli(text, &n);
    return n;
}

static void pod_adds(const struct object *pod, int64_t sum[RESOURCES])
{
    struct mp containers = doc_path(pod->body, "spec.containers");
    for (struct mp_iter it = mp_items(containers); mp_iter_next(&it);) {
        struct mp requests = mp_path(it.value, "resources.requests");
        sum[CPU] += amount(requests, CPU);
        sum[MEMORY] += amount(requests, MEMORY);
    }
    sum[PODS] += 1000;
}

static struct silence *silence_of(struct sim *s, const char *name)
{
    unsigned n = (unsigned)atoi(name + 1) - 1;
    if (n >= NODES_MAX) sim_fail(s, "a node called %s", name);
    return &s->nodes->nodes[n];
}

/* A verdict that was decided before this message may still be on its way to the log. */
void nodes_heard(struct master_process *leader, const char *name)
{
    struct silence *n = silence_of(leader->m->sim, name);
    if (n->unheard_us + TICK_US >= SILENT_US)
        n->declared_until_index = quorum_status(leader->core.quorum).last_index + 1;
    n->unheard_us = 0;
}

void nodes_silenced(struct sim *s, const char *name, uint64_t until)
{
    struct silence *n = silence_of(s, name);
    if (n->until < s->now_us) n->since = s->now_us;
    n->until = until;
}

/* Adds the time that passed to the silence of every node, unless the leader was paused or has
 * changed. */
static void nodes_tick(void *arg)
{
    struct sim *s = arg;
    struct node_watch *w = s->nodes;
    struct sim_master *m = sim_leader(s);
    struct master_process *proc = m ? m->process : NULL;
    uint64_t reading = proc ? process_now_us(proc) : 0;
    bool runs = proc && proc == w->leader && proc->paused_until <= s->now_us;
    for (unsigned i = 0; runs && i < s->node_count; i++)
        w->nodes[i].unheard_us += reading - w->reading;
    w->leader = proc;
    w->reading = reading;
    sim_after(s, NULL, TICK_US, nodes_tick, s);
}

void nodes_start(struct sim *s)
{
    s->nodes = mem_new(struct node_watch);
    nodes_tick(s);
}

/* Sums up all pods of the node, whichever event bound them. */
static void node_check_capacity(struct sim *s, struct world *w, istr node)
{
    int64_t sum[RESOURCES] = {0};
    unsigned times = lie_now(s, LIE_BOUND_TWICE) ? 1000 : 1;
    struct object *o = world_get(w, kind_node, NULL, istr_str(node));
    if (!o) return; /* it was deleted meanwhile; its pods follow */
    struct mp has = status_path(o->status, "allocatable");
    for (struct actor *a = world_first(w, kind_pod, NULL); a; a = world_next(a, NULL)) {
        struct str phase = mp_str(status_path(a->object->status, "phase"));
        if (a->object->node != node || str_is(phase, "Failed") || str_is(phase, "Succeeded"))
            continue;
        for (unsigned i = 0; i < times; i++) pod_adds(a->object, sum);
    }
    for (int i = 0; i < RESOURCES; i++)
        if (sum[i] > amount(has, i))
            sim_fail(s, "too much is bound to node %s: %lld of %lld thousandths of %s", node,
                     (long long)sum[i], (long long)amount(has, i), resource_names[i]);
}

/* A pod is evicted only after its node was silent for the whole toleration, which is 300 s here.
 * The silence of the node itself counts, not that of the masters. */
static void node_check_eviction(struct sim *s, const struct change *c)
{
    enum { PATIENCE_US = 300 * US };
    const struct object *pod = c->before;
    bool goes = !c->after || (c->after->deleted_s && !pod->deleted_s);
    if (!goes || !pod->node || !str_is(c->txn->user, lifecycle)) return;
    const struct silence *n = silence_of(s, pod->node);
    uint64_t until = n->until < s->now_us ? n->until : s->now_us, silent = until - n->since;
    if (s->lie == LIE_EVICTED) silent = 0;
    if (silent < PATIENCE_US)
        sim_fail(s, "pod %s is evicted from node %s, which was silent for %.1f s", pod->id->name,
                 pod->node, (double)silent / US);
}

/* A node is declared silent only if a running leader did not hear from it for the whole time, not
 * because the masters were paused. */
static void node_check_declared_silent(struct master_process *proc, const struct change *c)
{
    struct sim *s = proc->m->sim;
    if (c->type != EVENT_STATUS || !str_is(c->txn->user, lifecycle)) return;
    const struct silence *n = silence_of(s, c->after->id->name);
    uint64_t index = quorum_status(proc->core.quorum).applied_index + 1, unheard = n->unheard_us;
    if (index <= n->declared_until_index) unheard = SILENT_US;
    if (lie_now(s, LIE_SILENCE)) unheard = 0;
    if (unheard + TICK_US < SILENT_US)
        sim_fail(s, "node %s is declared silent, but the leader had not heard it for %.1f s only",
                 c->after->id->name, (double)unheard / US);
}

/* Returns the node that an object belongs to, which is empty if there is none. */
static struct str node_of_object(const struct object *o)
{
    if (o->id->kind == kind_node) return object_name(o);
    return o->id->kind == kind_event ? mp_str(doc_path(o->body, "source.host")) : istr_str(o->node);
}

/* Whatever a node reports, it changes only its own Node, the pods that are bound to it, and its own Events. */
static void node_check_ownership(struct sim *s, const struct change *c)
{
    static const char prefix[] = "system:node:";
    const struct object *o = c->before ? c->before : c->after;
    if (!str_starts(c->txn->user, prefix)) return;
    struct str node = {c->txn->user.p + strlen(prefix), c->txn->user.n - strlen(prefix)};
    if (!str_eq(node_of_object(o), node) || lie_now(s, LIE_FOREIGN_WRITE))
        sim_fail(s, "node %.*s has changed %s %s, which is not its own", STR_ARGS(node),
                 o->id->kind->kind, o->id->name);
}

void nodes_check(struct master_process *proc, const struct change *c)
{
    struct sim *s = proc->m->sim;
    const struct object *o = c->after ? c->after : c->before;
    node_check_ownership(s, c);
    if (o->id->kind == kind_pod) {
        if (c->after && c->after->node && (!c->before || !c->before->node))
            node_check_capacity(s, proc->core.world, c->after->node);
        if (c->before) node_check_eviction(s, c);
    } else if (o->id->kind == kind_node && c->after) {
        node_check_declared_silent(proc, c);
    }
}
