/* Evaluates one HorizontalPodAutoscaler. It finds the target, computes the metrics, applies the scaling rules, writes
 * the target's new replica count, and then reports the outcome in the HPA's status. */
#include "actors/controllers/autoscaler/autoscaler_internal.h"
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/object_body.h"
#include "base/mem.h"
#include "proto/object/condition.h"
#include "proto/object/edit.h"
#include "proto/object/object_fields.h"
#include "proto/scalar/timefmt.h"
#include "proto/schema/schema_levels.h"

#include <stdio.h>

#define SCALED_TO_ZERO "ScaledToZero"

/* The state of one evaluation. It exists until the update of the target has been applied or rejected. */
struct evaluation {
    struct autoscaler *controller;
    struct object *hpa; /* The evaluation holds a reference to the HPA. */
    struct doc *status; /* The new status, as far as it has been built. */
    uint64_t cause;
    int32_t current, desired;
    bool has_announced_zero; /* The status in the log is newer than that of `hpa`. */
    char reason[200];        /* The reason for scaling, which is shown in the Event. */
};

/* --- status and Events --- */

static void set_condition(struct evaluation *e, const char *type, bool value, const char *reason,
                          const char *format, ...) __attribute__((format(printf, 5, 6)));

static void set_condition(struct evaluation *e, const char *type, bool value, const char *reason,
                          const char *format, ...)
{
    buf_auto struct buf message = BUF_INIT;
    va_list args;
    va_start(args, format);
    buf_vprintf(&message, format, args);
    va_end(args);
    e->status = status_update_condition(e->status, type, value ? STR("True") : STR("False"),
                                        str_of(reason), buf_str(&message),
                                        controller_wall_s(e->controller->reconciler.system));
}

/* Sets a condition to False, and returns whether that changed the status. An Event is recorded only on a change,
 * because evaluations are frequent. */
static bool set_failure(struct evaluation *e, const char *type, const char *reason,
                        const char *event, const char *prefix, const char *why)
{
    struct doc *before = doc_ref(e->status);
    set_condition(e, type, false, reason, "%s%s", prefix, why);
    bool news = !doc_equal(before, e->status);
    if (news) recorder_event(e->controller->recorder, e->hpa, "Warning", event, "%s", why);
    doc_unref(before);
    return news;
}

/* Sets a field of the new status, or removes it if `value` is NULL. */
static void set_field(struct evaluation *e, const char *field, const struct buf *value)
{
    struct doc *next = edit_doc(e->status, field, value ? buf_str(value) : (struct str){0});
    doc_unref(e->status);
    e->status = next;
}

static void set_number(struct evaluation *e, const char *field, int64_t number)
{
    buf_auto struct buf value = BUF_INIT;
    mp_put_int(&value, number);
    set_field(e, field, &value);
}

static void set_scale_time(struct evaluation *e)
{
    char now[TIME_TEXT];
    buf_auto struct buf value = BUF_INIT;
    time_format_s(controller_wall_s(e->controller->reconciler.system), now);
    mp_put_z(&value, now);
    set_field(e, "lastScaleTime", &value);
}

static void evaluation_free(struct evaluation *e)
{
    doc_unref(e->status);
    object_unref(e->hpa);
    mem_free(e);
}

/* Returns whether the status has changed enough to be written to the log. Usage changes constantly, so a change to
 * status.currentMetrics alone is written only if a metric has moved by a tenth of its target. */
static bool status_is_news(const struct object *hpa, const struct doc *status, uint64_t level)
{
    buf_auto struct buf stored = BUF_INIT; /* The cluster level may drop some fields. */
    schema_fit_level(hpa->id->kind, true, doc_root(status), level, &stored);
    struct mp before = doc_root(status_doc(hpa->status)), after = mp_read_buf(&stored);
    if (before.type != MP_MAP || before.count != after.count) return true;
    mp_each(it, after) {
        struct mp was = mp_get_str(before, it.key);
        if (mp_same(was, it.value)) continue;
        if (!str_is(it.key, "currentMetrics")) return true;
        if (metrics_moved(doc_path(hpa->body, "spec.metrics"), was, it.value)) return true;
    }
    return false;
}

/* The conditions that this evaluation has not touched are still its verdict, so they get the generation too. */
static void set_generation(struct evaluation *e)
{
    int64_t generation = (int64_t)object_generation(e->hpa);
    record_list_auto struct record_list conditions = {0};
    mp_each(it, doc_path(e->status, "conditions"))
        record_list_add(&conditions,
                        FIELD_EDIT(NULL, it.value, FIELD_INT("observedGeneration", generation)));
    doc_auto struct doc *before = e->status;
    e->status = edit_field(before, FIELD_LIST("conditions", &conditions));
    set_number(e, "observedGeneration", generation);
}

static void send_status(struct evaluation *e)
{
    struct reconciler *r = &e->controller->reconciler;
    struct command *c = command_on(COMMAND_STATUS, e->hpa, r->queue.user, e->cause);
    c->status = doc_ref(e->status);
    system_send(r->system, c);
}

/* Writes the status if it has changed, and frees the evaluation. */
static void evaluation_finish(struct evaluation *e)
{
    set_number(e, "currentReplicas", e->current);
    set_number(e, "desiredReplicas", e->desired);
    set_generation(e);
    const uint64_t level = system_level(e->controller->reconciler.system);
    if (e->has_announced_zero || status_is_news(e->hpa, e->status, level)) send_status(e);
    evaluation_free(e);
}

/* --- scaling the target --- */

/* This condition tells a target that the HPA may scale up again from one that somebody has paused. */
static void set_scaled_to_zero(struct evaluation *e, bool value)
{
    if (value)
        set_condition(e, SCALED_TO_ZERO, true, "ScaledToZero",
                      "the HPA controller scaled the workload to zero");
    else if (doc_condition(e->status, SCALED_TO_ZERO).type != MP_END)
        set_condition(e, SCALED_TO_ZERO, false, "NotScaledToZero",
                      "the HPA controller did not scale the workload to zero");
}

static void on_scaled(struct command *command, const struct result *r)
{
    struct evaluation *e = command->data;
    struct autoscaler *c = e->controller;
    struct scaler *s = map_get(&c->scalers, &e->hpa->id->uid, sizeof e->hpa->id->uid);
    set_scaled_to_zero(e, r->http < 400 ? !e->desired : !e->current);
    if (r->http == 409) {
        if (e->has_announced_zero) send_status(e);
        /* The target has changed since it was read, so the HPA is evaluated again. */
        if (s) s->next_ms = 0;
        work_queue_add(&c->reconciler.queue, kind_hpa, e->hpa->id->ns, object_name(e->hpa),
                       e->cause);
        evaluation_free(e);
        return;
    }
    if (r->http < 400) {
        if (s)
            scaling_done(&s->history, e->current, e->desired,
                         controller_now_ms(c->reconciler.system));
        set_condition(e, "AbleToScale", true, "SucceededRescale",
                      "the HPA controller was able to update the target scale to %d", e->desired);
        set_scale_time(e);
        recorder_event(c->recorder, e->hpa, "Normal", "SuccessfulRescale",
                       "New size: %d; reason: %s", e->desired, e->reason);
    } else {
        set_condition(e, "AbleToScale", false, "FailedUpdateScale",
                      "the HPA controller was unable to update the target scale: %s", r->message);
        recorder_event(c->recorder, e->hpa, "Warning", "FailedRescale",
                       "New size: %d; reason: %s; error: %s", e->desired, e->reason, r->message);
        e->desired = (int32_t)mp_i64(status_path(e->hpa->status, "desiredReplicas"), e->current);
    }
    evaluation_finish(e);
}

static void scale(struct evaluation *e, const struct scale_target *target)
{
    struct autoscaler *c = e->controller;
    /* The condition is written first. If the leader failed between the two writes in the other order, the workload
     * would look paused and stay down. */
    if (!e->desired) {
        set_scaled_to_zero(e, true);
        set_generation(e);
        send_status(e);
        e->has_announced_zero = true;
    }
    /* The command is rejected if the target has changed since it was read. */
    struct command *command =
        command_on_version(COMMAND_UPDATE, target->object, c->reconciler.queue.user, e->cause);
    command->body = scale_target_body(target, e->desired);
    command->field_manager = NULL; /* The body already has its managedFields. */
    command->subresource = "scale";
    command->done = on_scaled;
    command->data = e;
    system_send(c->reconciler.system, command);
}

/* --- the decision --- */

static void set_reason(struct evaluation *e, const char *text, const char *more)
{
    snprintf(e->reason, sizeof e->reason, "%s%s", text, more);
}

/* Returns false, and records the failure, if the target has no selector or another HPA selects some of the same
 * pods. */
static bool check_selector(struct evaluation *e, const struct scaler *s)
{
    if (!s->selector) {
        set_failure(e, "ScalingActive", "InvalidSelector", "SelectorRequired", "",
                    "the HPA target's scale is missing a selector");
        return false;
    }
    const struct ident *rival = s->summary.rival;
    if (!rival) return true;
    mem_auto char *why =
        mem_printf("pods by selector %.*s are controlled by multiple HPAs: [%s/%s %s/%s]",
                   (int)s->selector_text.len, s->selector_text.len ? s->selector_text.data : "",
                   s->id->ns, s->id->name, rival->ns, rival->name);
    set_failure(e, "ScalingActive", "AmbiguousSelector", "AmbiguousSelector", "", why);
    return false;
}

/* Computes e->desired from the metrics and the scaling rules. Returns false if the metrics give no replica count. */
static bool follow_metrics(struct evaluation *e, struct scaler *s,
                           const struct scaling_rules *rules)
{
    struct metrics_result m = {0};
    metrics_evaluate(s, e->hpa, e->current, &m);
    set_field(e, "currentMetrics", &m.statuses);
    buf_free(&m.statuses);
    if (m.replicas < 0) {
        if (set_failure(e, "ScalingActive", m.failure, m.failure,
                        "the HPA was unable to compute the replica count: ", m.why.text))
            recorder_event(e->controller->recorder, e->hpa, "Warning",
                           "FailedComputeMetricsReplicas",
                           "invalid metrics (%u invalid out of %u), first error is: %s", m.failed,
                           m.count, m.why.text);
        return false;
    }
    set_condition(e, "ScalingActive", true, "ValidMetricFound",
                  "the HPA was able to successfully calculate a replica count from %s", m.reason);
    uint64_t now_ms = controller_now_ms(e->controller->reconciler.system);
    struct scaling_decision d = scaling_decide(&s->history, rules, e->current, m.replicas, now_ms);
    set_condition(e, "AbleToScale", true, d.stabilized.reason, "%s", d.stabilized.message);
    set_condition(e, "ScalingLimited", d.limited.holds, d.limited.reason, "%s", d.limited.message);
    if (m.replicas > e->current)
        set_reason(e, m.reason, " above target");
    else
        set_reason(e, "All metrics below target", "");
    e->desired = d.replicas;
    return true;
}

static struct scaling_rules rules_of(const struct object *hpa)
{
    struct mp spec = doc_path(hpa->body, "spec");
    return (struct scaling_rules){.min = (int32_t)mp_i64(mp_get(spec, "minReplicas"), 1),
                                  .max = (int32_t)mp_i64(mp_get(spec, "maxReplicas"), 1),
                                  .behavior = mp_get(spec, "behavior")};
}

/* Returns whether the metrics decide how many pods a target without any needs. */
static bool wakes_by_metrics(const struct object *hpa)
{
    return status_condition_is_true(hpa->status, SCALED_TO_ZERO) && !rules_of(hpa).min;
}

/* Sets e->desired. Returns false if the desired replica count cannot be determined. */
static bool decide(struct evaluation *e, struct scaler *s)
{
    struct scaling_rules rules = rules_of(e->hpa);
    if (e->current) set_scaled_to_zero(e, false);
    if (!e->current && !status_condition_is_true(e->hpa->status, SCALED_TO_ZERO)) {
        set_condition(e, "ScalingActive", false, "ScalingDisabled",
                      "scaling is disabled since the replica count of the target is zero");
        e->desired = 0;
    } else if (e->current > rules.max) {
        set_reason(e, "Current number of replicas above Spec.MaxReplicas", "");
        e->desired = rules.max;
    } else if (e->current < rules.min) {
        set_reason(e, "Current number of replicas below Spec.MinReplicas", "");
        e->desired = rules.min;
    } else {
        return check_selector(e, s) && follow_metrics(e, s, &rules);
    }
    set_field(e, "currentMetrics", NULL); /* The metrics were not evaluated. */
    return true;
}

/* Gathers the pods and the metrics on which the decision depends. */
static enum evaluation_result gather(struct scaler *s, struct object *hpa, int32_t replicas,
                                     struct work_item *item)
{
    struct autoscaler *c = s->controller;
    if (!scaler_find_pods(s, item)) return EVALUATION_YIELDS;
    if (s->asked_for != hpa->body && scaler_needs_nodes(c, hpa) &&
        !scaler_knows_nodes(c, s, controller_now_ms(c->reconciler.system)))
        return EVALUATION_WAITS;
    if ((!replicas && !wakes_by_metrics(hpa)) || !s->selector) return EVALUATION_DONE;
    if (!scaler_has_answers(s, hpa, item->cause)) return EVALUATION_WAITS;
    if (!scaler_summarize_pods(s, item)) return EVALUATION_YIELDS;
    return s->summary.rival || metrics_collect(s, hpa, item) ? EVALUATION_DONE : EVALUATION_YIELDS;
}

enum evaluation_result evaluate(struct autoscaler *c, struct scaler *s, struct object *hpa,
                                struct work_item *item)
{
    struct reconciler *r = &c->reconciler;
    struct scale_target target = {0};
    struct error err = {0};
    int rc = scale_target_find(r->world, hpa->id->ns, doc_path(hpa->body, "spec.scaleTargetRef"),
                               &target, &err);
    scaler_select(c, s, target.selector); /* This takes ownership of the selector. */
    enum evaluation_result result = rc ? EVALUATION_DONE : gather(s, hpa, target.replicas, item);
    if (result != EVALUATION_DONE) return result;
    struct evaluation *e = mem_new(struct evaluation);
    *e = (struct evaluation){
        .controller = c,
        .hpa = object_ref(hpa),
        .status = hpa->status.form ? doc_ref(status_doc(hpa->status)) : doc_empty(),
        .cause = item->cause,
        .current = target.replicas,
        .desired = (int32_t)mp_i64(status_path(hpa->status, "desiredReplicas"), 0)};
    if (rc) {
        e->current = (int32_t)mp_i64(status_path(hpa->status, "currentReplicas"), 0);
        set_failure(e, "AbleToScale", "FailedGetScale", "FailedGetScale",
                    "the HPA controller was unable to get the target's current scale: ", err.text);
    } else {
        set_condition(e, "AbleToScale", true, "SucceededGetScale",
                      "the HPA controller was able to get the target's current scale");
        if (decide(e, s) && e->desired != e->current) {
            scale(e, &target);
            return EVALUATION_DONE;
        }
    }
    evaluation_finish(e);
    return EVALUATION_DONE;
}
