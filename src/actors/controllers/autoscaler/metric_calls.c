/* Queries the aggregated metrics APIs before an HPA is evaluated. They are served by adapters for custom and external
 * metrics, or by a server that has replaced the masters' built-in metrics.k8s.io. */
#include "actors/controllers/autoscaler/autoscaler_internal.h"
#include "actors/system/api_call.h"
#include "base/mem.h"

enum {
    /* While this many requests are in flight for all HPAs together, further HPAs wait. */
    CALLS_MAX = 128,
    CALLS_OF_ONE = 64,
};

/* Returns the server that has replaced the built-in resource metrics, or NULL. Both versions have the same fields. */
static struct object *resources_service(struct system *system)
{
    struct object *service = api_call_service(system, STR("v1beta1.metrics.k8s.io"));
    return service ? service : api_call_service(system, STR("v1.metrics.k8s.io"));
}

static void put_selector(struct mp label_selector, struct buf *text)
{
    struct selector *selector = NULL;
    if (label_selector.type == MP_MAP && !selector_from_doc(label_selector, &selector, NULL))
        selector_format(selector, text);
    selector_free(selector);
}

static struct api_call *call_new(const struct scaler *s, struct object *service, const char *rest)
{
    mem_auto char *path = mem_printf("/namespaces/%s/%s", s->id->ns, rest);
    struct api_call *call = api_call_new(service, s->controller->reconciler.queue.user, path);
    call->params[0].name = "labelSelector";
    call->params[1].name = "metricLabelSelector";
    return call;
}

static struct api_call *about_pods(const struct scaler *s, struct api_call *call)
{
    buf_append(&call->params[0].value, s->selector_text.data, s->selector_text.len);
    return call;
}

/* These functions build the request for each type of metric. They return NULL without an error if the masters have the
 * values themselves. */

static struct api_call *ask_resources(const struct scaler *s)
{
    struct object *service = resources_service(s->controller->reconciler.system);
    return service ? about_pods(s, call_new(s, service, "pods")) : NULL;
}

/* Returns the path segment for a described object, such as "services/web" or "ingresses.networking.k8s.io/shop". For
 * the namespace itself, the segment is "metrics". */
static char *described_path(const struct scaler *s, struct mp reference, struct error *err)
{
    struct str name = mp_str(mp_get(reference, "name"));
    const struct kind *kind = scale_reference_kind(s->controller->reconciler.world, reference, err);
    if (!kind) return NULL;
    return kind == kind_namespace ? mem_strdup("metrics")
                                  : mem_printf("%s/%.*s", kind->key, STR_ARGS(name));
}

static struct api_call *ask_custom(const struct scaler *s, struct mp source, bool of_pods,
                                   struct error *err)
{
    struct system *system = s->controller->reconciler.system;
    struct object *service = api_call_service(system, STR("v1beta2.custom.metrics.k8s.io"));
    if (!service) service = api_call_service(system, STR("v1beta1.custom.metrics.k8s.io"));
    if (!service) {
        error_set(err, E_UNSUPPORTED, "no custom metrics API (custom.metrics.k8s.io) registered");
        return NULL;
    }
    struct str name = mp_str(mp_path(source, "metric.name"));
    mem_auto char *of =
        of_pods ? mem_strdup("pods/*") : described_path(s, mp_get(source, "describedObject"), err);
    if (!of) return NULL;
    mem_auto char *rest = mem_printf("%s/%.*s", of, STR_ARGS(name));
    struct api_call *call = call_new(s, service, rest);
    put_selector(mp_path(source, "metric.selector"), &call->params[1].value);
    return of_pods ? about_pods(s, call) : call;
}

static struct api_call *ask_external(const struct scaler *s, struct mp source, struct error *err)
{
    struct object *service =
        api_call_service(s->controller->reconciler.system, STR("v1beta1.external.metrics.k8s.io"));
    if (!service) {
        error_set(err, E_UNSUPPORTED,
                  "no external metrics API (external.metrics.k8s.io) registered");
        return NULL;
    }
    struct str name = mp_str(mp_path(source, "metric.name"));
    mem_auto char *rest = mem_printf("%.*s", STR_ARGS(name));
    struct api_call *call = call_new(s, service, rest);
    put_selector(mp_path(source, "metric.selector"), &call->params[0].value);
    return call;
}

static struct api_call *ask(const struct scaler *s, struct mp metric, struct error *err)
{
    struct mp type = mp_get(metric, "type");
    if (mp_is(type, "Pods")) return ask_custom(s, mp_get(metric, "pods"), true, err);
    if (mp_is(type, "Object")) return ask_custom(s, mp_get(metric, "object"), false, err);
    if (mp_is(type, "External")) return ask_external(s, mp_get(metric, "external"), err);
    return ask_resources(s);
}

/* --- all requests of an HPA --- */

static void call_answered(struct api_call *call)
{
    struct metric_answer *a = call->data;
    struct scaler *s = a->scaler;
    struct autoscaler *c = s->controller;
    a->call = NULL;
    a->doc = doc_ref(call->answer);
    a->err = call->err;
    c->calls--;
    if (--s->answers_missing) return;
    s->next_ms = 0;
    work_queue_add(&c->reconciler.queue, kind_hpa, s->id->ns, str_of(s->id->name), s->asked_cause);
}

void scaler_forget_answers(struct scaler *s)
{
    for (unsigned i = 0; i < s->answer_count; i++) {
        if (s->answers[i].call) s->answers[i].call->done = NULL;
        doc_unref(s->answers[i].doc);
        usage_scope_free(s->answers[i].usage);
    }
    if (s->summary.rival) ident_unref(s->summary.rival);
    s->summary = (struct pod_summary){0};
    s->controller->calls -= s->answers_missing;
    mem_free(s->answers);
    doc_unref(s->asked_for);
    s->answers = NULL;
    s->asked_for = NULL;
    s->answer_count = s->answers_missing = 0;
}

bool scaler_has_answers(struct scaler *s, struct object *hpa, uint64_t cause)
{
    struct autoscaler *c = s->controller;
    struct mp metrics = doc_path(hpa->body, "spec.metrics");
    if (s->asked_for == hpa->body) return !s->answers_missing;
    scaler_forget_answers(s);
    if (c->calls >= CALLS_MAX) return false;
    s->asked_for = doc_ref(hpa->body);
    s->asked_cause = cause;
    s->answers = mem_zalloc((metrics.count + 1UL) * sizeof *s->answers);
    mp_each(it, metrics) {
        struct metric_answer *a = &s->answers[s->answer_count++];
        a->scaler = s;
        if (s->answers_missing == CALLS_OF_ONE)
            error_set(&a->err, E_TOOBIG, "only the first %d metrics are queried", CALLS_OF_ONE);
        else
            a->call = ask(s, it.value, &a->err);
        a->remote = a->call || a->err.code;
        if (!a->call) continue;
        s->answers_missing++;
        c->calls++;
        api_call_start(c->reconciler.system, a->call, call_answered, a);
    }
    return !s->answers_missing;
}

bool scaler_needs_nodes(struct autoscaler *c, const struct object *hpa)
{
    mp_each(it, doc_path(hpa->body, "spec.metrics"))
        if (str_ends(mp_str(mp_get(it.value, "type")), "Resource"))
            return !resources_service(c->reconciler.system);
    return false;
}
