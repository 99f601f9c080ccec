/* Computes and writes the status of a PodDisruptionBudget, which says how many of its pods may currently be evicted. */
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/controller.h"
#include "actors/controllers/disruption/disruption_internal.h"
#include "proto/object/disruption_budget.h"
#include "proto/object/object_fields.h"
#include "proto/scalar/int_or_percent.h"
#include "proto/scalar/timefmt.h"

/* If a pod still exists this long after its eviction was granted, the eviction is assumed not to have happened. */
enum { GRANT_S = 120 };
/* The interval at which budgets with custom controllers are recounted. A budget is not notified when a CRD
 * gains or loses a scale subresource. */
enum { RECOUNT_MS = 60 * 1000 };

struct budget_counts {
    int64_t expected, desired, healthy, allowed;
};

/* Returns whether the budget depends on the replica counts of the pods' controllers. Only an integer minAvailable does
 * not. */
static bool budget_needs_scale(const struct budget *b)
{
    return doc_path(b->object->body, "spec.maxUnavailable").type != MP_END ||
           doc_path(b->object->body, "spec.minAvailable").type == MP_STR;
}

/* Fills in out->expected and out->desired. Returns false if the expected number of pods is unknown. */
static bool budget_expect(const struct budget *b, struct budget_counts *out, struct error *why)
{
    struct mp min = doc_path(b->object->body, "spec.minAvailable"),
              max = doc_path(b->object->body, "spec.maxUnavailable");
    *out = (struct budget_counts){0};
    if (budget_needs_scale(b)) {
        if (!budget_scale(b, &out->expected, why)) return false;
    } else if (min.type != MP_END) {
        out->expected = (int64_t)b->pods.count;
    }
    if (max.type != MP_END)
        out->desired = out->expected - int_or_percent(max, out->expected, true);
    else
        out->desired = int_or_percent(min, out->expected, true);
    if (out->desired < 0) out->desired = 0;
    return true;
}

/* Lists the evictions that were granted but have not happened yet, and subtracts their pods from *healthy. */
static void list_granted(struct budget *b, struct work_item *item, struct record_list *out,
                         int64_t *healthy)
{
    struct disruption *c = b->controller;
    struct mp granted = status_path(b->object->status, "disruptedPods");
    mp_each(it, granted) {
        int64_t at_us = 0;
        const struct object *pod = world_get(c->reconciler.world, kind_pod, b->ns, it.key);
        if (!pod || pod->deleted_s || !map_get(&b->pods, &pod->id->uid, sizeof pod->id->uid))
            continue;
        /* The time of the grant comes from the log, so it is compared with the wall clock. */
        if (!time_parse(mp_str(it.value), &at_us)) continue;
        int64_t left_s = at_us / 1000000 + GRANT_S - controller_wall_s(c->reconciler.system);
        if (left_s <= 0) {
            recorder_event(c->recorder, pod, "Warning", "NotDeleted",
                           "Pod was expected by PDB %s/%s to be deleted but it wasn't", b->ns,
                           b->object->id->name);
            continue;
        }
        work_item_requeue_at(item, item->queue->now_ms + (uint64_t)left_s * 1000);
        record_list_add_pair(out, it.key, FIELD_VALUE(NULL, it.value));
        if (pod_is_healthy(pod)) --*healthy;
    }
}

static struct doc *status_of(struct budget *b, struct work_item *item, struct budget_counts *counts)
{
    record_list_auto struct record_list granted = {0};
    counts->healthy = b->healthy;
    list_granted(b, item, &granted, &counts->healthy);
    counts->allowed = counts->healthy - counts->desired;
    if (counts->expected <= 0 || counts->allowed < 0) counts->allowed = 0;
    return RECORD_DOC(FIELD_INT("currentHealthy", counts->healthy),
                      FIELD_INT("desiredHealthy", counts->desired),
                      OMIT_EMPTY(FIELD_MAP("disruptedPods", FIELD_PAIRS(&granted))),
                      FIELD_INT("disruptionsAllowed", counts->allowed),
                      FIELD_INT("expectedPods", counts->expected),
                      FIELD_INT("observedGeneration", b->object->generation),
                      FIELD_COPY("conditions", doc_root(status_doc(b->object->status))));
}

/* While the number of expected pods is unknown, no pod may be evicted. */
static struct doc *status_unknown(const struct budget *b)
{
    return record_doc(FIELD_EDIT(NULL, doc_root(status_doc(b->object->status)),
                                 FIELD_INT("disruptionsAllowed", 0)));
}

static enum budget_problem problem_of(const struct budget *b, bool scale_known)
{
    if (!scale_known) return BUDGET_SCALE_UNKNOWN;
    if (!b->pods.count) return BUDGET_NO_PODS;
    return b->uncontrolled && budget_needs_scale(b) ? BUDGET_UNMANAGED_PODS : BUDGET_FINE;
}

static void report_problem(struct budget *b, enum budget_problem problem, const struct error *why)
{
    struct recorder *recorder = b->controller->recorder;
    if (problem == b->reported) return;
    b->reported = problem;
    if (problem == BUDGET_SCALE_UNKNOWN)
        recorder_event(recorder, b->object, "Warning", "CalculateExpectedPodCountFailed",
                       "Failed to calculate the number of expected pods: %s", why->text);
    else if (problem == BUDGET_NO_PODS)
        recorder_event(recorder, b->object, "Normal", "NoPods", "No matching pods found");
    else if (problem == BUDGET_UNMANAGED_PODS)
        recorder_event(recorder, b->object, "Warning", "UnmanagedPods",
                       "Some of the selected pods have no controller, so they are missing from the "
                       "expected pods. "
                       "To account for them, set spec.minAvailable to an integer.");
}

void budget_write_status(struct budget *b, struct work_item *item)
{
    struct budget_counts counts;
    struct error why = {0};
    if (!budget_find_pods(b, item)) return;
    if (budget_needs_scale(b) && !budget_read_controllers(b, item)) return;
    bool known = budget_expect(b, &counts, &why);
    report_problem(b, problem_of(b, known), &why);
    if (!known || (budget_needs_scale(b) && !list_empty(&b->custom)))
        work_item_requeue_at(item, item->queue->now_ms + RECOUNT_MS);
    struct doc *status =
        budget_with_condition(known ? status_of(b, item, &counts) : status_unknown(b),
                              known ? NULL : why.text, controller_wall_s(item->queue->system));
    if (status_same(b->object->status, status)) {
        doc_unref(status);
        return;
    }
    /* The version precondition is needed because a concurrent eviction may decrement the budget. */
    struct command *command =
        command_on_version(COMMAND_STATUS, b->object, item->queue->user, item->cause);
    command->status = status;
    work_item_send(item, command);
}
