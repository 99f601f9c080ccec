/* Orderly stops. Either all submitted writes are completed and the process ends, as in
 * src/master/process/master.c. Or the quorum is closed first, as tests and tools do; then every
 * request of libraft must be answered, unless the disk is full. Afterwards the disk is intact and
 * has all entries that the master had accepted. */
#include "disk/medium.h"

#include "raft/state/quorum_state.h"

enum { LEADER_WITHIN_US = 10 * US };

struct stop {
    struct sim_master *master;
    uint64_t away_us;
};

static void stop_closed(void *arg)
{
    *(bool *)arg = true;
}

/* True: all submitted jobs were written. */
static bool stop_quorum(struct master_process *proc)
{
    bool closed = false;
    process_record_end(proc);
    quorum_close(proc->core.quorum, stop_closed, &closed);
    bool all = sim_committer_drain(&proc->committer, true);
    if (all && !closed) sim_fail(proc->m->sim, "%s: its quorum does not close", proc->m->name);
    proc->core.quorum = NULL;
    return all;
}

/* The disk has all entries up to `last`. */
static void stop_check(struct sim_master *m, uint64_t last)
{
    const struct store_options options = {.dir = m->dir, .read_only = true, .no_fork = true};
    struct store *store;
    struct error err = {0};
    disk_check(m);
    if (m->tainted || m->damaged || m->copy_damaged) return;
    int rc = store_open(&store, &options, &err);
    if (rc) sim_fail(m->sim, "%s has stopped, and its disk cannot be read: %s", m->name, err.text);
    uint64_t has = store_bounds(store).last_index;
    store_close(store);
    if (lie_now(m->sim, LIE_STOP_LOSES)) has = 0;
    if (has < last)
        sim_fail(m->sim, "%s had %llu entries when it was to stop, its disk has %llu", m->name,
                 (unsigned long long)last, (unsigned long long)has);
}

/* Runs as an event of that master. */
static void stop_now(void *arg)
{
    struct stop *p = arg;
    struct sim_master *m = p->master;
    struct master_process *proc = m->process;
    struct sim *s = m->sim;
    uint64_t away_us = p->away_us, last = libraft_last_index(proc->core.quorum->raft);
    mem_free(p);
    bool patient = proc->committer.stuck_until <= s->now_us;
    sim_log(s, "%s is told to stop", m->name);
    proc->core.stopping = true;
    bool all = patient && (random_chance(s, 500) ? stop_quorum(proc)
                                                 : sim_committer_drain(&proc->committer, false));
    if (all) (void)store_remove_wal(proc->store, NULL);
    bool torn = s->crash_pending == m; /* a crash came in the middle */
    s->counts.stops++;
    process_end(m, false);
    m->medium->fail_calls = 0; /* injected for the master, not for the check that follows */
    if (all && !torn) stop_check(m, last);
    master_start_later(m, away_us);
}

void master_stop(struct sim_master *m, uint64_t away_us)
{
    if (!m->process) return;
    struct stop *p = mem_new(struct stop);
    *p = (struct stop){m, away_us};
    sim_after(m->sim, m->process, 0, stop_now, p);
}

static unsigned voters_without(const struct sim *s, unsigned but)
{
    unsigned n = 0;
    for (unsigned i = 0; i < s->master_count; i++)
        n += i != but && s->masters[i].process &&
             quorum_can_vote(s->masters[i].process->core.quorum);
    return n;
}

unsigned masters_present(const struct sim *s)
{
    unsigned n = 0;
    for (unsigned i = 0; i < s->master_count; i++) n += !s->masters[i].absent;
    return n;
}

/* Stops and restarts one master after the other, as an upgrade does. The others keep working. */
void stops_play(struct sim *s)
{
    sim_log(s, "--- the masters are stopped and started, one after the other");
    for (unsigned i = 0; i < s->master_count; i++) {
        struct sim_master *m = &s->masters[i];
        if (!m->process || voters_without(s, i) <= masters_present(s) / 2) continue;
        master_stop(m, 2 * LEADER_WITHIN_US);
        sim_run(s, LEADER_WITHIN_US);
        if (m->process) sim_fail(s, "%s does not stop", m->name);
        if (!sim_leader(s) || lie_now(s, LIE_STOP_HALTS))
            sim_fail(s, "%s was stopped, and there is no leader", m->name);
        sim_run(s, 2 * LEADER_WITHIN_US);
    }
}
