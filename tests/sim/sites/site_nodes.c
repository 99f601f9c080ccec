/* Nodes that keep greeting random masters, and decide with the agent's own code whether to obey them. */
#include "sites/site_sim.h"

#include "node/link/masters_seen.h"
#include "nodes/kubelet.h"

enum { SITE_NODES = 2 };

static struct site_node {
    struct sim *sim;
    istr name;
    struct masters_seen seen;
    struct branch *obeyed;
} nodes[SITE_NODES];

struct greeting {
    struct master_process *proc;
    struct site_node *node;
};

/* The message is built as in src/master/nodes/node_link.c. */
static void node_welcomed(struct site_node *n, struct master_process *proc,
                          const struct remote_message *m)
{
    static const struct uid none;
    struct sim *s = n->sim;
    struct branch *b = proc->site->branch;
    char cluster[UID_TEXT] = "none", why[512];
    if (!uid_equal(&m->uid, &none)) uid_text(&m->uid, cluster);
    const struct node_message welcome = {
        .type = m->type,
        .cluster = str_of(cluster),
        .revision = m->revision,
        .branch = str_of(s->guards_off & GUARD_SITE_WELCOME ? NULL : m->branch)};
    bool is_successor = n->obeyed && b != n->obeyed && branch_descends(b, n->obeyed);
    s->sites->counts.welcomes++;
    if (!masters_seen_trust(&n->seen, n->name, &welcome, why, sizeof why)) {
        s->sites->counts.distrusted++;
        if (is_successor)
            sim_fail(s, "node %s refuses branch %u, which has replaced branch %u: %s", n->name,
                     b->number, n->obeyed->number, why);
        return;
    }
    if (n->obeyed && !branch_descends(b, n->obeyed))
        sim_fail(s, "node %s obeys %s of branch %u after it has obeyed branch %u", n->name,
                 proc->m->name, b->number, n->obeyed->number);
    n->obeyed = b;
}

static void edge_delivers(struct remote_edge *e, struct remote_batch *b)
{
    struct master_process *proc = container_of(e, struct master_process, edge);
    for (size_t i = 0; i < b->count; i++)
        if (b->items[i].type == NODE_MESSAGE_WELCOME)
            node_welcomed(&nodes[b->items[i].link % SITE_NODES], proc, &b->items[i]);
    remote_batch_free(b);
}

void site_nodes_attach(struct master_process *proc)
{
    proc->edge = (struct remote_edge){.home = &proc->home, .deliver = edge_delivers};
    remotes_attach(proc->core.remotes, &proc->edge);
}

static void greeting_arrives(void *arg)
{
    mem_auto struct greeting *g = arg;
    struct site_node *n = g->node;
    uint64_t link = ++n->sim->sites->next_link * SITE_NODES + (uint64_t)(n - nodes);
    struct remote_report hello = {.type = NODE_MESSAGE_HELLO,
                                  .link = link,
                                  .node = n->name,
                                  .body = sim_doc("{'metadata':{},'spec':{}}"),
                                  .status = kubelet_status(n->name),
                                  .agent = mem_new(struct node_agent)};
    node_agent_set(hello.agent, istr_str(n->name), STR("boot"), STR("there"));
    remotes_report(g->proc->core.remotes, &g->proc->edge, &hello, 1);
    process_wake(g->proc);
}

/* Other masters would only redirect the node, so it picks one that acts as a leader. */
static void node_greet(void *arg)
{
    struct site_node *n = arg;
    struct sim *s = n->sim;
    sim_after(s, NULL, random_between(s, 50 * MS, 600 * MS), node_greet, n);
    for (unsigned tries = 0; tries < 8 && s->clients_active; tries++) {
        struct greeting g = {process_pick(s), n};
        if (!g.proc || !system_leads(g.proc->core.system)) continue;
        sim_after(s, g.proc, network_delay_us(s), greeting_arrives, mem_copy(&g, sizeof g));
        return;
    }
}

void site_nodes_start(struct sim *s)
{
    for (unsigned i = 0; i < SITE_NODES; i++) {
        nodes[i] = (struct site_node){.sim = s, .name = istr_of(i ? "n2" : "n1")};
        node_greet(&nodes[i]);
    }
}
