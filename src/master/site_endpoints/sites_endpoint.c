#include "master/site_endpoints/sites_endpoint.h"

#include "api/server/reply.h"
#include "base/trace.h"
#include "master/endpoints/endpoints.h"
#include "master/keys/keys_endpoint.h"
#include "master/sites/site_message.h"
#include "master/sites/sites.h"

/* A request on its way to the core thread and back. */
struct site_job {
    struct inbox_task task;
    struct request *request;
    struct core *core;
    struct inbox *home;
    struct site_request call;
    struct site_change change;
    char *subject;
};

static void job_free(struct site_job *j)
{
    request_unref(j->request);
    buf_free(&j->call.request);
    buf_free(&j->call.response);
    mem_free(j->subject);
    mem_free(j);
}

static struct site_job *job_new(struct request *r)
{
    const struct endpoints *e = endpoints_of(r);
    struct site_job *j = mem_new(struct site_job);
    *j = (struct site_job){.request = request_ref(r), .core = e->core, .home = e->home};
    return j;
}

static void job_post(struct site_job *j, struct inbox *to, void (*run)(struct inbox_task *task))
{
    j->task.run = run;
    inbox_post(to, &j->task);
}

/* --- /logship/site-link --- */

static void link_reply(struct inbox_task *task)
{
    struct site_job *j = container_of(task, struct site_job, task);
    const struct buf *response = &j->call.response;
    if (j->request->x && j->call.err.code)
        keys_reply(j->request, response, &j->call.err);
    else if (j->request->x)
        http_reply(j->request->x, 200, "application/octet-stream", NULL, response->data,
                   response->len);
    job_free(j);
}

static void link_answered(struct site_request *call)
{
    struct site_job *j = container_of(call, struct site_job, call);
    job_post(j, j->home, link_reply);
}

static void link_on_core(struct inbox_task *task)
{
    struct site_job *j = container_of(task, struct site_job, task);
    j->call.done = link_answered;
    sites_serve(j->core->sites, &j->call);
}

void site_link_serve(struct request *r)
{
    struct str body = http_body(r->x);
    if (!request_is_from_master(r)) {
        reply_error(r, 403, NULL, "only the masters of this cluster may use this path");
    } else if (!str_is(http_method(r->x), "POST")) {
        reply_no_such_method(r);
    } else {
        struct site_job *j = job_new(r);
        buf_append(&j->call.request, body.p, body.n);
        job_post(j, j->core->inbox, link_on_core);
    }
}

/* --- /logship/sites --- */

static void sites_reply(struct inbox_task *task)
{
    struct site_job *j = container_of(task, struct site_job, task);
    if (j->request->x) keys_reply(j->request, &j->call.response, &j->change.err);
    job_free(j);
}

static void describe_on_core(struct inbox_task *task)
{
    struct site_job *j = container_of(task, struct site_job, task);
    if (sites_view(j->core->sites)->origin)
        sites_put_json(j->core->sites, true, &j->call.response);
    else
        record_write_json(&j->call.response, RECORD(FIELD_NONE));
    job_post(j, j->home, sites_reply);
}

static void change_done(struct site_change *c)
{
    struct site_job *j = container_of(c, struct site_job, change);
    if (c->err.code == E_EXISTS) c->err.code = E_CONFLICT;
    record_write_json(&j->call.response,
                      RECORD(FIELD_TEXT("site", c->branch.site), FIELD_UINT("branch", c->branch.id),
                             FIELD_UINT("afterRevision", c->branch.fork.revision),
                             FIELD_UINT("founders", c->founders),
                             OMIT_EMPTY(FIELD_UINT("checkedMsAgo", c->checked_ms)),
                             OMIT_EMPTY(FIELD_TEXT("warning", c->warning.text))));
    job_post(j, j->home, sites_reply);
}

static void change_on_core(struct inbox_task *task)
{
    struct site_job *j = container_of(task, struct site_job, task);
    j->change.done = change_done;
    sites_change(j->core->sites, &j->change);
}

static void change_start(struct request *r)
{
    static const struct {
        const char *param;
        bool takes_subject;
    } verbs[] = {[SITE_SWITCH] = {.param = "switch", .takes_subject = true},
                 [SITE_REMOVE] = {.param = "remove", .takes_subject = true},
                 [SITE_PROMOTE] = {.param = "promote"},
                 [SITE_YIELD] = {.param = "yield"}};
    struct str dry_run = http_param(r->x, "dryRun");
    unsigned given = 0, verb = 0;
    for (unsigned i = 0; i < COUNT_OF(verbs); i++)
        if (http_param(r->x, verbs[i].param).p) given++, verb = i;
    struct str value = http_param(r->x, verbs[verb].param);
    if (given != 1 || !value.n || (!verbs[verb].takes_subject && !str_is(value, "true")) ||
        (dry_run.p && !str_is(dry_run, "All"))) {
        reply_error(r, 400, NULL,
                    "specify one of ?switch=SITE, ?remove=NAME, ?promote=true and ?yield=true, and "
                    "&dryRun=All to only check it");
        return;
    }
    struct site_job *j = job_new(r);
    j->subject = mem_strndup(value.p, value.n);
    j->change = (struct site_change){.verb = (enum site_verb)verb,
                                     .subject = j->subject,
                                     .user = r->user,
                                     .dry_run = dry_run.p != NULL};
    job_post(j, j->core->inbox, change_on_core);
}

void sites_endpoint_serve(struct request *r)
{
    if (!params_are_known(r->x, " switch remove promote yield dryRun ")) return;
    if (str_is(http_method(r->x), "GET")) {
        struct site_job *j = job_new(r);
        job_post(j, j->core->inbox, describe_on_core);
    } else if (!str_is(http_method(r->x), "POST")) {
        reply_no_such_method(r);
    } else if (!r->masters || r->impersonates) {
        reply_error(r, 403, NULL,
                    "only members of the group system:masters may change sites, and not through "
                    "impersonation");
    } else {
        change_start(r);
    }
}
