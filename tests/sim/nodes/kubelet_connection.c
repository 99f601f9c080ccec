/* Connections, heartbeats and faults of the simulated nodes. */
#include "nodes/kubelet.h"

enum { HEARTBEAT_US = 10 * US };

static uint64_t last_link;

/* The agent keeps its directory for ever. */
static struct node_agent *kubelet_agent(const char *id)
{
    struct node_agent *agent = mem_new(struct node_agent);
    node_agent_set(agent, str_of(id), STR("boot"), STR("there"));
    return agent;
}

/* An agent is told which masters there are, so it does not try slots that nobody holds. */
static struct sim_master *kubelet_pick_master(struct sim *s)
{
    struct sim_master *m;
    do m = &s->masters[random_below(s, s->master_count)];
    while (m->absent);
    return m;
}

static void kubelet_connect(void *arg)
{
    struct kubelet *k = arg;
    struct sim *s = k->sim;
    if (k->at) return;
    struct master_process *proc = kubelet_pick_master(s)->process;
    if (!proc || k->silent_until > s->now_us) {
        kubelet_connect_later(k, random_between(s, 100 * MS, 1 * US));
        return;
    }
    k->at = proc;
    k->link = ++last_link;
    k->heard_us = k->up_at = s->now_us;
    k->sync++;
    struct report *r = kubelet_report_new(k, NODE_MESSAGE_HELLO);
    struct remote_report *hello = kubelet_report_content(r);
    hello->body = sim_doc("{'metadata':{'labels':{'kubernetes.io/os':'linux'}},'spec':{}}");
    hello->status = kubelet_status(k->name);
    hello->agent = kubelet_agent(k->name);
    kubelet_send(k, r);
}

/* A second agent with this node's name, which must be refused while the first is heard. It gives up
 * then. */
static void kubelet_duplicate(struct kubelet *k)
{
    struct report *r = kubelet_report_new(k, NODE_MESSAGE_HELLO);
    struct remote_report *hello = kubelet_report_content(r);
    hello->link = SECOND_AGENT | ++last_link;
    hello->status = kubelet_status("second");
    hello->agent = kubelet_agent("second");
    sim_log(k->sim, "node %s: a second agent says hello", k->name);
    kubelet_send(k, r);
}

void kubelet_connect_later(struct kubelet *k, uint64_t us)
{
    sim_after(k->sim, NULL, us, kubelet_connect, k);
}

static void kubelet_heartbeat(void *arg)
{
    struct kubelet *k = arg;
    struct sim *s = k->sim;
    sim_after(s, NULL, HEARTBEAT_US, kubelet_heartbeat, k);
    if (!k->at || k->silent_until > s->now_us) return;
    if (s->now_us - k->heard_us > (k->welcomed ? 30 : 8) * (uint64_t)US) {
        kubelet_disconnect(k, true);
        kubelet_connect_later(k, random_between(s, 1 * MS, 500 * MS));
    } else if (k->welcomed) {
        kubelet_send(k, kubelet_report_new(k, NODE_MESSAGE_HEARTBEAT));
        bool second = !s->faults_over && sim_seed_hash(s, "agents") % 4 == 0;
        if (second && random_chance(s, 50)) kubelet_duplicate(k);
    }
}

void kubelets_start(struct sim *s)
{
    s->kubelets = mem_zalloc(s->node_count * sizeof *s->kubelets);
    nodes_start(s);
    for (unsigned i = 0; i < s->node_count; i++) {
        struct kubelet *k = &s->kubelets[i];
        mem_auto char *name = mem_printf("n%u", i + 1);
        k->sim = s;
        k->name = istr_of(name);
        kubelet_connect_later(k, random_below(s, 1 * US));
        sim_after(s, NULL, random_below(s, HEARTBEAT_US), kubelet_heartbeat, k);
    }
    if (s->has_liar) liar_start(&s->kubelets[0]);
}

void kubelets_disconnect(struct sim *s, struct master_process *proc)
{
    for (unsigned i = 0; i < s->node_count; i++) {
        struct kubelet *k = &s->kubelets[i];
        if (k->at != proc) continue;
        kubelet_disconnect(k, false);
        kubelet_connect_later(k, random_between(s, 1 * MS, 3 * US));
    }
}

static void kubelet_silence(struct kubelet *k, uint64_t us)
{
    k->silent_until = k->sim->now_us + us;
    nodes_silenced(k->sim, k->name, k->silent_until);
}

void kubelet_node_dies(struct sim *s, unsigned i, uint64_t us)
{
    struct kubelet *k = &s->kubelets[i];
    kubelet_disconnect(k, random_chance(s, 500));
    kubelet_silence(k, us);
    for (unsigned n = 0; n < PODS_MAX; n++) k->pods[n].used = false;
    kubelet_connect_later(k, random_between(s, 1 * MS, 1 * US));
}

/* The connection breaks, the agent restarts, or the whole node is down for a while and loses its
 * pods. */
void kubelet_disturb(struct sim *s)
{
    struct kubelet *k = &s->kubelets[random_below(s, s->node_count)];
    unsigned what = (unsigned)random_below(s, 3);
    sim_log(s, "node %s: %s", k->name,
            what == 0   ? "its connection breaks"
            : what == 1 ? "its agent is down for a while"
                        : "it is down and loses its pods");
    if (what == 2) {
        kubelet_node_dies(s, (unsigned)(k - s->kubelets), random_between(s, 1 * US, 90 * US));
        return;
    }
    kubelet_disconnect(k, random_chance(s, 500));
    if (what == 1) kubelet_silence(k, random_between(s, 1 * US, 90 * US));
    kubelet_connect_later(k, random_between(s, 1 * MS, 1 * US));
}

/* No node can reach a master for a while; the nodes themselves keep running. */
void kubelets_cut_off(struct sim *s, uint64_t us)
{
    for (unsigned i = 0; i < s->node_count; i++) {
        struct kubelet *k = &s->kubelets[i];
        k->silent_until = s->now_us + us;
        if (!k->at) continue;
        kubelet_disconnect(k, random_chance(s, 500));
        kubelet_connect_later(k, random_between(s, 1 * MS, 1 * US));
    }
}

void kubelets_heal(struct sim *s)
{
    for (unsigned i = 0; i < s->node_count; i++) s->kubelets[i].silent_until = 0;
}

unsigned kubelets_running(struct sim *s)
{
    unsigned n = 0;
    for (unsigned i = 0; i < s->node_count; i++)
        for (unsigned p = 0; p < PODS_MAX; p++)
            n += s->kubelets[i].pods[p].used && s->kubelets[i].pods[p].running;
    return n;
}
