/* An operator who adds, removes and moves masters all the time, whatever other faults happen meanwhile: in
 * the profile `members`. It does what `logship master add` and its sisters do, and repeats each request
 * until it is answered. It has random numbers of its own. */
#include "disk/medium.h"

#include "raft/guards/guards.h"
#include "raft/state/quorum_state.h"

enum { PRESENT_MAX = 5 };

static struct {
    bool busy;
    struct quorum_change change;
    char address[32];
    unsigned addresses; /* given out so far */
    uint64_t random;
} task;

struct request {
    struct master_process *leader;
    struct quorum_change change;
    unsigned number; /* of its task: a paused master answers when the operator is at another one */
};

static uint64_t task_below(uint64_t n)
{
    uint64_t x = task.random += 0x9e3779b97f4a7c15;
    x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9;
    x = (x ^ (x >> 27)) * 0x94d049bb133111eb;
    return (x ^ (x >> 31)) % n;
}

static struct sim_master *member_pick(struct sim *s)
{
    unsigned from = (unsigned)task_below(s->master_count);
    for (unsigned n = 0; n < s->master_count; n++) {
        struct sim_master *m = &s->masters[(from + n) % s->master_count];
        if (!m->absent && !m->leaving) return m;
    }
    return NULL;
}

static void member_choose(struct sim *s)
{
    unsigned present = masters_present(s);
    uint64_t what = task_below(10);
    struct sim_master *m = member_pick(s);
    if (!m) return;
    bool add = present == 1 || (present < PRESENT_MAX && what < 5);
    task.change = (struct quorum_change){.kind = add        ? QUORUM_ADD
                                                 : what < 9 ? QUORUM_REMOVE
                                                            : QUORUM_MOVE,
                                         .member = add ? 0 : m->id,
                                         .address = task.address,
                                         .time_ms = (int64_t)(s->now_us / MS)};
    snprintf(task.address, sizeof task.address, "a%u:1", ++task.addresses);
    task.busy = true;
    if (task.change.kind == QUORUM_REMOVE) m->leaving = m->tainted = true;
    static const char *const kinds[] = {"added", "removed", "moved"};
    sim_log(s, "--- a master is to be %s: %s", kinds[task.change.kind],
            add ? task.address : m->name);
}

static void member_stop(void *arg)
{
    struct sim_master *m = arg;
    if (!m->leaving) return;
    master_crash(m, "it was removed");
    m->absent = true;
    m->excluded = m->leaving = false;
}

static void member_start(struct sim *s, uint64_t id)
{
    struct sim_master *m = &s->masters[member_slot_of(id) - 1];
    member_stop(m); /* a removed master may have been here before */
    if (!m->absent)
        sim_fail(s, "m%llu was added in the place of %s", (unsigned long long)id, m->name);
    disk_clear(m);
    raft_check_forget(s, m->position);
    m->id = id;
    snprintf(m->name, sizeof m->name, "m%llu", (unsigned long long)id);
    m->own_server = (struct quorum_server){1, mem_strdup(task.address)};
    m->absent = m->leaving = m->excluded = m->damaged = false;
    m->added = m->joining = m->tainted = true;
    m->image_us = m->image_index = 0;
    master_start_later(m, 1 * MS + task_below(s->faults_over ? 100 * MS : 2 * US));
}

static void member_done(struct sim *s, uint64_t id)
{
    task.busy = false;
    s->counts.members_changed++;
    if (task.change.kind == QUORUM_ADD) member_start(s, id);
    for (unsigned i = 0; i < s->master_count && task.change.kind == QUORUM_REMOVE; i++)
        if (s->masters[i].id == task.change.member && !s->masters[i].absent)
            sim_after(s, NULL, task_below(s->faults_over ? 100 * MS : 3 * US), member_stop,
                      &s->masters[i]);
}

/* Refused for good, such as the removal of the only voter. */
static void member_give_up(struct sim *s)
{
    task.busy = false;
    for (unsigned i = 0; i < s->master_count; i++) {
        struct sim_master *m = &s->masters[i];
        if (!m->leaving || m->absent || m->id != task.change.member) continue;
        m->leaving = false;
        m->tainted = m->joining || m->damaged;
    }
}

static void member_answered(void *arg, int status, uint64_t index)
{
    sim_log(arg, "    the change is %scommitted (entry %llu)", status ? "perhaps " : "",
            (unsigned long long)index);
}

static void member_request(void *arg)
{
    struct request *r = arg;
    struct sim *s = r->leader->m->sim;
    struct quorum *q = r->leader->core.quorum;
    struct error err = {0};
    uint64_t id = 0;
    int rc = quorum_change_members(q, &r->change, &id, member_answered, s, &err);
    process_wake(r->leader);
    bool awaited = task.busy && r->number == task.addresses;
    if (rc == E_EXISTS && awaited)
        member_done(s, id);
    else
        sim_log(s, "%s is asked to change the masters: %s", r->leader->m->name,
                rc ? err.text : "it will");
    if (rc == E_LOCKED) quorum_resign(q);
    if (rc == E_CONFLICT && awaited) member_give_up(s);
    mem_free(r);
}

static void member_check_joined(struct sim_master *m)
{
    if (!m->joining || !m->process || m->leaving || !quorum_can_vote(m->process->core.quorum))
        return;
    m->joining = false;
    m->tainted = m->damaged;
    sim_log(m->sim, "%s has caught up", m->name);
}

static void member_check(void *arg)
{
    struct sim *s = arg;
    sim_after(s, NULL, 20 * MS + task_below(s->faults_over ? 200 * MS : 800 * MS), member_check, s);
    for (unsigned i = 0; i < s->master_count; i++) member_check_joined(&s->masters[i]);
    if (!task.busy && !s->faults_over) member_choose(s);
    struct sim_master *leader = sim_leader(s);
    if (!task.busy || !leader) return;
    struct request *r = mem_new(struct request);
    *r = (struct request){leader->process, task.change, task.addresses};
    sim_after(s, leader->process, 0, member_request, r);
}

void member_operator_start(struct sim *s)
{
    task.random = s->seed;
    if (s->changes_members) member_check(s);
}

const char *member_operator_busy(struct sim *s)
{
    const struct sim_master *leader = sim_leader(s);
    if (!s->changes_members) return NULL;
    if (task.busy) return "a change of the masters is not complete";
    for (unsigned i = 0; i < s->master_count; i++) {
        if (s->masters[i].absent) continue;
        if (s->masters[i].leaving) return "a removed master still runs";
        if (s->masters[i].joining) return "a new master has not caught up yet";
    }
    if (!leader || libraft_voters(leader->process->core.quorum->raft) != masters_present(s))
        return "a new master does not vote yet";
    return NULL;
}

bool member_operator_explains_exit(struct sim *s, const char *why)
{
    return s->running && s->running->m->leaving && strstr(why, "was removed from the cluster");
}
