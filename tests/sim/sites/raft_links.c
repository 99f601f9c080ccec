/* The Raft connections between voters. As in src/raft/transport, a master connects to the address that its member list
 * gives for a slot, so it may well reach a master of another branch there. */
#include "sites/site_sim.h"

enum { SILENCE_US = 3 * US };

struct link_frame {
    struct raft_link *link;
    struct master_process *to;
    uint64_t number, slot;
    size_t n;
    char bytes[];
};

struct link_notice {
    struct master_process *proc;
    uint64_t slot;
    bool is_up;
    void (*sent)(void *arg, int status);
    void *arg;
};

uint64_t network_delay_us(struct sim *s)
{
    return s->faults_over ? random_between(s, 50, 300)
                          : random_between(s, s->profile.delay_min, s->profile.delay_max);
}

static void notice_arrives(void *arg)
{
    mem_auto struct link_notice *n = arg;
    if (n->sent)
        n->sent(n->arg, n->is_up ? 0 : E_CLOSED);
    else
        quorum_peer_up(n->proc->core.quorum, n->slot, n->is_up);
    process_wake(n->proc);
}

static void notice_post(struct link_notice n)
{
    sim_after(n.proc->m->sim, n.proc, 1, notice_arrives, mem_copy(&n, sizeof n));
}

static void link_close(struct master_process *proc, uint64_t slot)
{
    struct raft_link *link = &proc->site->links[slot - 1];
    if (link->to) notice_post((struct link_notice){.proc = proc, .slot = slot});
    link->to = NULL;
    link->number = 0;
}

static void link_frame_arrives(void *arg)
{
    mem_auto struct link_frame *f = arg;
    if (f->to->site->incoming[f->slot - 1] != f->number) return;
    sim_mix(f->to->m->sim, "frame", f->bytes, f->n);
    f->to->m->sim->counts.frames++;
    quorum_deliver(f->to->core.quorum, f->slot, f->bytes, f->n);
    process_wake(f->to);
}

static void link_send(struct quorum_net *net, uint64_t slot, const void *bytes, size_t n,
                      void (*done)(void *arg, int status), void *arg)
{
    struct master_process *proc = container_of(net, struct master_process, net);
    struct sim *s = proc->m->sim;
    struct raft_link *link = &proc->site->links[slot - 1];
    bool is_up = link->to && !proc->m->medium->frozen;
    if (done) notice_post((struct link_notice){proc, slot, is_up, done, arg});
    if (!is_up || machines_are_cut(proc->m, link->to->m)) return;
    struct link_frame *f = mem_alloc(sizeof *f + n);
    *f = (struct link_frame){link, link->to, link->number, link->own_slot, n};
    memcpy(f->bytes, bytes, n);
    uint64_t at = s->now_us + network_delay_us(s);
    if (at > link->last_at) link->last_at = at;
    sim_after(s, link->to, link->last_at - s->now_us, link_frame_arrives, f);
}

static size_t link_queued(struct quorum_net *net, uint64_t slot)
{
    (void)net, (void)slot;
    return 0;
}

static void link_reach(struct quorum_net *net, uint64_t slot, uint64_t member, const char *address)
{
    struct master_process *proc = container_of(net, struct master_process, net);
    struct raft_link *link = &proc->site->links[slot - 1];
    bool is_same =
        member && (!link->member || link->member == member) && strcmp(link->address, address) == 0;
    link->member = member;
    if (is_same) return;
    snprintf(link->address, sizeof link->address, "%s", member ? address : "");
    link_close(proc, slot);
    proc->site->incoming[slot - 1] = 0;
}

/* Lets `to` check the hello that `from` writes for `slot`, which may stop `to`. *from_slot receives the slot under
 * which `to` knows `from`. */
static int link_greet(struct master_process *from, uint64_t slot, struct master_process *to,
                      bool is_answer, uint64_t *from_slot)
{
    struct quorum *sender = from->core.quorum, *q = to->core.quorum;
    buf_auto struct buf hello = BUF_INIT;
    struct error err = {0};
    uint64_t id = quorum_member(sender, quorum_own_slot(sender));
    quorum_hello_write(sender, slot, &hello);
    from->m->sim->running = to;
    *from_slot = quorum_slot(q, id, buf_str(&hello));
    int rc = quorum_hello_check(q, *from_slot, buf_str(&hello), is_answer, &err);
    process_wake(to);
    if (!rc && quorum_member(q, *from_slot) != id) rc = E_DENIED;
    if (rc && from->m->sim->verbose)
        sim_log(from->m->sim, "    %s refuses %s: %s", to->m->name, from->m->name, err.text);
    return to->m->medium->frozen ? E_CLOSED : rc;
}

static struct master_process *link_find_listener(struct master_process *proc, const char *address)
{
    struct sim *s = proc->m->sim;
    for (unsigned i = 0; i < s->master_count; i++) {
        struct master_process *to = s->masters[i].process;
        if (to && to != proc && !to->core.follows && to->paused_until <= s->now_us &&
            strcmp(s->sites->machines[i].peer, address) == 0 && !machines_are_cut(proc->m, to->m))
            return to;
    }
    return NULL;
}

static void link_connect(struct master_process *proc, uint64_t slot)
{
    struct raft_link *link = &proc->site->links[slot - 1];
    struct master_process *to = link_find_listener(proc, link->address);
    uint64_t own_slot = 0, reached_slot = 0;
    if (!to) return;
    int rc = link_greet(proc, slot, to, false, &own_slot);
    if (rc && rc != E_GONE) return;
    if (link_greet(to, own_slot, proc, true, &reached_slot) || rc || reached_slot != slot) return;
    link->to = to;
    link->own_slot = own_slot;
    link->cut_since_us = 0;
    link->number = to->site->incoming[own_slot - 1] = ++proc->m->sim->sites->next_link;
    notice_post((struct link_notice){.proc = proc, .slot = slot, .is_up = true});
}

static void links_watch(void *arg)
{
    struct master_process *proc = arg;
    struct sim *s = proc->m->sim;
    sim_after(s, proc, random_between(s, 50 * MS, 250 * MS), links_watch, proc);
    for (uint64_t slot = 1; slot <= MEMBER_SLOTS && !s->crash_pending; slot++) {
        struct raft_link *link = &proc->site->links[slot - 1];
        if (!link->to) {
            if (link->address[0] && slot != proc->core.options.id) link_connect(proc, slot);
            continue;
        }
        bool is_cut = machines_are_cut(proc->m, link->to->m);
        if (!is_cut || !link->cut_since_us) link->cut_since_us = is_cut ? s->now_us : 0;
        if (link->to->dead || link->to->site->incoming[link->own_slot - 1] != link->number ||
            (is_cut && s->now_us - link->cut_since_us > SILENCE_US))
            link_close(proc, slot);
    }
}

void raft_links_init(struct master_process *proc, const struct core_options *o)
{
    proc->net = (struct quorum_net){.send = link_send, .queued = link_queued, .reach = link_reach};
    if (quorum_stored_slot(proc->store, o->id, o->joins)) return;
    for (unsigned i = 0; i < o->server_count; i++)
        snprintf(proc->site->links[i].address, MEMBER_ADDRESS_MAX, "%s", o->servers[i].address);
}

void raft_links_start(struct master_process *proc)
{
    sim_after(proc->m->sim, proc, random_between(proc->m->sim, 1 * MS, 50 * MS), links_watch, proc);
}
