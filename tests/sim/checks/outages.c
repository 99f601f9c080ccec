/* Long outages. First, all masters are down, paused or unreachable for minutes while the nodes are
 * well: all pods keep running, none is evicted, and no node is declared silent (node_rules.c).
 * Second, a node dies for minutes: its pods are evicted. */
#include "sim.h"

enum outage { OUTAGE_DEAD, OUTAGE_PAUSED, OUTAGE_UNREACHABLE, OUTAGE_KINDS };

static void outage_begin(struct sim *s, enum outage how, uint64_t us)
{
    static const char *const names[] = {"dead", "stopped", "unreachable for the nodes"};
    sim_log(s, "--- all masters are %s for %.1f s", names[how], (double)us / US);
    for (unsigned i = 0; i < s->master_count; i++) {
        struct sim_master *m = &s->masters[i];
        if (how == OUTAGE_DEAD) master_crash(m, "away");
        if (how == OUTAGE_PAUSED && m->process) process_pause(m->process, us);
    }
    if (how == OUTAGE_UNREACHABLE) kubelets_cut_off(s, us);
}

void outage_of_masters_play(struct sim *s)
{
    enum outage how = (enum outage)random_below(s, OUTAGE_KINDS);
    /* If the masters run but are unreachable, nodes may be declared silent. The outage then stays
     * below the time that pods tolerate this. */
    uint64_t us = how == OUTAGE_UNREACHABLE ? random_between(s, 60 * US, 280 * US)
                                            : random_between(s, 45 * US, 900 * US);
    unsigned running = kubelets_running(s);
    if (s->lie == LIE_AWAY_LOSES) running++;
    outage_begin(s, how, us);
    sim_run(s, us);
    if (kubelets_running(s) < running)
        sim_fail(s, "%u pods ran before the outage, %u at its end", running, kubelets_running(s));
    for (unsigned i = 0; i < s->master_count; i++)
        if (!s->masters[i].process) master_start(&s->masters[i]);
    sim_log(s, "--- the masters are back");
    sim_run(s, 60 * US);
    if (kubelets_running(s) < running)
        sim_fail(s, "%u pods ran before the outage, %u a minute after its end", running,
                 kubelets_running(s));
}

/* Daemons stay for as long as their node exists. */
static bool is_daemon(const struct object *pod)
{
    struct mp owner = mp_at(doc_path(pod->body, "metadata.ownerReferences"), 0);
    return mp_is(mp_get(owner, "kind"), "DaemonSet");
}

/* A pod that is still bound to the node and should run elsewhere; NULL: none. */
static const struct object *outage_pod_bound_to(struct sim *s, istr node)
{
    struct sim_master *leader = sim_leader(s);
    struct world *w = leader ? leader->process->core.world : NULL;
    for (struct actor *a = w ? world_first(w, kind_pod, NULL) : NULL; a; a = world_next(a, NULL)) {
        const struct object *pod = a->object;
        struct str phase = mp_str(status_path(pod->status, "phase"));
        bool over = pod->deleted_s || str_is(phase, "Failed") || str_is(phase, "Succeeded") ||
                    is_daemon(pod);
        if (pod->node == node && (!over || s->lie == LIE_STILL_BOUND)) return pod;
    }
    return NULL;
}

/* One that has a pod to lose, if there is any. */
static unsigned outage_pick_node(struct sim *s)
{
    unsigned first = (unsigned)random_below(s, s->node_count);
    for (unsigned n = 0; n < s->node_count; n++) {
        unsigned i = (first + n) % s->node_count;
        mem_auto char *name = mem_printf("n%u", i + 1);
        if (outage_pod_bound_to(s, istr_of(name))) return i;
    }
    return first;
}

/* Pods are evicted 300 s after their node is declared silent, and evictions are rate limited. */
void outage_of_node_play(struct sim *s)
{
    enum { GONE_US = 450 * US };
    unsigned i = outage_pick_node(s);
    mem_auto char *name = mem_printf("n%u", i + 1);
    sim_log(s, "--- node %s dies", name);
    kubelet_node_dies(s, i, GONE_US + 5 * (uint64_t)US);
    sim_run(s, GONE_US);
    const struct object *pod = outage_pod_bound_to(s, istr_of(name));
    if (pod)
        sim_fail(s, "node %s has been dead for %d s, and pod %s is bound to it", name, GONE_US / US,
                 pod->id->name);
}
