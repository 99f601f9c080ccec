#include "faults/scenario.h"

#include "disk/medium.h"

#include "raft/state/quorum_state.h"

#include <assert.h>

enum { ROLES = 6, PATIENCE = 10 /* in election timeouts */ };

struct scenario_run {
    struct sim *sim;
    const struct scenario_step *steps;
    unsigned at;       /* the step whose condition must be met next */
    bool acts_pending; /* the actions of the step are scheduled */
    uint64_t round, since_us, noted, noted_term;
    int bound[ROLES]; /* position of the master in each role, or -1 */
    bool stuck[MASTERS_MAX];
};

static struct sim_master *scenario_master(struct scenario_run *p, char role)
{
    int position = role ? p->bound[role - 'A'] : -1;
    return position < 0 ? NULL : &p->sim->masters[position];
}

static bool scenario_has_role(const struct scenario_run *p, unsigned position)
{
    for (unsigned i = 0; i < ROLES; i++)
        if (p->bound[i] == (int)position) return true;
    return false;
}

static struct quorum *scenario_quorum(const struct sim_master *m)
{
    return m && m->process ? m->process->core.quorum : NULL;
}

static bool scenario_holds(struct scenario_run *p, const struct scenario_step *b,
                           struct sim_master *m)
{
    struct quorum *q = scenario_quorum(m);
    if (b->condition == WHEN_NOW) return true;
    if (!q) return false;
    const struct sim_master *other = scenario_master(p, b->other);
    switch (b->condition) {
    case WHEN_NOW:
        break;
    case WHEN_LEADS:
        return libraft_state(q->raft) == RAFT_LEADER;
    case WHEN_READY:
        return is_ready(q);
    case WHEN_UNCOMMITTED:
        return libraft_stored_index(q->raft) > libraft_commit_index(q->raft) &&
               libraft_stored_index(q->raft) == libraft_last_index(q->raft);
    case WHEN_WRITES:
        return q->writes > 0;
    case WHEN_CAMPAIGNS:
        return libraft_requests_votes(q->raft);
    case WHEN_FOLLOWS:
        return other && libraft_leader(q->raft) == other->position + 1;
    case WHEN_COMMITS:
        return libraft_commit_index(q->raft) >= p->noted;
    case WHEN_HAS_KEYFRAME:
        return q->keyframe_index == p->noted;
    case WHEN_RECEIVES:
        return q->target != NULL;
    case WHEN_BACKFILLS:
        return q->ahead;
    case WHEN_INSTALLS:
        return q->installing;
    case WHEN_STORES:
        return libraft_stored_index(q->raft) >= p->noted &&
               libraft_term(q->raft, p->noted) == p->noted_term;
    }
    return true;
}

/* A role without a master is assigned to the first master that meets the condition. */
static bool scenario_condition_met(struct scenario_run *p, const struct scenario_step *b)
{
    struct sim *s = p->sim;
    assert(s);
    if (!b->role || scenario_master(p, b->role))
        return scenario_holds(p, b, scenario_master(p, b->role));
    for (unsigned i = 0; i < s->master_count; i++) {
        if (scenario_has_role(p, i) || !scenario_holds(p, b, &s->masters[i])) continue;
        p->bound[b->role - 'A'] = (int)i;
        return true;
    }
    return false;
}

static void scenario_cut(struct sim *s, unsigned a, unsigned b, bool cut)
{
    net_cut(s, a, b, cut);
    net_cut(s, b, a, cut);
}

static void scenario_isolate(struct sim *s, const struct sim_master *m, bool cut)
{
    for (unsigned i = 0; i < s->master_count; i++)
        if (i != m->position) scenario_cut(s, m->position, i, cut);
}

/* A disk stays stuck by short stalls that are renewed until the scenario resumes it. */
struct disk_stall {
    struct scenario_run *scenario_run;
    struct master_process *process;
};

static void scenario_keep_stalled(void *arg)
{
    struct disk_stall *k = arg;
    struct sim *s = k->scenario_run->sim;
    if (s->faults_over || !k->scenario_run->stuck[k->process->m->position]) {
        mem_free(k);
        return;
    }
    k->process->committer.stuck_until = s->now_us + 3 * MS;
    sim_after(s, k->process, 2 * MS, scenario_keep_stalled, k);
}

static void scenario_stall_disk(struct scenario_run *p, struct sim_master *m)
{
    if (!m->process || p->stuck[m->position]) return;
    p->stuck[m->position] = true;
    struct disk_stall *k = mem_new(struct disk_stall);
    *k = (struct disk_stall){p, m->process};
    scenario_keep_stalled(k);
}

static void scenario_assign(struct scenario_run *p, char role)
{
    struct sim *s = p->sim;
    unsigned from = (unsigned)random_below(s, s->master_count);
    for (unsigned n = 0; n < s->master_count; n++) {
        unsigned i = (from + n) % s->master_count;
        if (scenario_has_role(p, i)) continue;
        p->bound[role - 'A'] = (int)i;
        return;
    }
}

static void scenario_note_entry(struct scenario_run *p, struct sim_master *m)
{
    struct quorum *q = scenario_quorum(m);
    p->noted = q ? libraft_last_index(q->raft) : 0;
    p->noted_term = q ? libraft_term(q->raft, p->noted) : 0;
}

static void scenario_do(struct scenario_run *p, const struct scenario_act *a)
{
    static const enum fault kinds[] = {[DO_ISOLATE] = FAULT_ISOLATE,
                                       [DO_CUT] = FAULT_BRIDGE,
                                       [DO_CRASH_IN_WRITE] = FAULT_DISK_CRASH,
                                       [DO_CRASH_IN_NEXT_WRITE] = FAULT_DISK_CRASH,
                                       [DO_SCRATCH_LOG] = FAULT_DISK_ROTS,
                                       [DO_LOSE_SEGMENT] = FAULT_DISK_ROTS,
                                       [DO_SCRATCH_KEYFRAMES] = FAULT_DISK_ROTS,
                                       [DO_SCRATCH_NEWEST_KEYFRAME] = FAULT_DISK_ROTS,
                                       [DO_CRASH] = FAULT_CRASH,
                                       [DO_STALL_DISK] = FAULT_DISK_STUCK,
                                       [DO_SET_CLOCK] = FAULT_CLOCK,
                                       [DO_UNMOUNT] = FAULT_DISK_WIPED,
                                       [DO_TRANSFER] = FAULT_TRANSFER,
                                       [DO_TIMEOUT_NOW] = FAULT_TIMEOUT_NOW,
                                       [DO_DEMOTE] = FAULT_MEMBERS};
    struct sim *s = p->sim;
    struct sim_master *m = scenario_master(p, a->role), *other = scenario_master(p, a->other);
    if (a->action == DO_ASSIGN) scenario_assign(p, a->role);
    if (!m || (a->other && !other)) return;
    enum fault kind = a->action < sizeof kinds / sizeof *kinds ? kinds[a->action] : FAULT_NONE;
    if (kind != FAULT_NONE && !fault_begins(s, kind)) return;
    switch (a->action) {
    case DO_NOTHING:
    case DO_ASSIGN:
        break;
    case DO_NOTE_ENTRY:
        scenario_note_entry(p, m);
        break;
    case DO_ISOLATE:
        sim_log(s, "%s is cut off", m->name);
        scenario_isolate(s, m, true);
        break;
    case DO_REJOIN:
        sim_log(s, "%s is reconnected", m->name);
        scenario_isolate(s, m, false);
        break;
    case DO_CUT:
    case DO_RECONNECT:
        sim_log(s, "%s and %s %s", m->name, other->name,
                a->action == DO_CUT ? "are disconnected" : "are connected again");
        scenario_cut(s, m->position, other->position, a->action == DO_CUT);
        break;
    case DO_STALL_LINK:
        sim_log(s, "the link from %s to %s hangs", m->name, other->name);
        net_stall(s, m->position, other->position, 6ull * s->election_ms * MS);
        break;
    case DO_CRASH:
        master_crash(m, "killed");
        break;
    case DO_START:
        master_start(m);
        break;
    case DO_STALL_DISK:
        sim_log(s, "%s: its disk is stuck", m->name);
        scenario_stall_disk(p, m);
        break;
    case DO_RESUME_DISK:
        sim_log(s, "%s: its disk works again", m->name);
        p->stuck[m->position] = false;
        break;
    case DO_CRASH_IN_WRITE:
        if (m->process) medium_freeze(m->medium, random_below(s, 25));
        break;
    case DO_CRASH_IN_NEXT_WRITE:
        if (m->process) medium_freeze(m->medium, random_below(s, 4));
        break;
    case DO_SCRATCH_LOG:
        disk_scratch_log(s, m);
        break;
    case DO_LOSE_SEGMENT:
        if (disk_may_damage(s, m) && disk_lose_segment(s, m)) disk_mark_damaged(m);
        break;
    case DO_SCRATCH_KEYFRAMES:
    case DO_SCRATCH_NEWEST_KEYFRAME:
        disk_scratch_keyframes(s, m, a->action == DO_SCRATCH_NEWEST_KEYFRAME);
        break;
    case DO_SET_CLOCK:
        fault_set_clock(m, random_chance(s, 500) ? HOUR_MS : -HOUR_MS);
        break;
    case DO_CORRECT_CLOCK:
        fault_set_clock(m, 0);
        break;
    case DO_MAKE_OTHER_STATE:
        m->makes_other_state = m->process != NULL;
        break;
    case DO_UNMOUNT:
        disk_unmount(m);
        break;
    case DO_MOUNT:
        disk_mount(m);
        break;
    case DO_TRANSFER:
    case DO_TIMEOUT_NOW:
    case DO_DEMOTE:
        misuse_begin(m, other, kind);
        break;
    }
}

static void scenario_restart(struct scenario_run *p)
{
    struct sim *s = p->sim;
    for (unsigned i = 0; i < ROLES; i++) p->bound[i] = -1;
    for (unsigned i = 0; i < s->master_count; i++) {
        p->stuck[i] = false;
        scenario_isolate(s, &s->masters[i], false);
        fault_set_clock(&s->masters[i], 0);
        odd_master_correct(&s->masters[i]);
        disk_mount(&s->masters[i]);
        if (!s->masters[i].process) master_start(&s->masters[i]);
    }
    p->at = 0;
    p->acts_pending = false;
    p->round++;
    p->since_us = s->now_us;
    if (p->round > 1) sim_log(s, "--- the scenario starts again");
}

/* Actions that are due later, unless the scenario has started again by then. */
struct scheduled_acts {
    struct scenario_run *scenario_run;
    uint64_t round;
};

static void scenario_run_acts(void *arg)
{
    struct scheduled_acts *scheduled = arg;
    struct scenario_run *p = scheduled->scenario_run;
    bool now = scheduled->round == p->round && !p->sim->faults_over;
    mem_free(scheduled);
    if (!now) return;
    const struct scenario_step *b = &p->steps[p->at++];
    for (unsigned i = 0; i < sizeof b->acts / sizeof *b->acts; i++) scenario_do(p, &b->acts[i]);
    p->acts_pending = false;
    p->since_us = p->sim->now_us;
}

/* After the last step, the scenario waits for the consequences and starts again. */
static bool scenario_is_over(const struct scenario_run *p)
{
    const struct scenario_step *b = &p->steps[p->at];
    return b->condition == WHEN_NOW && b->acts[0].action == DO_NOTHING;
}

void scenario_observe(struct sim *s)
{
    struct scenario_run *p = s->scenario_run;
    if (!p || s->faults_over || p->acts_pending) return;
    uint64_t waited = s->now_us - p->since_us, election_us = (uint64_t)s->election_ms * MS;
    if (scenario_is_over(p) ? waited > 4 * election_us : waited > PATIENCE * election_us) {
        scenario_restart(p);
        return;
    }
    if (scenario_is_over(p) || !scenario_condition_met(p, &p->steps[p->at])) return;
    struct scheduled_acts *scheduled = mem_new(struct scheduled_acts);
    *scheduled = (struct scheduled_acts){p, p->round};
    p->acts_pending = true;
    uint64_t late_us = (uint64_t)p->steps[p->at].delay_ms * MS;
    if (late_us)
        sim_after(s, NULL, random_below(s, late_us), scenario_run_acts, scheduled);
    else
        scenario_run_acts(scheduled);
}

void scenario_start(struct sim *s)
{
    if (!s->scenario || s->scenario->play) return;
    struct scenario_run *p = mem_new(struct scenario_run);
    p->sim = s;
    p->steps = s->scenario->steps;
    s->scenario_run = p;
    scenario_restart(p);
}
