/* The cost of a master's steps, and its watchdog thread. Real counted work varies with the seeds of hash tables, so
 * both use invented figures. They draw no random numbers, which leaves the other decisions of a seed unchanged. */
#include "sim.h"

static uint64_t process_hash(const struct master_process *proc, uint64_t number)
{
    uint64_t z = sim_seed_hash(proc->m->sim, proc->m->name) + (proc->incarnation << 48) + number;
    z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9ull;
    return (z ^ (z >> 27)) * 0x94d049bb133111ebull >> 32;
}

/* A quarter of the processes end their turns after every step, and another quarter after a few steps. */
static uint64_t step_cost(const struct master_process *proc)
{
    switch (process_hash(proc, 0) % 4) {
    case 0:
        return SYSTEM_TURN_COST;
    case 1:
        return process_hash(proc, proc->steps) % (SYSTEM_TURN_COST / 4);
    default:
        return SYSTEM_TURN_COST / 5000;
    }
}

uint64_t process_cost(struct host *h)
{
    struct master_process *proc = container_of(h, struct master_process, host);
    const struct sim *s = proc->m->sim;
    proc->steps++;
    proc->turn_us += s->step_us;
    if (s->guards_off & GUARD_SLOW_WORK) return 0;
    return proc->cost += s->step_us ? s->step_us * WORK_PER_US : step_cost(proc);
}

struct sent_notice {
    struct master_process *to;
    struct buf frame;
};

static void notice_arrives(void *arg)
{
    struct sent_notice *sent = arg;
    struct sim *s = sent->to->m->sim;
    struct stall_notice notice;
    if (!stall_notice_read(buf_str(&sent->frame), &notice))
        sim_fail(s, "a stall notice is unreadable");
    sim_mix(s, "stall notice", sent->frame.data, sent->frame.len);
    quorum_note_stall(sent->to->core.quorum, &notice);
    buf_free(&sent->frame);
    mem_free(sent);
}

/* Notices have their own connections, so only a partition stops them. */
static void notice_send(const struct sim_master *from, const struct stall_notice *notice)
{
    struct sim *s = from->sim;
    for (unsigned i = 0; i < s->master_count; i++) {
        if (!s->masters[i].process || s->links[from->position][i].cut ||
            s->links[i][from->position].cut)
            continue;
        struct sent_notice *sent = mem_new(struct sent_notice);
        sent->to = s->masters[i].process;
        stall_notice_write(notice, &sent->frame);
        sim_after(s, sent->to, s->profile.delay_min, notice_arrives, sent);
    }
}

struct sim_stall {
    struct master_process *process;
    struct stall_watch watch;
    uint64_t began_us, until_us, busy_us;
};

static void stall_look(void *arg)
{
    struct sim_stall *stall = arg;
    struct master_process *proc = stall->process;
    struct sim *s = proc->m->sim;
    if (proc->dead || s->now_us >= stall->until_us || s->now_us >= proc->paused_until) {
        mem_free(stall);
        return;
    }
    struct stall_notice notice;
    uint64_t turn_us = s->now_us - stall->began_us;
    uint64_t work = turn_us < stall->busy_us ? turn_us : stall->busy_us;
    if (quorum_watch_stall(proc->core.quorum, &stall->watch, process_now_us(proc) / MS,
                           turn_us / MS, work, &notice)) {
        snprintf(notice.culprit, sizeof notice.culprit, "simulated (job)");
        notice_send(proc->m, &notice);
    }
    sim_after(s, NULL, (uint64_t)s->heartbeat_ms * MS / 4, stall_look, stall);
}

void process_stall(struct master_process *proc, uint64_t us, uint64_t busy_us)
{
    struct sim *s = proc->m->sim;
    process_pause(proc, us);
    if (s->guards_off & GUARD_SLOW_WORK) return;
    sim_log(s, "%s makes progress for %.3f s of that time", proc->m->name, (double)busy_us / US);
    struct sim_stall *stall = mem_new(struct sim_stall);
    *stall = (struct sim_stall){
        .process = proc, .began_us = s->now_us, .until_us = s->now_us + us, .busy_us = busy_us};
    stall_look(stall);
}
