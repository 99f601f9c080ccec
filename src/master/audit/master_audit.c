#include "master/audit/master_audit.h"

#include "api/server/advice.h"
#include "base/files.h"
#include "base/mem.h"
#include "base/text_file.h"
#include "base/trace.h"
#include "master/audit/audit_file.h"
#include "master/audit/audit_webhook.h"

#include <sys/stat.h>

enum { LOOK_MS = 5000, BACKENDS = 2, LOG_BYTES_MAX = 100 << 20 };

struct master_audit {
    const char *policy_file;
    struct buf policy; /* The contents of the policy file when it was last read. */
    bool is_wrong;     /* The text in `policy` is invalid, and `why` holds the error. */
    struct error why;
    struct audit_trail *trail;
    struct audit_worker *workers[BACKENDS];
    unsigned worker_count;
    uint64_t due_ms;
};

/* Reads the policy file and applies it. Returns 0 if the policy was applied or the file has not changed. */
static int read_policy(struct master_audit *a, bool *changed, struct error *err)
{
    struct buf text = BUF_INIT;
    struct audit_policy *policy;
    int rc = text_file_read(a->policy_file, &text, err);
    *changed = !rc && !(a->policy.data && str_eq(buf_str(&text), buf_str(&a->policy)));
    if (!*changed) {
        buf_free(&text);
        return rc;
    }
    buf_free(&a->policy);
    a->policy = text;
    rc = audit_policy_parse(buf_str(&text), &policy, err);
    a->is_wrong = rc != 0;
    if (rc) {
        rc = error_wrap(err, rc, "%s", a->policy_file);
        a->why = *err;
        return rc;
    }
    audit_trail_set_policy(a->trail, policy);
    return 0;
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
    bool changed;
    if (!o->policy_file) return 0;
    struct master_audit *a = mem_new(struct master_audit);
    a->policy_file = o->policy_file;
    a->trail = audit_trail_new();
    int rc = read_policy(a, &changed, err);
    if (!rc && log.path) rc = audit_file_start(&file, &log, err);
    if (rc) {
        audit_trail_free(a->trail);
        buf_free(&a->policy);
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

/* Applies the policy if its file has changed. Returns false and sets `err` for as long as the file is unreadable or
 * invalid. */
static bool follow_policy(struct master_audit *a, struct error *err)
{
    bool changed = false;
    struct stat st;
    /* Reading a pipe a second time would block forever. */
    bool is_pipe = stat(a->policy_file, &st) == 0 && S_ISFIFO(st.st_mode);
    int rc = is_pipe ? 0 : read_policy(a, &changed, err);
    if (!rc && changed) trace_info("audit", "uses the changed policy of %s", a->policy_file);
    if (!rc && a->is_wrong) *err = a->why;
    return !rc && !a->is_wrong;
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
    if (follow_policy(a, &err))
        health_problem_clear(&core->health_problems, HEALTH_AUDIT_POLICY);
    else
        health_problem_set(
            &core->health_problems, HEALTH_AUDIT_POLICY, HEALTH_NOTICE,
            ADVICE(ADVICE_CORRECT_AUDIT_POLICY),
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
