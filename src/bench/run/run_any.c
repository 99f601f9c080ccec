/* The steps that work on objects of any kind: createAny, updateAny and churn. Like scheduler_perf, each of them sends
 * one request at a time by default. */
#include "bench/run/run_internal.h"

#include "net/http_client/http_client.h"

enum { DISCOVERY_TRIES = 100 };

/* A CRD that the previous step has created may not be served yet. */
int run_discover_kinds(struct run *r, const struct plan_step *step)
{
    const struct step_templates *all = &r->workload->templates[step->index];
    for (size_t i = 0; i < all->count; i++)
        mp_each(it, r->templates[step->index][i].kept[0])
            for (int tries = 0; tries < DISCOVERY_TRIES && !run_discover(r, it.value); tries++)
                if (api_pause(&r->api, 0.2)) break;
    return r->api.err.code;
}

static bool is_kind(const struct buf *object, const char *kind)
{
    return mp_is(mp_get(mp_read_buf(object), "kind"), kind);
}

uint64_t run_pods_of(struct mp object)
{
    struct mp kind = mp_get(object, "kind");
    bool replicated = mp_is(kind, "Deployment") || mp_is(kind, "ReplicaSet") ||
                      mp_is(kind, "StatefulSet") || mp_is(kind, "ReplicationController");
    return replicated ? (uint64_t)mp_i64(mp_path(object, "spec.replicas"), 1) : mp_is(kind, "Pod");
}

static void create_any_next(struct api_task *t)
{
    struct run *r = t->job->owner;
    const struct plan_step *step = t->job->subject;
    buf_auto struct buf object = BUF_INIT;
    run_record_creation(t);
    if (!run_object(r, step, 0, t->index, t->stage, &object)) return;
    run_name(t, mp_read_buf(&object));
    run_pods_requested(r, step->ns, run_pods_of(mp_read_buf(&object)));
    if (is_kind(&object, "Node")) run_keep_node_alive(r, arena_text(r->arena, buf_str(&t->name)));
    run_create(t, &object, step->ns, RETRY_MISSING);
}

int run_create_any(struct run *r, const struct plan_step *step)
{
    const struct plan_step *measuring = r->measurement.step;
    /* The time limit can shorten only a step whose pods serve without the help of later steps. */
    bool limited = measuring && measuring->stage == STAGE_SERVING &&
                   step[1].stage == STAGE_SERVING && step[-1].opcode == STEP_START_METRICS;
    struct api_job job = {.next = create_any_next,
                          .may_start = limited ? run_has_time : NULL,
                          .owner = r,
                          .subject = step,
                          .count = step->count,
                          .parallel = step->is_parallel ? r->options->connections : 1};
    int rc = run_discover_kinds(r, step);
    if (!rc) rc = api_job_run(&r->api, &job);
    r->batch_count = job.count;
    return rc;
}

static bool may_replace(struct run *r, const struct buf *object, struct str name,
                        const struct buf *path)
{
    return r->cluster->temporary || map_get(&r->created_set, path->data, path->len) ||
           (is_kind(object, "Namespace") && run_namespace(r, name));
}

void run_put_subresources(const struct plan_step *step, struct buf *path)
{
    mp_each(it, step->subresources) {
        buf_putc(path, '/');
        http_put_escaped(it.value.s, "", path);
    }
}

/* Replaces the object, and then its status if the template has one. */
static void update_any_next(struct api_task *t)
{
    struct run *r = t->job->owner;
    const struct plan_step *step = t->job->subject;
    buf_auto struct buf object = BUF_INIT, path = BUF_INIT;
    if (t->stage > 1 || !run_object(r, step, 0, t->index, 0, &object)) return;
    if (t->stage && mp_get(mp_read_buf(&object), "status").type != MP_MAP) return;
    struct str name = mp_str(mp_path(mp_read_buf(&object), "metadata.name"));
    if (run_path(r, mp_read_buf(&object), step->ns, name, &path)) return;
    /* run_path has found the kind, so this sends no request. */
    if (!run_discover(r, mp_read_buf(&object))->namespaced) {
        if (!may_replace(r, &object, name, &path)) {
            api_fail(&r->api, E_DENIED, "the workload has not created %s, so it may not replace it",
                     path.data);
            return;
        }
        run_label(&object);
    }
    if (is_kind(&object, "Node")) workload_adapt_node(&object, step, t->index, (struct str){0});
    if (!t->stage) run_put_subresources(step, &path);
    api_request(t, "PUT", 0, FIELD_VALUE(NULL, &object), "%s%s?fieldValidation=Strict", path.data,
                t->stage ? "/status" : "");
}

int run_update_any(struct run *r, const struct plan_step *step)
{
    struct api_job job = {.next = update_any_next,
                          .owner = r,
                          .subject = step,
                          .count = step->count,
                          .per_s = (double)step->per_s};
    int rc = run_discover_kinds(r, step);
    return rc ? rc : api_job_run(&r->api, &job);
}

/* --- churn --- */

struct churn {
    struct api_job job;
    const struct plan_step *step;
    /* In the mode recreate, the name of the object in each of `number` slots of each template, or NULL. */
    const char **names;
};

static const char **churn_slot(const struct churn *c, uint64_t tick, size_t which)
{
    const struct plan_step *step = c->step;
    return step->recreates ? &c->names[tick % step->count * step->template_paths.count + which]
                           : NULL;
}

/* Like scheduler_perf, churn continues after a rejected creation. */
static void churn_created(struct api_task *t, const char **slot)
{
    struct run *r = t->job->owner;
    run_record_creation(t);
    if (t->status == 201 && slot) *slot = arena_text(r->arena, buf_str(&t->name));
    if (t->status / 100 != 4 || r->churn_failed) return;
    mem_auto char *why = api_rejection(t);
    workload_note(&r->result->notes, "churn could not create an object: %s", why);
    r->churn_failed = true;
}

/* A task is one tick, in which each template's object is created, or deleted if its slot is occupied. */
static void churn_next(struct api_task *t)
{
    struct run *r = t->job->owner;
    const struct churn *c = container_of(t->job, struct churn, job);
    buf_auto struct buf object = BUF_INIT, path = BUF_INIT;
    if (t->stage && t->body.len) churn_created(t, churn_slot(c, t->index, t->stage - 1));
    if (t->stage == c->step->template_paths.count) return;
    if (!run_object(r, c->step, t->stage, 0, 0, &object)) return;
    const char **slot = churn_slot(c, t->index, t->stage);
    if (!slot || !*slot) {
        run_name(t, mp_read_buf(&object));
        run_create(t, &object, c->step->ns, TOLERATE_REJECTION);
    } else if (!run_path(r, mp_read_buf(&object), c->step->ns, str_of(*slot), &path)) {
        api_request(t, "DELETE", TOLERATE_MISSING, FIELD_NONE, "%s", path.data);
        *slot = NULL;
    }
}

int run_churn(struct run *r, const struct plan_step *step)
{
    enum { CHURN_SLOTS_MAX = 1000000 };
    uint64_t slots = step->recreates ? step->count * step->template_paths.count : 1;
    if (slots > CHURN_SLOTS_MAX)
        return api_fail(&r->api, E_TOOBIG, "it would keep more than %d objects", CHURN_SLOTS_MAX);
    struct churn *c = arena_new_of(r->arena, struct churn);
    *c = (struct churn){.job = {.next = churn_next,
                                .owner = r,
                                .count = step->recreates || !step->count ? UINT64_MAX : step->count,
                                .per_s = 1000 / (double)step->interval_ms},
                        .step = step,
                        .names = arena_array(r->arena, const char *, slots)};
    int rc = run_discover_kinds(r, step);
    if (!rc) api_job_start(&r->api, &c->job);
    return rc;
}
