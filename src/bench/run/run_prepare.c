/* Prepares a run, and finds what the cluster cannot do before any time is spent on nodes and pods. */
#include "bench/run/run_internal.h"

#include "bench/run/stand_ins.h"

#include "bench/servers/children.h"
#include "bench/workload/workload_fields.h"
#include "proto/scalar/names.h"

/* Objects beyond this amount of memory are expanded again when they are needed. */
enum { PREPARED_BYTES_MAX = 256 << 20, PREPARED_OBJECTS_MAX = 1 << 20 };

/* --- namespaces --- */

static int use_namespace(struct run *r, struct str name, const struct plan_step *creator)
{
    struct tracked_namespace *ns = run_namespace(r, name);
    const char *mistake = name_check_dns_label(name);
    if (mistake)
        return api_fail(&r->api, E_INVALID, "the namespace \"%.*s\": %s", STR_ARGS(name), mistake);
    if (!ns) {
        ns = arena_new_of(r->arena, struct tracked_namespace);
        ns->name = arena_text(r->arena, name);
        map_put(&r->tracker.namespaces, ns->name, name.n, ns);
        pointers_add(&r->namespaces, ns);
    }
    if (!ns->creator) ns->creator = creator;
    return 0;
}

static int collect_namespaces(struct run *r, const struct plan_step *step)
{
    int rc = step->ns ? use_namespace(r, str_of(step->ns), NULL) : 0;
    for (uint64_t i = 0; !rc && step->opcode == STEP_CREATE_NAMESPACES && i < step->count; i++) {
        mem_auto char *name = mem_printf("%s-%llu", step->name, (unsigned long long)i);
        rc = use_namespace(r, str_of(name), step);
    }
    return rc;
}

/* A workload counts and deletes the pods of its namespaces, so it must not use one that belongs to somebody else. */
static void check_namespace_next(struct api_task *t)
{
    struct run *r = t->job->owner;
    const struct tracked_namespace *ns = r->namespaces.items[t->index];
    if (!t->stage)
        api_request(t, "GET", TOLERATE_MISSING, FIELD_NONE, "/api/v1/namespaces/%s", ns->name);
    else if (t->status == 200)
        api_fail(
            &r->api, E_EXISTS,
            "the workload needs exclusive use of the namespace %s, but it exists already; if an "
            "aborted run has left it, run 'kubectl delete namespaces,nodes -l " BENCH_LABEL "'",
            ns->name);
}

static void create_namespace_next(struct api_task *t)
{
    struct run *r = t->job->owner;
    const struct tracked_namespace *ns = r->namespaces.items[t->index];
    buf_auto struct buf object = BUF_INIT;
    if (t->stage == 0) {
        struct mp given = {0};
        if (ns->creator) given = mp_at(r->workload->templates[ns->creator->index].items->first, 0);
        record_write(&object, FIELD_EDIT(NULL, given, FIELD_TEXT("apiVersion", "v1"),
                                         FIELD_TEXT("kind", "Namespace")));
        buf_puts(&t->name, ns->name);
        run_create(t, &object, NULL, r->cluster->temporary ? TOLERATE_CONFLICT : 0);
        r->created_namespaces = t->index + 1;
    } else if (t->stage == 1) {
        /* Somebody else has created it since the check, so the cleanup must leave it alone. */
        if (t->status == 409 && !t->retries)
            ((struct tracked_namespace *)r->namespaces.items[t->index])->removed = true;
        stand_in_create_account(t, ns->name);
    }
}

static int create_namespaces(struct run *r)
{
    const struct workload_plan *plan = &r->workload->plan;
    int rc = 0;
    for (size_t i = 0; !rc && i < plan->step_count; i++)
        rc = collect_namespaces(r, &plan->steps[i]);
    for (size_t i = 0; !rc && i < plan->step_count; i++)
        for (struct mp_iter it = mp_items(plan->steps[i].namespaces); !rc && mp_iter_next(&it);)
            if (!run_namespace(r, it.value.s) && plan->steps[i].opcode == STEP_BARRIER)
                rc = api_fail(&r->api, E_INVALID,
                              "step %zu (barrier): no step uses the namespace %.*s",
                              plan->steps[i].number, STR_ARGS(it.value.s));
    if (!rc && !r->cluster->temporary)
        rc = run_in_parallel(r, check_namespace_next, NULL, r->namespaces.count);
    return rc ? rc : run_in_parallel(r, create_namespace_next, NULL, r->namespaces.count);
}

/* Pods must not reach the cluster's own nodes, where they would start containers and preempt other people's pods. */
static int check_other_nodes(struct run *r)
{
    buf_auto struct buf list = BUF_INIT;
    if (r->cluster->temporary) return 0;
    if (!r->workload->creates_nodes) {
        workload_note(&r->result->notes,
                      "the workload creates no nodes, so its pods use those of the cluster");
        return 0;
    }
    int status = api_call(&r->api, "GET", "/api/v1/nodes?limit=1", FIELD_NONE, &list);
    if (status < 0) return status;
    r->adaptation.confined = status != 200 || mp_get(mp_read_buf(&list), "items").count;
    if (r->adaptation.confined)
        workload_note(&r->result->notes,
                      "the cluster has nodes of its own, so a node selector and a taint keep the "
                      "workload's pods and the cluster's pods apart");
    return 0;
}

/* --- templates --- */

static void create_class_next(struct api_task *t)
{
    buf_auto struct buf object = BUF_INIT;
    run_record_creation(t);
    if (t->stage) return;
    mp_put(&object, *(const struct mp *)t->job->subject);
    run_name(t, mp_read_buf(&object));
    run_create(t, &object, NULL, TOLERATE_CONFLICT);
}

static int create_priority_classes(struct run *r, const struct buf *classes, struct map *known)
{
    struct mp_cursor c = {classes->data, classes->len ? classes->data + classes->len : NULL};
    struct mp object;
    while (classes->len && mp_next(&c, &object) && !r->api.err.code) {
        if (map_get(known, object.raw.p, object.raw.n)) continue;
        map_put(known, arena_text(r->arena, object.raw), object.raw.n, r);
        run_in_parallel(r, create_class_next, &object, 1);
    }
    return r->api.err.code;
}

struct preparation {
    size_t bytes;
    struct map classes;
    bool defines_kinds; /* An earlier step creates a CRD. */
};

static int expand_template(struct run *r, const struct plan_step *step, struct prepared_template *t,
                           struct preparation *p)
{
    bool once = go_template_is_constant(t->source->text) || step->opcode == STEP_CHURN;
    uint64_t count = once || !step->count ? 1 : step->count;
    if (!once && step->opcode == STEP_OPERATIONS) count = step->clients;
    buf_auto struct buf objects = BUF_INIT, classes = BUF_INIT;
    t->kept = arena_array(r->arena, struct mp,
                          count < PREPARED_OBJECTS_MAX ? count : PREPARED_OBJECTS_MAX);
    for (uint64_t i = 0; i < count; i++) {
        buf_clear(&objects);
        buf_clear(&classes);
        int rc = bench_interrupts ? api_turn(&r->api) : 0;
        if (!rc) rc = run_expand(r, step, t->source, i, &objects, &classes);
        if (!rc) rc = create_priority_classes(r, &classes, &p->classes);
        if (rc) return rc;
        p->bytes += objects.len;
        if (!i || (p->bytes < PREPARED_BYTES_MAX && i < PREPARED_OBJECTS_MAX))
            t->kept[t->kept_count++] = settings_keep(r->arena, &objects);
    }
    return 0;
}

/* Sends the object as a dry run. Only a verdict on the object itself counts, because other rejections may be due to
 * objects that earlier steps have not created yet. */
static int validate_object(struct run *r, const struct plan_step *step, const char *file,
                           struct mp object, struct preparation *p)
{
    buf_auto struct buf path = BUF_INIT, answer = BUF_INIT;
    struct mp kind = mp_get(object, "kind");
    p->defines_kinds |= mp_is(kind, "CustomResourceDefinition");
    if (!run_discover(r, object) && p->defines_kinds) return r->api.err.code;
    int rc = run_path(r, object, step->ns, (struct str){0}, &path);
    if (rc) return rc;
    buf_puts(&path, "?dryRun=All&fieldValidation=Strict");
    int status = api_call(&r->api, "POST", path.data, FIELD_VALUE(NULL, object), &answer);
    struct mp details = mp_get(mp_read_buf(&answer), "details");
    if (status == 404 && !mp_str(mp_get(details, "name")).n)
        return api_fail(&r->api, E_UNSUPPORTED, "%s: the cluster does not serve %.*s %.*s", file,
                        STR_ARGS(mp_str(mp_get(object, "apiVersion"))), STR_ARGS(kind.s));
    if (status != 400 && status != 422) return r->api.err.code;
    return api_fail(&r->api, E_UNSUPPORTED, "%s: %.*s", file,
                    STR_ARGS(mp_str(mp_get(mp_read_buf(&answer), "message"))));
}

static int prepare_step(struct run *r, const struct plan_step *step, struct preparation *p)
{
    const struct step_templates *sources = &r->workload->templates[step->index];
    struct prepared_template *all = arena_array(r->arena, struct prepared_template, sources->count);
    r->templates[step->index] = all;
    if (step->opcode == STEP_CREATE_NAMESPACES) return 0;
    /* Volumes and their pods are incomplete until they are created, and an update may be valid only as an update. Pod
     * sets share their template. */
    bool validates = step->opcode != STEP_UPDATE_ANY && step->opcode != STEP_OPERATIONS &&
                     !step->claim_path && (!step->index || step[-1].number != step->number);
    int rc = 0;
    for (size_t i = 0; !rc && i < sources->count; i++) {
        all[i].source = &sources->items[i];
        /* The expansion converts objects only if the cluster does not serve their version. */
        mp_each(it, all[i].source->first) run_discover(r, it.value);
        rc = expand_template(r, step, &all[i], p);
        if (rc || !validates) continue;
        for (struct mp_iter it = mp_items(all[i].kept[0]); !rc && mp_iter_next(&it);)
            rc = validate_object(r, step, all[i].source->path, it.value, p);
    }
    return rc;
}

int run_prepare(struct run *r)
{
    const struct workload_plan *plan = &r->workload->plan;
    if (r->workload->scheduler && r->cluster->temporary)
        return api_fail(
            &r->api, E_UNSUPPORTED,
            "its pods need the scheduler %s; use --kubeconfig with a cluster that has it",
            r->workload->scheduler);
    struct preparation p = {0};
    r->adaptation.updated = r->workload->updates_pods;
    r->templates = arena_array(r->arena, struct prepared_template *, plan->step_count);
    int rc = pod_tracker_start(&r->tracker, r->workload->waits_for_serving);
    if (!rc) rc = create_namespaces(r);
    if (!rc) rc = check_other_nodes(r);
    for (size_t i = 0; !rc && i < plan->step_count; i++) {
        const struct plan_step *step = &plan->steps[i];
        rc = prepare_step(r, step, &p);
        if (rc) error_wrap(&r->api.err, rc, "step %zu (%s)", step->number, step->opcode_name);
    }
    map_free(&p.classes);
    return rc;
}
