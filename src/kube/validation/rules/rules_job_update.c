/* Validation rules for updates to a Job, which define the fields that may change after creation. */
#include "kube/validation/rules/rules_internal.h"

#include "base/mem.h"
#include "proto/object/condition.h"

/* Returns whether the Job is suspended and has no pods left. Only then may its pod template change. */
static bool job_rests(struct mp job)
{
    struct mp status = mp_get(job, "status");
    return mp_bool(mp_path(job, "spec.suspend"), false) &&
           mp_i64(mp_get(status, "active"), 0) == 0 &&
           (mp_get(status, "startTime").type == MP_END ||
            condition_is_true(mp_get(status, "conditions"), STR("Suspended")));
}

/* Returns whether two pod specs are equal apart from their scheduling constraints and the resources of their
 * containers. */
static bool job_same_pods(struct mp now, struct mp old)
{
    static const char *const mutable_fields[] = {
        "affinity",    "containers", "initContainers", "nodeSelector", "schedulingGates",
        "tolerations", NULL};
    static const char *const lists[] = {"containers", "initContainers"};
    bool same = pod_same_except(now, old, mutable_fields) && pod_same_but_node_affinity(now, old);
    for (size_t i = 0; i < COUNT_OF(lists); i++)
        same &= pod_same_containers(mp_get(now, lists[i]), mp_get(old, lists[i]), "resources");
    return same;
}

static void job_template(struct checker *c, struct mp job, struct mp old)
{
    struct mp now = mp_path(job, "spec.template"), before = mp_path(old, "spec.template");
    if (mp_same(now, before)) return;
    if (!job_rests(old))
        check_invalid(c, "spec.template", now, "field is immutable");
    else if (!job_same_pods(mp_get(now, "spec"), mp_get(before, "spec")))
        check_invalid(c, "spec.template.spec", mp_get(now, "spec"), "field is immutable");
}

/* `completions` may change only in an indexed Job, and the new value must equal `parallelism`. */
static void job_completions(struct checker *c, struct mp now, struct mp old)
{
    struct mp completions = mp_get(now, "completions"), before = mp_get(old, "completions");
    if (completions.type == before.type && mp_i64(completions, 0) == mp_i64(before, 0)) return;
    if (!mp_is(mp_get(now, "completionMode"), "Indexed"))
        check_invalid(c, "spec.completions", completions, "field is immutable");
    else if (completions.type != MP_END &&
             mp_i64(completions, 0) != mp_i64(mp_get(now, "parallelism"), 0))
        check_invalid(c, "spec.completions", completions,
                      "can only be modified in tandem with spec.parallelism");
}

/* Checks an update of a Job. These restrictions do not apply to the job template of a CronJob. */
check_fn check_job_update;
void check_job_update(struct checker *c, const struct check_scope *at)
{
    static const char *const fixed[] = {"selector", "podFailurePolicy", "backoffLimitPerIndex",
                                        "managedBy", "successPolicy"};
    if (at->old.type != MP_MAP) return;
    struct mp spec = check_get(at, "spec"), old = mp_get(at->old, "spec");
    struct mp mode = mp_get(spec, "completionMode");
    job_completions(c, spec, old);
    if (mp_is(mode, "Indexed") != mp_is(mp_get(old, "completionMode"), "Indexed"))
        check_invalid(c, "spec.completionMode", mode, "field is immutable");
    for (size_t i = 0; i < COUNT_OF(fixed); i++) {
        struct mp now = mp_get(spec, fixed[i]), before = mp_get(old, fixed[i]);
        if ((now.type == MP_END && before.type == MP_END) || mp_same(now, before)) continue;
        mem_auto char *sub = mem_printf("spec.%s", fixed[i]);
        check_invalid(c, sub, now, "field is immutable");
    }
    job_template(c, at->object, at->old);
}
