#include "master/audit/master_audit.h"

#include "api/server/advice.h"
#include "base/mem.h"
#include "master/audit/audit_file.h"
#include "master/audit/audit_webhook.h"
#include "master/watched_file.h"

enum { LOOK_MS = 5000, BACKENDS = 2, LOG_BYTES_MAX = 100 << 20 };

struct master_audit {
    struct watched_file policy;
    struct audit_trail *trail;
    struct audit_worker *workers[BACKENDS];
    unsigned worker_count;
    uint64_t due_ms;
};

static int apply_policy(struct watched_file *f, struct str text, struct error *err)
{
    struct audit_policy *policy;
    int rc = audit_policy_parse(text, &policy, err);
    if (!rc) audit_trail_set_policy(container_of(f, struct master_audit, policy)->trail, policy);
    return rc;
}

static void add_worker(struct master_audit *a, struct audit_worker *w)
{
    a->workers[a->worker_count++] = w;
    audit_trail_add(a->trail, &w->backend);
}

int master_audit_open(struct master_audit **out, const struct audit_options *o, struct error *err)
{
    struct audit_worker *file;
    const struct rotating_file log = {.path = o->log_path,
                                      .size_max =
                                          o->log_bytes_max ? o->log_bytes_max : LOG_BYTES_MAX,
                                      .days_max = o->log_days_max,
                                      .backup_max = o->log_backup_max};
    if (!o->policy_file) return 0;
    struct master_audit *a = mem_new(struct master_audit);
    a->policy = (struct watched_file){.path = o->policy_file, .apply = apply_policy};
    a->trail = audit_trail_new();
    int rc = watched_file_check(&a->policy, err);
    if (!rc && log.path) rc = audit_file_start(&file, &log, err);
    if (rc) {
        audit_trail_free(a->trail);
        watched_file_free(&a->policy);
        mem_free(a);
        return rc;
    }
    if (log.path) add_worker(a, file);
    if (o->webhook.address) add_worker(a, audit_webhook_start(&o->webhook));
    *out = a;
    return 0;
}

struct audit_trail *master_audit_trail(const struct master_audit *a)
{
    return a ? a->trail : NULL;
}

/* Appends a health problem to `lines` if this backend is losing events or cannot deliver them. */
static void put_problems(struct audit_worker *w, uint64_t now_ms, struct buf *lines)
{
    bool is_file = strcmp(w->backend.plugin, "log") == 0;
    const struct advice *advice =
        ADVICE(is_file ? ADVICE_REPAIR_AUDIT_FILE : ADVICE_REPAIR_AUDIT_WEBHOOK);
    struct audit_health health;
    audit_worker_check(w, now_ms, &health);
    if (health.lost)
        advice_put_problem(lines, advice, "its audit %s has lost %llu event%s: %s",
                           is_file ? "file" : "webhook", health.lost, health.lost > 1 ? "s" : "",
                           health.problem[0]
                               ? health.problem
                               : "it did not accept them, or not as fast as they came");
    else if (health.problem[0])
        advice_put_problem(lines, advice,
                           "its audit log stands still, and loses events when too many wait: %s",
                           health.problem);
}

void master_audit_tick(struct master_audit *a, struct core *core)
{
    struct error err = {0};
    buf_auto struct buf lines = BUF_INIT;
    uint64_t now_ms = core_now_ms(core);
    if (!a || now_ms < a->due_ms) return;
    a->due_ms = now_ms + LOOK_MS;
    if (!watched_file_check(&a->policy, &err))
        health_problem_clear(&core->health_problems, HEALTH_AUDIT_POLICY);
    else
        health_problem_set(
            &core->health_problems, HEALTH_AUDIT_POLICY, HEALTH_NOTICE, ADVICE(ADVICE_CORRECT_FILE),
            "its audit policy has changed and cannot be used, so it goes on with the one "
            "before: %s",
            err.text);
    for (unsigned i = 0; i < a->worker_count; i++) put_problems(a->workers[i], now_ms, &lines);
    health_problem_set_lines(&core->health_problems, HEALTH_AUDIT_EVENTS, HEALTH_NOTICE,
                             buf_str(&lines));
}

void master_audit_close(struct master_audit *a)
{
    for (unsigned i = 0; a && i < a->worker_count; i++) audit_worker_stop(a->workers[i]);
}
