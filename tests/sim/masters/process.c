/* A running master process: its clocks, the turns of its core and edge threads, ticks, bulk jobs
 * and pauses. */
#include "sim.h"

uint64_t process_now_us(struct master_process *proc)
{
    const struct sim *s = proc->m->sim;
    uint64_t age = s->now_us + (s->running == proc ? s->synced_us : 0) - proc->born_us;
    uint64_t drift = age / 1000000 * (uint64_t)(proc->m->clock_ppm + 1000000) +
                     age % 1000000 * (uint64_t)(proc->m->clock_ppm + 1000000) / 1000000;
    return proc->clock_base_us + proc->clock_jump_us + drift;
}

static uint64_t process_monotonic(struct host *h)
{
    return process_now_us(container_of(h, struct master_process, host)) / MS;
}

static int64_t process_wall(struct host *h)
{
    struct master_process *proc = container_of(h, struct master_process, host);
    return SIM_WALL_MS + (int64_t)(proc->m->sim->now_us / MS) + proc->m->wall_offset_ms;
}

static void process_random(struct host *h, void *bytes, size_t n)
{
    struct master_process *proc = container_of(h, struct master_process, host);
    for (size_t i = 0; i < n; i++)
        ((unsigned char *)bytes)[i] = (unsigned char)(sim_random(proc->m->sim) >> 32);
}

static void process_alarm(void *arg)
{
    struct master_process *proc = arg;
    proc->alarm_set = false;
    process_wake(proc);
}

/* The steps of a turn run at one instant, and the process pays for them afterwards. No watchdog covers that time. */
static void process_spend_turn(struct master_process *proc)
{
    if (!proc->turn_us) return;
    if (proc->turn_us > proc->longest_turn_us) proc->longest_turn_us = proc->turn_us;
    proc->paused_until = proc->m->sim->now_us + proc->turn_us;
    proc->turn_us = 0;
}

static void process_tick(void *arg);

/* An earlier plan leaves its event behind, which process_tick ignores. */
static void process_plan_tick(struct master_process *proc, uint64_t ms)
{
    const uint64_t us = ms * MS * 1000000 / (uint64_t)(1000000 + proc->m->clock_ppm);
    proc->tick_us = proc->m->sim->now_us + us;
    sim_after(proc->m->sim, proc, us, process_tick, proc);
}

/* The ticks follow a fixed beat, unless the master is quiet or has just been. */
static void process_follow_tick_time(struct master_process *proc)
{
    const uint64_t due_ms = core_tick_due_ms(&proc->core), now_ms = core_now_ms(&proc->core);
    if (due_ms == proc->tick_due_ms) return;
    proc->tick_due_ms = due_ms;
    process_plan_tick(proc, due_ms > now_ms ? due_ms - now_ms : 0);
}

/* One turn of the core thread: posted tasks first, then the core. */
static void process_turn(void *arg)
{
    struct master_process *proc = arg;
    proc->turn_scheduled = false;
    inbox_drain(&proc->inbox);
    if (core_turn(&proc->core)) process_wake(proc);
    process_spend_turn(proc);
    process_follow_tick_time(proc);
    uint64_t ms = core_wake_in_ms(&proc->core);
    if (!ms || proc->alarm_set) return;
    proc->alarm_set = true;
    sim_after(proc->m->sim, proc, ms * MS, process_alarm, proc);
}

void process_wake(struct master_process *proc)
{
    if (proc->turn_scheduled || proc->dead) return;
    proc->turn_scheduled = true;
    sim_after(proc->m->sim, proc, random_between(proc->m->sim, 1, 30), process_turn, proc);
}

static void process_posted(void *arg)
{
    core_note_input(&((struct master_process *)arg)->core);
    process_wake(arg);
}

static void process_edge_turn(void *arg)
{
    struct master_process *proc = arg;
    proc->edge_turn_scheduled = false;
    inbox_drain(&proc->home);
    api_server_turn(proc);
}

static void process_edge_posted(void *arg)
{
    struct master_process *proc = arg;
    if (proc->edge_turn_scheduled || proc->dead) return;
    proc->edge_turn_scheduled = true;
    sim_after(proc->m->sim, proc, random_between(proc->m->sim, 1, 60), process_edge_turn, proc);
}

static void process_tick(void *arg)
{
    struct master_process *proc = arg;
    struct sim *s = proc->m->sim;
    if (s->now_us < proc->tick_us) return;
    process_plan_tick(proc, s->heartbeat_ms);
    core_tick(&proc->core, core_jobs_are_due(&proc->core));
    if (!quorum_is_quiet(proc->core.quorum)) proc->tick_due_ms = core_tick_due_ms(&proc->core);
    process_wake(proc);
}

struct bulk_run {
    struct master_process *process;
    struct bulk_job *job;
};

static void bulk_done(void *arg)
{
    struct bulk_run *b = arg;
    core_note_input(&b->process->core);
    b->job->done(b->job, 0);
    process_wake(b->process);
    mem_free(b);
}

static void bulk_work(void *arg)
{
    struct bulk_run *b = arg;
    b->job->work(b->job);
    sim_after(b->process->m->sim, b->process, random_between(b->process->m->sim, 10, 2 * MS),
              bulk_done, b);
    b->process->m->sim->synced_us = 0; /* The core thread has not waited. */
}

static void process_bulk(struct bulk *bulk, struct bulk_job *job)
{
    struct bulk_run *b = mem_new(struct bulk_run);
    b->process = container_of(bulk, struct master_process, bulk);
    b->job = job;
    struct sim *s = b->process->m->sim;
    sim_after(s, b->process, s->faults_over ? 1 * MS : random_between(s, 100, 500 * MS), bulk_work,
              b);
}

struct master_process *process_new(struct sim_master *m)
{
    struct master_process *proc = mem_new(struct master_process);
    *proc = (struct master_process){
        .m = m,
        .incarnation = ++m->incarnations,
        .born_us = m->sim->now_us,
        .clock_base_us = random_between(m->sim, 1000, 1000000) * MS,
        .host = {process_monotonic, process_wall, process_random, process_cost},
        .bulk = {process_bulk}};
    inbox_init(&proc->inbox, process_posted, proc);
    inbox_init(&proc->home, process_edge_posted, proc);
    return proc;
}

void process_started(struct master_process *proc)
{
    struct sim *s = proc->m->sim;
    sim_after(s, proc, random_between(s, 1, (uint64_t)s->heartbeat_ms * MS), process_tick, proc);
}

void process_pause(struct master_process *proc, uint64_t us)
{
    uint64_t until = proc->m->sim->now_us + us;
    if (until <= proc->paused_until) return; /* a shorter pause must not end a longer one */
    sim_log(proc->m->sim, "%s is paused for %.3f s", proc->m->name, (double)us / US);
    proc->paused_until = until;
}

struct sim_master *sim_leader(struct sim *s)
{
    struct sim_master *best = NULL;
    uint64_t term = 0;
    for (unsigned i = 0; i < s->master_count; i++) {
        struct master_process *proc = s->masters[i].process;
        if (!proc || proc->dead) continue;
        struct quorum_status q = quorum_status(proc->core.quorum);
        if (!q.leads || q.term < term) continue;
        best = &s->masters[i];
        term = q.term;
    }
    return best;
}
