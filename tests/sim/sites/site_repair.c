/* After the faults have stopped, all masters must converge on one branch. The operator helps only in the documented
 * ways: by yielding, by promoting if no site can lead, and by registering again a master that is not listed. */
#include "sites/site_sim.h"

enum { STEP_US = 250 * MS, PATIENCE_US = 12 * US, CONVERGES_WITHIN_US = 90 * US };

struct repair {
    struct sim *sim;
    struct branch *winner;
    uint64_t led_us; /* When the winner last had a leader, or was chosen. */
    size_t acknowledged_before;
};

/* The operator keeps the newest branch that has a leader, or else the newest one. The winner then changes only to a
 * branch that has replaced it, or if no master is left on it. */
static void repair_choose_winner(struct repair *r)
{
    struct sim *s = r->sim;
    const struct master_process *leader = process_find_leader(s, NULL);
    struct branch *newest = NULL, *successor = NULL;
    if (!r->winner && leader) r->winner = leader->site->branch;
    for (unsigned i = 0; i < s->master_count; i++) {
        struct branch *b = s->masters[i].absent ? NULL : s->sites->machines[i].heard;
        if (!b) continue;
        if (!newest || b->number > newest->number) newest = b;
        if (branch_descends(b, r->winner) && (!successor || b->number > successor->number))
            successor = b;
    }
    struct branch *winner = successor ? successor : newest;
    if (winner == r->winner) return;
    sim_log(s, "--- the operator keeps branch %u", winner->number);
    r->winner = winner;
    r->led_us = s->now_us;
}

static void repair_yield(const struct repair *r, struct master_process *proc)
{
    const struct site_view *rival = proc->core.sites->rival;
    if (rival && !branch_descends(r->winner, machine_of(proc->m)->heard) &&
        branch_descends(r->winner, branch_of_view(r->sim, rival)))
        site_operator_ask(proc, SITE_YIELD, "");
}

/* A master can be missing from the list because its registration was lost. It can also fail to list the leader. */
static void repair_unlisted(struct master_process *leader, struct master_process *proc)
{
    struct sim *s = proc->m->sim;
    struct machine *machine = machine_of(proc->m);
    const struct site_view *own = sites_view(proc->core.sites);
    bool is_listed = site_view_find_master(sites_view(leader->core.sites), machine->api) &&
                     (proc->site->branch == leader->site->branch ||
                      site_view_find_master(own, machine_of(leader->m)->api));
    if (is_listed || !machine->unlisted_since_us) machine->unlisted_since_us = s->now_us;
    if (s->now_us - machine->unlisted_since_us < PATIENCE_US) return;
    s->sites->discarded_changes |= proc->site->branch != leader->site->branch;
    machine_retire(proc->m, "it is not in the list of sites");
    machine->waits_to_follow = true;
}

static void repair_step(struct repair *r)
{
    struct sim *s = r->sim;
    repair_choose_winner(r);
    struct master_process *leader = process_find_leader(s, r->winner), *any = process_pick(s);
    if (leader) r->led_us = s->now_us;
    for (unsigned i = 0; i < s->master_count; i++) {
        if (s->masters[i].process) repair_yield(r, s->masters[i].process);
        if (s->masters[i].process && leader) repair_unlisted(leader, s->masters[i].process);
    }
    if (profile_promotes(s) && s->now_us - r->led_us > PATIENCE_US && any && any->core.follows &&
        any->site->branch == r->winner)
        site_operator_ask(any, SITE_PROMOTE, "");
}

/* Returns what has not converged yet, or NULL. */
static const char *repair_find_difference(struct repair *r)
{
    struct sim *s = r->sim;
    const struct site_sim *x = s->sites;
    struct master_process *leader = process_find_leader(s, r->winner);
    size_t count = COUNT_IN(struct acknowledged, x->acknowledged);
    if (!leader) return "no site leads";
    s->clients_active =
        count == r->acknowledged_before ||
        ARRAY_OF(struct acknowledged, x->acknowledged)[count - 1].branch != r->winner;
    if (s->clients_active) return "no write succeeds";
    for (unsigned i = 0; i < s->master_count; i++) {
        const struct master_process *proc = s->masters[i].process;
        if (x->machines[i].waits_to_follow) return "a follower cannot be registered";
        if (s->masters[i].absent) continue;
        if (!proc || proc->site->branch != r->winner || proc->core.sites->is_leaving)
            return "a master is not on the leading branch";
        if (proc->core.world->revision != leader->core.world->revision)
            return "a master has not caught up";
        if (atomic_load(&proc->core.gate.gate.not_serving) && !machine_has_wrong_key(proc->m))
            return "a master does not serve";
    }
    return NULL;
}

static void repair_describe(struct sim_master *m)
{
    struct master_process *proc = m->process;
    buf_auto struct buf problems = BUF_INIT;
    if (!proc) return;
    const struct sites *sites = proc->core.sites;
    health_problems_put(&proc->core.health_problems, &problems);
    sim_log(m->sim, "%s: %s in branch %u at r%" PRIu64 ", source '%s', %s rival, %u peers; %.*s",
            m->name, proc->core.follows ? "follows" : quorum_status(proc->core.quorum).role,
            proc->site->branch->number, proc->core.world->revision, sites->copy.source,
            sites->rival ? "a" : "no", sites->peer_count, STR_ARGS(buf_str(&problems)));
}

struct branch *site_repair(struct sim *s)
{
    struct repair r = {
        .sim = s, .acknowledged_before = COUNT_IN(struct acknowledged, s->sites->acknowledged)};
    const char *difference = NULL;
    sim_log(s, "--- the faults stop");
    s->faults_over = true;
    memset(s->sites->cut_until, 0, sizeof s->sites->cut_until);
    disk_heal(s);
    for (unsigned i = 0; i < s->master_count; i++) {
        fault_set_clock(&s->masters[i], 0);
        master_start_later(&s->masters[i], 1);
    }
    sim_run(s, 2 * US);
    r.led_us = s->now_us;
    for (uint64_t waited = 0; waited < CONVERGES_WITHIN_US; waited += STEP_US) {
        sim_run(s, STEP_US);
        repair_step(&r);
        difference = repair_find_difference(&r);
        if (!difference) return r.winner;
    }
    for (unsigned i = 0; i < s->master_count; i++) repair_describe(&s->masters[i]);
    sim_fail(s, "not converged: %s", difference);
}
