#include "setup/upgrade/upgrade_internal.h"

#include "actors/objects/world/upgrade_record.h"
#include "base/clock.h"
#include "base/files.h"
#include "base/intern.h"
#include "base/mem.h"
#include "base/progress_line.h"
#include "client/polling.h"
#include "node/host/own_process.h"
#include "setup/backup/backup_take.h"
#include "setup/preflight/preflight.h"
#include "terminal/confirm.h"
#include "terminal/print.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

enum { NODE_PATIENCE_MS = 60 * 1000, WARNINGS_SHOWN = 10, BATCH_NAMES_SHOWN = 5 };

void upgrade_say(const char *format, ...)
{
    buf_auto struct buf text = BUF_INIT;
    va_list args;
    va_start(args, format);
    buf_vprintf(&text, format, args);
    va_end(args);
    print_line(stdout, "%s", text.data);
    fflush(stdout);
}

void upgrade_warn(struct str lines)
{
    size_t count = 0;
    for (struct str line; lines.n && str_split(&lines, '\n', &line);)
        if (++count <= WARNINGS_SHOWN) print_line(stderr, "Warning: %.*s", STR_ARGS(line));
    if (count > WARNINGS_SHOWN) print_line(stderr, "Warning: and %zu more", count - WARNINGS_SHOWN);
}

static const char *plural(size_t count)
{
    return count == 1 ? "" : "s";
}

static size_t count_pending_masters(const struct upgrade *u)
{
    size_t count = 0;
    for (size_t i = 0; i < u->cluster.master_count; i++)
        count += !upgrade_member_runs(&u->masters[i], &u->plan.target);
    return count;
}

/* If the masters have restarted by themselves, the checks and the backup are still due. */
static bool has_work(const struct upgrade *u)
{
    return count_pending_masters(u) || u->node_count || u->plan.is_new;
}

/* --- the checks --- */

/* An interrupted run may have left a process restarting, so only then is it worth waiting. */
static struct polling patience(const struct upgrade *u, uint64_t most_ms)
{
    uint64_t ms = u->o->timeout_ms < most_ms ? u->o->timeout_ms : most_ms;
    return polling_start(u->stored.exists ? ms : 0, UPGRADE_POLL_MS);
}

uint64_t upgrade_supported_format(const struct upgrade *u)
{
    const struct mp status = cluster_processes_status(&u->cluster);
    int64_t least = INT64_MAX;
    mp_each(it, mp_get(status, "masters")) {
        int64_t format = mp_i64(mp_get(it.value, "format"), 0);
        if (format < least) least = format;
    }
    return (uint64_t)least;
}

static bool all_masters_answer(const struct upgrade *u)
{
    for (size_t i = 0; i < u->cluster.master_count; i++)
        if (!u->masters[i].answers) return false;
    return true;
}

static int look_at_masters(struct upgrade *u, struct error *err)
{
    const struct program_version own = own_version();
    struct error unready = {0};
    int rc = upgrade_read_masters(u, NULL, &unready);
    if (!all_masters_answer(u)) return error_set(err, E_BUSY, "%s", unready.text);
    if (upgrade_plan_make(u->masters, u->cluster.master_count, &u->stored, &own,
                          upgrade_supported_format(u), &u->plan, err))
        return E_CONFLICT;
    return rc && upgrade_read_masters(u, upgrade_find_spared(u), err) ? E_BUSY : 0;
}

/* A rollback is needed precisely when the new version has problems, so it accepts those that exist. */
static int look_at_health(struct upgrade *u, struct error *err)
{
    const struct mp status = cluster_processes_status(&u->cluster);
    if (u->plan.is_rollback || u->o->ignores[UPGRADE_CHECK_HEALTH]) {
        mp_put(&u->baseline, status);
        return 0;
    }
    if (!upgrade_check_problems(status, (struct mp){0}, mp_read_buf(&u->down_nodes), err)) return 0;
    return error_wrap(err, E_BUSY, "fix this problem, or accept it with --ignore-check health");
}

static void explain_wait(const struct polling *p, const struct error *why)
{
    if (p->checks == 2)
        upgrade_say("Waiting, because the last run may still be taking effect: %s", why->text);
}

/* This check follows that of the nodes, which decides whose problems do not count. */
static int check_health(struct upgrade *u, struct error *err)
{
    int rc = E_BUSY;
    for (struct polling p = patience(u, UINT64_MAX); rc == E_BUSY && polling_next(&p);) {
        explain_wait(&p, err);
        if (p.checks == 1 || !cluster_processes_refresh(&u->cluster, err))
            rc = look_at_health(u, err);
    }
    return rc;
}

static int check_masters(struct upgrade *u, struct error *err)
{
    int rc = E_BUSY;
    for (struct polling p = patience(u, UINT64_MAX); rc == E_BUSY && polling_next(&p);) {
        explain_wait(&p, err);
        rc = look_at_masters(u, err);
    }
    for (size_t i = 0; !rc && i < u->cluster.master_count; i++)
        if (!upgrade_member_runs(&u->masters[i], &u->plan.target))
            rc = upgrade_ask_restart(u, &u->masters[i], true, err);
    return rc;
}

static int check_nodes(struct upgrade *u, struct error *err)
{
    buf_auto struct buf obstacles = BUF_INIT;
    PROGRESS_LINE(step, "Asking the nodes");
    int rc = E_BUSY;
    for (struct polling p = patience(u, NODE_PATIENCE_MS); rc == E_BUSY && polling_next(&p);) {
        buf_clear(&obstacles);
        rc = upgrade_list_nodes(u, &obstacles, err);
    }
    progress_line_end(&step);
    if (rc && rc != E_BUSY) return rc;
    upgrade_warn(buf_str(&obstacles));
    if (!u->nodes_left_out || u->o->ignores[UPGRADE_CHECK_NODES]) return 0;
    return error_set(err, E_CONFLICT,
                     "%zu node%s cannot run version %s. Fix that, or leave them out with "
                     "--ignore-check nodes",
                     u->nodes_left_out, plural(u->nodes_left_out), u->plan.target.name);
}

static bool needs_preflight(const struct upgrade *u)
{
    return u->plan.is_new && !u->plan.is_rollback && !u->o->ignores[UPGRADE_CHECK_PREFLIGHT];
}

/* The check uses the rules of this program, so it says nothing about another version. */
static int check_objects(struct upgrade *u, struct error *err)
{
    struct preflight p = {.session = u->cluster.api};
    if (strcmp(own_version().name, u->plan.target.name) != 0)
        return error_set(err, E_CONFLICT,
                         "this program is version %s, so it cannot run the preflight check of %s. "
                         "Use that version here too, or give --ignore-check preflight",
                         own_version().name, u->plan.target.name);
    int rc = preflight_objects(&p, err);
    if (!rc) rc = preflight_servers(&p, err);
    if (rc) return rc;
    if (preflight_has_findings(&p))
        return error_set(err, E_CONFLICT,
                         "the preflight check has the findings above, which 'logship preflight "
                         "--help' explains. Resolve them, or give --ignore-check preflight");
    upgrade_say("The preflight check has no findings.");
    return 0;
}

/* --- the backup --- */

static bool needs_backup(const struct upgrade *u)
{
    return u->plan.is_new && !u->o->ignores[UPGRADE_CHECK_BACKUP];
}

/* Returns NULL if the masters take a scheduled backup instead. */
static const char *choose_backup_dir(const struct upgrade *u)
{
    char stamp[32];
    struct tm utc;
    if (u->o->backup_dir ||
        mp_is(mp_path(cluster_processes_status(&u->cluster), "backups.state"), "Scheduled"))
        return u->o->backup_dir;
    strftime(stamp, sizeof stamp, "%Y%m%d-%H%M%S", gmtime_r(&(time_t){clock_wall_s()}, &utc));
    const char *dir = istr_printf("./logship-backup-%s", stamp);
    /* A run that was interrupted within this second has left its directory. */
    for (unsigned n = 2; files_exists(dir); n++)
        dir = istr_printf("./logship-backup-%s-%u", stamp, n);
    return dir;
}

static int take_backup(struct upgrade *u, const char *dir, struct error *err)
{
    session_answer_auto struct session_answer a = {0};
    struct session *s = u->cluster.api;
    struct backup_info info;
    int rc = dir ? backup_take(
                       &(struct backup_take){.session = s, .to = dir, .is_for_older_version = true},
                       &info, err)
                 : backups_call(s, "POST", "?action=now", (struct str){0}, &a, err);
    uint64_t revision = (uint64_t)mp_i64(mp_get(mp_read_buf(&a.packed), "revision"), 0);
    if (!rc) rc = dir ? backup_take_verify(dir, err) : backups_await(s, revision, err);
    if (rc)
        return error_wrap(err, rc, "the backup has failed (see --backup-dir and --ignore-check)");
    upgrade_say("The backup is complete.");
    return 0;
}

/* --- the plan --- */

static void print_masters(const struct upgrade *u)
{
    const size_t count = u->cluster.master_count;
    mem_auto struct upgrade_member *copy = mem_copy(u->masters, count * sizeof *copy);
    size_t voters = 0;
    for (struct upgrade_member *m; (m = upgrade_next_master(copy, count, &u->plan.target));) {
        upgrade_say("  - %s %s%s, which runs %s.",
                    m->is_legacy ? "Wait for you to restart" : "Restart", m->process->label,
                    m->leads ? " (the leader)" : "", m->running.name);
        m->running = u->plan.target;
    }
    for (size_t i = 0; i < count; i++) voters += copy[i].process->role == PROCESS_VOTER;
    if (voters < 3 && count_pending_masters(u))
        upgrade_say("    With fewer than three masters, the API is down during each restart.");
}

static void print_nodes(const struct upgrade *u)
{
    const size_t count = u->node_count;
    size_t legacy = 0;
    for (size_t i = 0; i < count; i++) legacy += u->nodes[i].member.is_legacy;
    if (count == 1) upgrade_say("  - Restart the agent of %s.", u->nodes[0].process.label);
    if (count > 1)
        upgrade_say("  - Restart the agents of %zu nodes: first %s, and then %zu at a time.", count,
                    u->nodes[0].process.name, upgrade_batch_size(1, count, u->o->batch_size));
    if (legacy)
        upgrade_say("    You must restart %zu of them yourself, when the command says so.", legacy);
}

static void print_plan(const struct upgrade *u, const char *backup_dir)
{
    const struct upgrade_plan *p = &u->plan;
    upgrade_say(
        "%s the %s to %s:", u->stored.exists && !p->is_new ? "Continuing" : "This is the plan for",
        p->is_rollback ? "rollback" : "upgrade", p->target.name);
    if (needs_preflight(u)) upgrade_say("  - Run the preflight check.");
    if (needs_backup(u) && backup_dir) upgrade_say("  - Take a backup in %s.", backup_dir);
    if (needs_backup(u) && !backup_dir) upgrade_say("  - Take a scheduled backup now.");
    if (p->is_new && !p->is_rollback)
        upgrade_say("  - Keep log format %" PRIu64 " until 'logship upgrade confirm'.",
                    p->record.log_format);
    if (p->is_rollback) print_nodes(u);
    print_masters(u);
    if (!p->is_rollback) print_nodes(u);
    if (u->foreign_nodes)
        upgrade_say("%zu node%s with a kubelet or simulated pods will not be restarted.",
                    u->foreign_nodes, plural(u->foreign_nodes));
    mp_each(it, mp_get(mp_read_buf(&u->baseline), "concerns"))
        upgrade_say("This problem is accepted: %.*s", STR_ARGS(mp_str(it.value)));
}

/* --- the steps --- */

struct progress {
    size_t done, total;
    const char *current; /* The process that is restarting, or the first of them. */
};

/* Anyone who may delete Secrets can end the hold on the log format, so the command checks before it relies on it. */
static int check_way_back(struct upgrade *u, struct error *err)
{
    const struct upgrade_record *r = &u->plan.record;
    struct upgrade_record now;
    if (!r->exists || u->plan.is_rollback) return 0;
    int rc = upgrade_read_record(u, &now, err);
    if (rc) return rc;
    int64_t format = mp_i64(mp_get(cluster_processes_status(&u->cluster), "logFormat"), 0);
    if (now.exists && now.log_format == r->log_format && strcmp(now.to, r->to) == 0 &&
        (uint64_t)format <= r->log_format)
        return 0;
    return error_set(err, E_CONFLICT,
                     "something else has changed or deleted the record of this upgrade, so the log "
                     "may not keep format %" PRIu64,
                     r->log_format);
}

/* Releases before 0.4.0 do not have this command. */
static const char *rollback_command(const struct upgrade_record *r)
{
    return strcmp(r->from, UPGRADE_FROM_UNKNOWN) == 0 || program_version_compare(r->from, "0.4") < 0
               ? "'logship upgrade' from a copy of this program"
               : "'logship upgrade'";
}

/* With `only_spared`, this restarts at most a master that is not ready. */
static int roll_masters(struct upgrade *u, bool only_spared, struct progress *p, struct error *err)
{
    struct upgrade_member *m;
    while ((m = upgrade_next_master(u->masters, u->cluster.master_count, &u->plan.target)) &&
           (!only_spared || m == upgrade_find_spared(u))) {
        p->current = m->process->label;
        int rc = check_way_back(u, err);
        if (rc) return rc;
        upgrade_say("[%zu/%zu] Restarting %s.", p->done + 1, p->total, p->current);
        rc = upgrade_restart_master(u, m, err);
        if (rc) return rc;
        p->done++;
    }
    return 0;
}

static int roll_nodes(struct upgrade *u, struct progress *p, struct error *err)
{
    for (size_t done = 0, size; done < u->node_count; done += size, p->done += size) {
        buf_auto struct buf names = BUF_INIT;
        size = upgrade_batch_size(done, u->node_count, u->o->batch_size);
        for (size_t i = 0; i < size && i < BATCH_NAMES_SHOWN; i++)
            buf_printf(&names, "%s%s", i ? ", " : "", u->nodes[done + i].process.name);
        if (size > BATCH_NAMES_SHOWN) buf_printf(&names, " and %zu more", size - BATCH_NAMES_SHOWN);
        p->current = istr_printf("node%s %s", plural(size), names.data);
        upgrade_say("[%zu/%zu] Restarting %s.", p->done + size, p->total, p->current);
        int rc = upgrade_restart_nodes(u, u->nodes + done, size, err);
        if (rc) return rc;
    }
    return 0;
}

static void print_way_back(struct upgrade *u, const struct progress *p, const struct error *err)
{
    const struct upgrade_record *r = &u->plan.record;
    print_line(stderr, "Stopped%s%s: %s", p->current ? " at " : "", str_not_null(p->current),
               err->text);
    print_line(stderr,
               "%zu of %zu restarts are complete. 'logship status' shows the cluster, and "
               "'journalctl -u logship-master -u logship-node' on a machine its log.",
               p->done, p->total);
    print_line(stderr, "To continue, fix the cause and run 'logship upgrade' again.");
    if (!r->exists || u->plan.is_rollback) return;
    print_line(stderr,
               "To go back, install %s%s again on every machine, start any service that is "
               "down, and run %s.",
               strcmp(r->from, UPGRADE_FROM_UNKNOWN) == 0 ? "" : "version ", r->from,
               rollback_command(r));
    if (!check_way_back(u, &(struct error){0}))
        print_line(stderr, "The log still has format %" PRIu64 ".", r->log_format);
}

/* Nodes must not be newer than their masters, so a rollback begins with them. */
static int roll_out(struct upgrade *u, struct error *err)
{
    struct progress p = {.total = count_pending_masters(u) + u->node_count};
    bool is_resumed = u->stored.exists && !u->plan.is_new;
    int rc = upgrade_await_health(u, is_resumed ? u->o->pause_ms : 0, err);
    if (!rc) rc = roll_masters(u, u->plan.is_rollback, &p, err);
    if (!rc) rc = roll_nodes(u, &p, err);
    if (!rc) rc = roll_masters(u, false, &p, err);
    if (!rc) return 0;
    print_way_back(u, &p, err);
    return error_set(err, rc, "the %s is incomplete", u->plan.is_rollback ? "rollback" : "upgrade");
}

static int finish(struct upgrade *u, struct error *err)
{
    const struct upgrade_record *r = &u->plan.record;
    bool is_back = r->exists && strcmp(r->from, r->to) == 0;
    int rc = is_back ? stored_record_delete(u->cluster.api, err) : check_way_back(u, err);
    if (rc) return error_wrap(err, rc, "the restarts are complete");
    if (u->nodes_left_out)
        upgrade_say("All masters run %s, but %zu node%s had to be left out.", u->plan.target.name,
                    u->nodes_left_out, plural(u->nodes_left_out));
    else
        upgrade_say("All masters and node agents run %s, the installed version.",
                    u->plan.target.name);
    if (u->foreign_nodes)
        upgrade_say("That does not include %zu node%s with a kubelet or simulated pods.",
                    u->foreign_nodes, plural(u->foreign_nodes));
    if (r->exists && !is_back)
        upgrade_say(
            "When you are satisfied, run 'logship upgrade confirm'. Until then, you can install %s "
            "again and roll back with %s.",
            r->from, rollback_command(r));
    return 0;
}

static int prepare(struct upgrade *u, struct error *err)
{
    int rc = check_masters(u, err);
    if (!rc) rc = check_nodes(u, err);
    if (!rc) rc = check_health(u, err);
    if (rc || !has_work(u)) return rc;
    const char *backup_dir = choose_backup_dir(u);
    print_plan(u, backup_dir);
    if (needs_preflight(u)) rc = check_objects(u, err);
    if (rc || u->o->is_dry_run) return rc;
    if (!u->o->is_confirmed && !confirm("Continue"))
        return error_set(err, E_DENIED, "answer yes, or give --yes");
    return needs_backup(u) ? take_backup(u, backup_dir, err) : 0;
}

int upgrade_run(const struct upgrade_options *o, struct error *err)
{
    struct upgrade u;
    int rc = upgrade_open(&u, o, err);
    if (!rc) rc = prepare(&u, err);
    if (!rc && !o->is_dry_run && u.plan.record.exists &&
        (!u.stored.exists || strcmp(u.stored.to, u.plan.record.to) != 0))
        rc = stored_record_write(u.cluster.api, &u.plan.record, u.stored.exists, err);
    if (rc)
        error_wrap(err, rc, "nothing was restarted");
    else if (o->is_dry_run)
        upgrade_say(has_work(&u) ? "This was a dry run, so nothing was changed."
                                 : "Nothing needs a restart.");
    else
        rc = has_work(&u) || u.stored.exists ? roll_out(&u, err) : 0;
    if (!rc && !o->is_dry_run) rc = finish(&u, err);
    upgrade_close(&u);
    return rc;
}
