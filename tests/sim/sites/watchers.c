/* Watches. Each master's feed must deliver every change once and in order. A watcher moves from master to master, and
 * resumes from the last revision that it saw. It must get E_GONE if the new master's history lacks that revision. */
#include "sites/site_sim.h"

struct watcher {
    struct sim *sim;
    struct branch *branch; /* The branch in which it saw `at`. */
    uint64_t at;
};

struct resumption {
    struct history_query query;
    struct master_process *proc;
    struct watcher *watcher;
    struct watcher position;
    bool is_lost;
};

static void feed_begins(struct feed_listener *l, uint64_t revision)
{
    container_of(l, struct feed_check, listener)->at = revision;
}

static void feed_delivers(struct feed_listener *l, struct feed_batch *b)
{
    struct feed_check *w = container_of(l, struct feed_check, listener);
    for (size_t i = 0; i < b->count; i++) {
        branch_check_next(w->process, w->at, &b->changes[i]);
        w->at = b->changes[i].revision;
    }
    if (b->reset) w->at = b->last;
    feed_batch_unref(b);
}

void watchers_listen(struct master_process *proc)
{
    proc->watch = (struct feed_check){.listener = {.home = &proc->home, feed_delivers, feed_begins},
                                      .process = proc};
    proc->watch.listener.unwatched = proc->incarnation % 2;
    gate_listen(&proc->core.gate.gate, &proc->watch.listener);
}

static void resumption_check_not_lost(const struct resumption *r)
{
    if (r->is_lost)
        sim_fail(r->position.sim, "a watch from the lost revision %" PRIu64 " resumes at %s",
                 r->position.at, r->proc->m->name);
}

static int resumption_delivers(struct history_query *q, struct feed_batch *b)
{
    struct resumption *r = container_of(q, struct resumption, query);
    resumption_check_not_lost(r);
    for (size_t i = 0; i < b->count; i++) {
        branch_check_next(r->proc, r->position.at, &b->changes[i]);
        r->position.at = b->changes[i].revision;
        r->position.sim->counts.watched++;
    }
    feed_batch_unref(b);
    return 0;
}

/* After E_GONE, a client lists again, and watches from there. */
static void resumption_ends(struct history_query *q, int status)
{
    mem_auto struct resumption *r = container_of(q, struct resumption, query);
    struct sim *s = r->position.sim;
    if (!status) resumption_check_not_lost(r);
    if (status == E_GONE && !r->is_lost && store_bounds(r->proc->store).first_index == 1 &&
        !s->keep_past)
        sim_fail(s, "%s has revision %" PRIu64 ", but a watch cannot resume from it",
                 r->proc->m->name, q->from);
    s->sites->counts.gone += status == E_GONE && r->is_lost;
    if ((!status || status == E_GONE) && r->watcher->at == q->from)
        *r->watcher = (struct watcher){s, r->proc->site->branch, q->to};
}

/* The API refuses a watch from a revision that the master has not reached. */
static void watcher_move(void *arg)
{
    struct watcher *w = arg;
    struct sim *s = w->sim;
    struct master_process *proc = process_pick(s);
    if (!s->clients_active) return;
    sim_after(s, NULL, random_between(s, 200 * MS, 2 * US), watcher_move, w);
    if (!proc || atomic_load(&proc->core.gate.gate.not_serving) ||
        proc->core.world->revision <= w->at)
        return;
    struct resumption *r = mem_new(struct resumption);
    *r = (struct resumption){.query = {.home = &proc->home,
                                       .from = w->at,
                                       .to = proc->core.world->revision,
                                       .batch = resumption_delivers,
                                       .done = resumption_ends},
                             .proc = proc,
                             .watcher = w,
                             .position = *w,
                             .is_lost = !branch_shares(proc->site->branch, w->branch, w->at)};
    gate_history(&proc->core.gate.gate, &r->query);
}

void watchers_start(struct sim *s)
{
    for (unsigned i = 0; i < 2; i++)
        watcher_move(
            mem_copy(&(struct watcher){s, &s->sites->branches[0], 1}, sizeof(struct watcher)));
}
