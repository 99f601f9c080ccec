#include "setup/upgrade/upgrade_internal.h"

#include "base/clock.h"
#include "base/mem.h"
#include "base/progress_line.h"
#include "client/polling.h"
#include "terminal/print.h"

#include <stdio.h>

/* One process that a step restarts. */
struct restart {
    struct upgrade_member *member;
    bool must_be_ready;
    bool was_asked, was_announced, is_gone;
    char before[sizeof((struct upgrade_member *)0)->instance]; /* The instance that must end. */
};

/* The instance of a process when it was first seen with the target, or "". */
typedef char seen_instance[sizeof((struct upgrade_member *)0)->instance];

struct step {
    struct upgrade *u;
    struct restart *restarts;
    size_t count;
    seen_instance *seen; /* There is one for each master, and then one for each restart. */
    bool awaits_operator;
};

const struct upgrade_member *upgrade_find_spared(const struct upgrade *u)
{
    const struct upgrade_member *next =
        upgrade_next_master(u->masters, u->cluster.master_count, &u->plan.target);
    return u->plan.is_rollback && next && !next->is_ready ? next : NULL;
}

/* systemd starts a crashed process again within a second, so its health alone would not show the crash. */
static int check_no_crash(const struct upgrade *u, const struct upgrade_member *m,
                          seen_instance seen, struct error *err)
{
    if (!upgrade_member_runs(m, &u->plan.target)) return 0;
    if (!*seen) memcpy(seen, m->instance, sizeof m->instance);
    if (strcmp(seen, m->instance) == 0) return 0;
    return error_set(err, E_IO, "%s has restarted by itself, so version %s has probably crashed",
                     m->process->label, u->plan.target.name);
}

static void announce_manual_restart(struct step *s, struct restart *r)
{
    const struct cluster_process *p = r->member->process;
    if (r->was_announced) return;
    r->was_announced = true;
    print_line(stdout,
               "      %s cannot be asked to restart. Install version %s on its machine, and run "
               "there: systemctl restart logship-%s",
               p->label, s->u->plan.target.name, p->role == PROCESS_NODE ? "node" : "master");
    fflush(stdout);
}

/* Returns 0 once the process runs the target, E_BUSY while that may still happen, and any other error if it cannot. */
static int restart_advance(struct step *s, struct restart *r, bool may_ask, struct error *err)
{
    struct upgrade_member *m = r->member;
    const struct program_version *target = &s->u->plan.target;
    if (r->is_gone) return 0;
    if (!m->answers) return upgrade_member_check(m, target, err);
    if (upgrade_member_runs(m, target))
        return m->is_ready || !r->must_be_ready
                   ? 0
                   : error_set(err, E_BUSY, "%s is not ready", m->process->label);
    /* The version of a legacy agent is read from its Node, which it updates only once it has connected. */
    bool may_be_outdated = m->is_legacy && m->process->role == PROCESS_NODE;
    if (r->was_asked && strcmp(r->before, m->instance) != 0)
        return error_set(err, may_be_outdated ? E_BUSY : E_CONFLICT,
                         "%s has restarted with version %s. Check which program its service starts",
                         m->process->label, m->running.name);
    if (!may_ask) return E_BUSY;
    if (m->is_legacy) {
        s->awaits_operator = true;
        announce_manual_restart(s, r);
        return error_set(err, E_BUSY, "%s has not been restarted", m->process->label);
    }
    memcpy(r->before, m->instance, sizeof r->before);
    /* A second request could reach the next process, and its refusal would say nothing about this restart. */
    int rc = r->was_asked ? 0 : upgrade_ask_restart(s->u, m, false, err);
    r->was_asked = !rc;
    return rc ? rc : error_set(err, E_BUSY, "%s has not stopped", m->process->label);
}

/* Combines two results, of which a lasting error outweighs E_BUSY, and the first outweighs the second. */
static int worse_of(int rc, struct error *err, int other, const struct error *why)
{
    if (!other || (rc && (rc != E_BUSY || other == E_BUSY))) return rc;
    *err = *why;
    return other;
}

/* A process is asked to restart only while all other masters are ready. Returns 0 if the step is complete for now. */
static int step_look(struct step *s, struct error *err)
{
    struct upgrade *u = s->u;
    const size_t masters = u->cluster.master_count;
    const struct upgrade_member *own = s->count ? s->restarts[0].member : upgrade_find_spared(u);
    struct error why = {0};
    int rc = upgrade_read_masters(u, own, err);
    bool may_ask = !rc;
    s->awaits_operator = false;
    for (size_t i = 0; i < masters; i++)
        rc = worse_of(rc, err, check_no_crash(u, &u->masters[i], s->seen[i], &why), &why);
    for (size_t i = 0; i < s->count && (!rc || rc == E_BUSY); i++) {
        struct restart *r = &s->restarts[i];
        if (r->member->process->role == PROCESS_NODE && !r->is_gone) {
            upgrade_read_node(u, r->member);
            r->is_gone = r->member->problem.code == E_GONE;
            rc = worse_of(rc, err, check_no_crash(u, r->member, s->seen[masters + i], &why), &why);
        }
        rc = worse_of(rc, err, restart_advance(s, r, may_ask, &why), &why);
    }
    if (rc) return rc;
    return upgrade_check_problems(cluster_processes_status(&u->cluster), mp_read_buf(&u->baseline),
                                  mp_read_buf(&u->down_nodes), err);
}

/* The time limit does not run while the step waits for the operator. */
static int step_run(struct step *s, uint64_t pause_ms, struct error *err)
{
    const size_t masters = s->u->cluster.master_count;
    mem_auto seen_instance *seen = mem_zalloc((masters + s->count) * sizeof *seen);
    uint64_t began_ms = clock_now_ms(), healthy_ms = 0;
    s->seen = seen;
    for (size_t i = 0; i < masters; i++)
        if (upgrade_member_runs(&s->u->masters[i], &s->u->plan.target))
            memcpy(seen[i], s->u->masters[i].instance, sizeof seen[i]);
    PROGRESS_LINE(progress, "Waiting until the cluster is healthy");
    for (struct polling p = polling_start(POLLING_FOREVER, UPGRADE_POLL_MS); polling_next(&p);) {
        int rc = step_look(s, err);
        uint64_t now_ms = clock_now_ms();
        if (rc && rc != E_BUSY) return rc;
        healthy_ms = rc ? 0 : healthy_ms ? healthy_ms : now_ms;
        if (!rc && now_ms - healthy_ms >= pause_ms) break;
        if (s->awaits_operator) began_ms = now_ms;
        if (rc && now_ms - began_ms >= s->u->o->timeout_ms)
            return error_wrap(err, E_TIMEOUT, "the cluster is not healthy after %llu s",
                              (unsigned long long)s->u->o->timeout_ms / 1000);
    }
    return 0;
}

int upgrade_await_health(struct upgrade *u, uint64_t pause_ms, struct error *err)
{
    return step_run(&(struct step){.u = u}, pause_ms, err);
}

int upgrade_restart_master(struct upgrade *u, struct upgrade_member *m, struct error *err)
{
    struct restart one = {.member = m, .must_be_ready = true};
    return step_run(&(struct step){.u = u, .restarts = &one, .count = 1}, u->o->pause_ms, err);
}

int upgrade_restart_nodes(struct upgrade *u, struct upgrade_node *nodes, size_t count,
                          struct error *err)
{
    mem_auto struct restart *restarts = mem_zalloc(count * sizeof *restarts);
    for (size_t i = 0; i < count; i++)
        restarts[i] =
            (struct restart){.member = &nodes[i].member, .must_be_ready = nodes[i].was_ready};
    return step_run(&(struct step){.u = u, .restarts = restarts, .count = count}, u->o->pause_ms,
                    err);
}
