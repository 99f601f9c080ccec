#include "node/server/process_page.h"

#include "base/mem.h"
#include "base/redact.h"
#include "base/trace.h"
#include "node/host/machine_report.h"
#include "node/host/paths.h"
#include "node/host/service_manager.h"

#include <stdio.h>

static void process_refuse(struct http_exchange *x, int status, const char *reason,
                           const char *message)
{
    mem_auto char *body = http_failure_body(status, reason, message);
    http_reply(x, status, "application/json", NULL, body, strlen(body));
}

static void process_reply_text(struct http_exchange *x, const struct buf *text)
{
    http_reply(x, 200, "text/plain; charset=utf-8", NULL, text->data, text->len);
}

static void process_reply_description(const struct process_call *c)
{
    buf_auto struct buf own = BUF_INIT, json = BUF_INIT;
    const struct program_version *v = &c->installed.version;
    own_process_describe(&own);
    record_write_json(
        &json,
        RECORD(FIELD_TEXT("name", c->host.name), FIELD_BOOL("ready", c->host.is_ready),
               FIELD_ITEMS_OF(&own),
               FIELD_MAP("installed", FIELD_TEXT("version", installed_program_name(&c->installed)),
                         OMIT_EMPTY(FIELD_TEXT("packageVersion", v->package)),
                         OMIT_EMPTY(FIELD_UINT("logFormat", v->log_format)),
                         FIELD_BOOL("knowsUpgrades", v->knows_upgrades),
                         OMIT_EMPTY(FIELD_TEXT("problem", c->installed.problem.text)))));
    buf_putc(&json, '\n');
    http_reply(c->x, 200, "application/json", NULL, json.data, json.len);
}

void process_call_finish(struct process_call *c)
{
    if (c->x) http_set_data(c->x, NULL, NULL);
    if (c->x && c->err.code && c->verb == PROCESS_RESTART)
        process_refuse(c->x, 409, c->err.code == E_BUSY ? "Busy" : "Conflict", c->err.text);
    else if (c->x && c->err.code)
        process_refuse(c->x, 500, "InternalError", c->err.text);
    else if (c->x && (c->verb == PROCESS_JOURNAL || c->verb == PROCESS_MACHINE))
        process_reply_text(c->x, &c->text);
    else if (c->x)
        process_reply_description(c);
    buf_free(&c->text);
    mem_free(c);
}

static void process_check_restart(struct process_call *c)
{
    const struct installed_program *p = &c->installed;
    if (!p->problem.code && strcmp(p->version.name, c->version) != 0)
        error_set(&c->err, E_CONFLICT, "the installed version is now %s", p->version.name);
    else if (installed_program_check(p, &c->err))
        error_wrap(&c->err, E_CONFLICT, "the installed program would not start");
}

/* Only a master's directory has an identity. That of a node is not listed, because it holds the volumes of pods. */
static void process_put_machine(struct buf *out)
{
    buf_auto struct buf own = BUF_INIT, text = BUF_INIT;
    own_process_describe(&own);
    const struct str given = mp_str(mp_path(mp_read_buf(&own), "options.dir"));
    mem_auto char *dir = mem_printf("%.*s", STR_ARGS(given)),
                  *identity = mem_printf("%s/identity", dir);
    machine_report_put_system(&text);
    if (given.n && path_exists(identity)) {
        buf_puts(&text, "\nFiles:\n");
        machine_report_put_files(dir, &text);
    }
    redact_put(buf_str(&text), out);
}

static void process_work(uv_work_t *work)
{
    struct process_call *c = container_of(work, struct process_call, work);
    if (c->verb == PROCESS_JOURNAL) {
        c->err.code = service_manager_put_journal(&c->text, &c->err);
        return;
    }
    if (c->verb == PROCESS_MACHINE) {
        process_put_machine(&c->text);
        return;
    }
    installed_program_find(&c->installed);
    installed_program_check_visible(&c->installed);
    if (c->verb == PROCESS_RESTART) process_check_restart(c);
}

/* A client that has gone may have gone on to another machine, so its restart is not carried out. */
static void process_work_done(uv_work_t *work, int canceled)
{
    struct process_call *c = container_of(work, struct process_call, work);
    if (canceled) error_set(&c->err, E_BUSY, "the process is stopping");
    if (c->x && c->verb == PROCESS_RESTART && !c->err.code)
        c->host.restart(c);
    else
        process_call_finish(c);
}

static void process_client_gone(struct http_exchange *x, void *data)
{
    (void)x;
    ((struct process_call *)data)->x = NULL;
}

/* Returns false after refusing the request. */
static bool process_read_restart(struct http_exchange *x, struct process_call *c)
{
    const struct str instance = http_param(x, "instance"), version = http_param(x, "version"),
                     dry_run = http_param(x, "dryRun");
    unsigned given = 0;
    while (http_param_name(x, given).p) given++;
    if (!instance.n || !version.n || version.n >= sizeof c->version ||
        given != 2u + str_is(dry_run, "All")) {
        process_refuse(x, 400, "BadRequest",
                       "specify only ?instance= and &version= as " PROCESS_PATH
                       " reports them, and &dryRun=All to check the restart");
        return false;
    }
    if (!str_is(instance, own_process_instance())) {
        process_refuse(x, 409, "Busy", "the process has restarted meanwhile");
        return false;
    }
    snprintf(c->version, sizeof c->version, "%.*s", STR_ARGS(version));
    c->is_dry_run = dry_run.n > 0;
    return true;
}

static void process_serve_log(struct http_exchange *x)
{
    buf_auto struct buf lines = BUF_INIT, text = BUF_INIT;
    trace_put_recent(&lines);
    redact_put_log(buf_str(&lines), &text);
    process_reply_text(x, &text);
}

void process_page_serve(struct http_exchange *x, struct str path, const struct process_host *host)
{
    struct process_call asked = {.host = *host, .x = x};
    bool is_log = str_is(path, PROCESS_LOG_PATH);
    if (str_is(path, PROCESS_JOURNAL_PATH) && host->reads_journal) asked.verb = PROCESS_JOURNAL;
    if (str_is(path, PROCESS_MACHINE_PATH)) asked.verb = PROCESS_MACHINE;
    if (str_is(path, PROCESS_RESTART_PATH) && host->restart) asked.verb = PROCESS_RESTART;
    if (asked.verb == PROCESS_DESCRIBE && !is_log && !str_is(path, PROCESS_PATH)) {
        process_refuse(x, 404, "NotFound", "this process does not serve that path");
    } else if (!str_is(http_method(x), asked.verb == PROCESS_RESTART ? "POST" : "GET")) {
        process_refuse(x, 405, "MethodNotAllowed", "use POST for a restart, and otherwise GET");
    } else if (asked.verb != PROCESS_DESCRIBE && !host->serves_administrator) {
        process_refuse(x, 403, "Forbidden",
                       "only members of the group system:masters may do this, and not through "
                       "impersonation");
    } else if (is_log) {
        process_serve_log(x);
    } else if (asked.verb != PROCESS_RESTART || process_read_restart(x, &asked)) {
        struct process_call *c = mem_copy(&asked, sizeof asked);
        http_set_data(x, c, process_client_gone);
        uv_queue_work(host->loop, &c->work, process_work, process_work_done);
    }
}
