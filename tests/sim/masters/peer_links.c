/* Connections between masters, one in each direction. They deliver frames completely and in order
 * like TCP, unless the seed draws a network that loses, repeats or reorders them. */
#include "disk/medium.h"

struct frame {
    struct sim *sim;
    unsigned from, to;
    uint64_t epoch;
    struct master_process *process;
    size_t n;
    char bytes[];
};

struct sent {
    struct master_process *process;
    void (*done)(void *arg, int status);
    void *arg;
    int status;
};

struct link_event {
    struct sim *sim;
    unsigned from, to;
    uint64_t epoch;
};

struct peer_state {
    struct master_process *process;
    unsigned peer;
    bool up;
};

static void net_try_connect(void *arg);

static void peer_state_arrives(void *arg)
{
    struct peer_state *n = arg;
    quorum_peer_up(n->process->core.quorum, n->peer + 1, n->up);
    process_wake(n->process);
    mem_free(n);
}

static void net_report(struct master_process *proc, unsigned peer, bool up)
{
    struct peer_state *n = mem_new(struct peer_state);
    *n = (struct peer_state){proc, peer, up};
    sim_after(proc->m->sim, proc, 1, peer_state_arrives, n);
}

static void frame_arrives(void *arg)
{
    struct frame *f = arg;
    struct sim *s = f->sim;
    struct peer_link *link = &s->links[f->from][f->to];
    if (link->epoch == f->epoch) link->queued -= f->n;
    struct master_process *to = s->masters[f->to].process;
    if (to && to == f->process && link->epoch == f->epoch && !link->cut) {
        s->counts.frames++;
        sim_mix(s, "frame", f->bytes, f->n);
        quorum_deliver(to->core.quorum, f->from + 1, f->bytes, f->n);
        process_wake(to);
    }
    mem_free(f);
}

static void net_sent(void *arg)
{
    struct sent *sent = arg;
    sent->done(sent->arg, sent->status);
    process_wake(sent->process);
    mem_free(sent);
}

static void net_put(struct sim *s, unsigned from, unsigned to, const void *bytes, size_t n)
{
    struct peer_link *link = &s->links[from][to];
    const struct profile *p = &s->profile;
    const uint64_t now_us = s->now_us + s->synced_us;
    uint64_t at = now_us + (s->faults_over ? random_between(s, 50, 300)
                                           : random_between(s, p->delay_min, p->delay_max));
    if (at < link->stalled_until) at = link->stalled_until;
    bool reorder = p->reorder && !s->faults_over;
    if (!reorder && at < link->last_at) at = link->last_at;
    if (at > link->last_at) link->last_at = at;
    link->queued += n;
    struct frame *f = mem_alloc(sizeof *f + n);
    *f = (struct frame){s, from, to, link->epoch, s->masters[to].process, n};
    memcpy(f->bytes, bytes, n);
    sim_after(s, s->masters[to].process, at - now_us, frame_arrives, f);
}

static void net_send(struct quorum_net *net, uint64_t to_id, const void *bytes, size_t n,
                     void (*done)(void *arg, int status), void *arg)
{
    struct master_process *proc = container_of(net, struct master_process, net);
    struct sim *s = proc->m->sim;
    unsigned from = proc->m->position, to = (unsigned)to_id - 1;
    struct peer_link *link = &s->links[from][to];
    const struct profile *p = &s->profile;
    bool gone = !link->up || proc->m->medium->frozen;
    bool lost = gone || link->cut || (!s->faults_over && random_chance(s, p->loss));
    if (!lost) net_put(s, from, to, bytes, n);
    if (!lost && !s->faults_over && random_chance(s, p->repeat)) net_put(s, from, to, bytes, n);
    if (!done) return;
    struct sent *sent = mem_new(struct sent);
    *sent = (struct sent){proc, done, arg, gone ? E_CLOSED : 0};
    uint64_t wait = link->stalled_until > s->now_us ? link->stalled_until - s->now_us : 0;
    sim_after(s, proc, wait + random_between(s, 1, 200), net_sent, sent);
}

static size_t net_queued(struct quorum_net *net, uint64_t to_id)
{
    struct master_process *proc = container_of(net, struct master_process, net);
    return proc->m->sim->links[proc->m->position][to_id - 1].queued;
}

void net_init(struct master_process *proc)
{
    proc->net = (struct quorum_net){.send = net_send, .queued = net_queued};
}

static void net_retry(struct sim *s, unsigned from, unsigned to, uint64_t us)
{
    struct link_event *e = mem_new(struct link_event);
    *e = (struct link_event){s, from, to, s->links[from][to].epoch};
    sim_after(s, NULL, us, net_try_connect, e);
}

/* One side checks the hello of the other; this may stop its process. */
static int net_greet(struct master_process *from, struct master_process *to, bool answer)
{
    struct sim *s = from->m->sim;
    struct error err = {0};
    struct buf buf_auto bytes = BUF_INIT;
    quorum_hello_write(from->core.quorum, to->m->position + 1, &bytes);
    s->running = to;
    int rc = quorum_hello_check(to->core.quorum, from->m->position + 1,
                                (struct str){bytes.data, bytes.len}, answer, &err);
    process_wake(to);
    if (rc) sim_log(s, "    [%s] refuses a connection: %s", to->m->name, err.text);
    bool early = s->changes_members && to->m->joining; /* it does not know the others yet */
    if (rc && !from->m->tainted && !disk_may_fail(to->m) && !early)
        sim_fail(s, "%s refuses %s: %s", to->m->name, from->m->name, err.text);
    /* A master that was removed learns it from the answer. */
    if (rc == E_GONE && !answer) net_greet(to, from, true);
    return rc;
}

static void net_try_connect(void *arg)
{
    struct link_event *e = arg;
    struct sim *s = e->sim;
    struct peer_link *link = &s->links[e->from][e->to];
    struct master_process *from = s->masters[e->from].process, *to = s->masters[e->to].process;
    bool stale = link->epoch != e->epoch || link->up || !from || s->masters[e->to].absent;
    if (!stale && to && !link->cut && !s->links[e->to][e->from].cut &&
        from->paused_until <= s->now_us && to->paused_until <= s->now_us &&
        !net_greet(from, to, false) && !net_greet(to, from, true)) {
        link->up = true;
        link->epoch++;
        link->queued = 0;
        link->last_at = s->now_us;
        link->stalled_until = 0;
        net_report(from, e->to, true);
    } else if (!stale) {
        net_retry(s, e->from, e->to, random_between(s, 50 * MS, 500 * MS));
    }
    mem_free(e);
}

void net_break(struct sim *s, unsigned from, unsigned to)
{
    struct peer_link *link = &s->links[from][to];
    bool was_up = link->up;
    link->up = false;
    link->epoch++;
    link->queued = 0;
    struct master_process *proc = s->masters[from].process;
    if (!proc) return;
    if (was_up) net_report(proc, to, false);
    net_retry(s, from, to, random_between(s, 20 * MS, 200 * MS));
}

static void net_notice_loss(void *arg)
{
    struct link_event *e = arg;
    struct peer_link *link = &e->sim->links[e->from][e->to];
    if (link->epoch == e->epoch && link->up && (link->cut || !e->sim->masters[e->to].process))
        net_break(e->sim, e->from, e->to);
    mem_free(e);
}

/* The loss is noticed soon (a reset), or after seconds (silence). */
static void net_notice_loss_later(struct sim *s, unsigned from, unsigned to, bool soon)
{
    struct link_event *e = mem_new(struct link_event);
    *e = (struct link_event){s, from, to, s->links[from][to].epoch};
    sim_after(s, NULL, soon ? random_between(s, 100, 5000) : random_between(s, 2 * US, 8 * US),
              net_notice_loss, e);
}

/* The receiver reads nothing for a while, so frames and the callbacks of their sender wait. */
void net_stall(struct sim *s, unsigned from, unsigned to, uint64_t us)
{
    s->links[from][to].stalled_until = s->now_us + us;
}

void net_cut(struct sim *s, unsigned from, unsigned to, bool cut)
{
    s->links[from][to].cut = cut;
    if (cut) net_notice_loss_later(s, from, to, false);
}

void net_process_started(struct sim_master *m)
{
    struct sim *s = m->sim;
    for (unsigned i = 0; i < s->master_count; i++) {
        if (i == m->position) continue;
        /* The restarted master has no state of old connections. A process that stopped itself
         * because of a hello left no retry behind. */
        if (s->links[i][m->position].up || m->joining) net_break(s, i, m->position);
        s->links[m->position][i].up = false;
        s->links[m->position][i].epoch++;
        net_retry(s, m->position, i, random_between(s, 1 * MS, 100 * MS));
    }
}

void net_process_ended(struct sim_master *m)
{
    struct sim *s = m->sim;
    bool silent = random_chance(s, 200);
    for (unsigned i = 0; i < s->master_count; i++) {
        if (i == m->position) continue;
        s->links[m->position][i].up = false;
        s->links[m->position][i].epoch++;
        s->links[m->position][i].queued = 0;
        if (s->links[i][m->position].up) net_notice_loss_later(s, i, m->position, !silent);
    }
}
