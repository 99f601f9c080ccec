/* The status of a job that another controller runs (spec.managedBy): clients rely on its conditions
 * and counters as on those of the built-in controller. */
#include "proto/validation/rules/rules_internal.h"

#include "base/map.h"
#include "base/mem.h"
#include "proto/object/condition.h"

static bool status_has(struct mp status, const char *condition)
{
    return condition_is_true(mp_get(status, "conditions"), str_of(condition));
}

static void status_wrong_condition(struct checker *c, const char *why)
{
    check_add(c, "FieldValueInvalid", "status.conditions", "Invalid value: %s", why);
}

static void status_conditions(struct checker *c, struct mp now, struct mp old)
{
    static const struct {
        const char *is, *other;
        bool together; /* they need each other, or exclude each other */
        const char *why;
    } pairs[] = {
        {"Complete", "Failed", false, "cannot set Complete=True and Failed=true conditions"},
        {"Complete", "FailureTarget", false,
         "cannot set Complete=True and FailureTarget=true conditions"},
        {"SuccessCriteriaMet", "Failed", false,
         "cannot set SuccessCriteriaMet=True and Failed=true conditions"},
        {"SuccessCriteriaMet", "FailureTarget", false,
         "cannot set SuccessCriteriaMet=True and FailureTarget=true conditions"},
        {"Failed", "FailureTarget", true,
         "cannot set Failed=True condition without the FailureTarget=true condition"},
        {"Complete", "SuccessCriteriaMet", true,
         "cannot set Complete=True condition without the SuccessCriteriaMet=true condition"},
    };
    static const char *const lasting[] = {"Failed", "Complete", "FailureTarget",
                                          "SuccessCriteriaMet"};
    for (size_t i = 0; i < COUNT_OF(pairs); i++)
        if (status_has(now, pairs[i].is) && status_has(now, pairs[i].other) != pairs[i].together)
            status_wrong_condition(c, pairs[i].why);
    for (size_t i = 0; i < COUNT_OF(lasting); i++) {
        mem_auto char *why =
            mem_printf("cannot disable the terminal %s=True condition", lasting[i]);
        if (status_has(old, lasting[i]) && !status_has(now, lasting[i]))
            status_wrong_condition(c, why);
    }
}

static void status_counters(struct checker *c, struct mp now, struct mp old)
{
    int64_t failed = mp_i64(mp_get(now, "failed"), 0); /* a zero may be missing */
    struct mp ready = mp_get(now, "ready");
    if (failed < mp_i64(mp_get(old, "failed"), 0))
        check_add(c, "FieldValueInvalid", "status.failed",
                  "Invalid value: %lld: cannot decrease the failed counter", (long long)failed);
    if (mp_i64(ready, 0) > mp_i64(mp_get(now, "active"), 0))
        check_invalid(c, "status.ready", ready, "cannot set more ready pods than active");
}

static void status_of_finished(struct checker *c, struct mp now)
{
    struct mp active = mp_get(now, "active"), ending = mp_get(now, "terminating");
    struct mp uncounted = mp_get(now, "uncountedTerminatedPods");
    if (mp_i64(active, 0) > 0)
        check_invalid(c, "status.active", active, "active>0 is invalid for finished job");
    if (mp_i64(ending, 0) > 0)
        check_invalid(c, "status.terminating", ending, "terminating>0 is invalid for finished job");
    if (mp_get(uncounted, "succeeded").count || mp_get(uncounted, "failed").count)
        check_invalid(c, "status.uncountedTerminatedPods", uncounted,
                      "must be empty for finished job");
    if (mp_get(now, "startTime").type == MP_END)
        check_required(c, "status.startTime", "startTime is required for finished job");
}

check_fn check_managed_job;
void check_managed_job(struct checker *c, const struct check_scope *at)
{
    struct mp manager = mp_get(check_get(at, "spec"), "managedBy");
    struct mp now = check_get(at, "status"), old = mp_get(at->old, "status");
    struct mp ended = mp_get(now, "completionTime");
    if (!c->subresource || manager.type == MP_END || mp_is(manager, "kubernetes.io/job-controller"))
        return;
    bool complete = status_has(now, "Complete");
    status_conditions(c, now, old);
    status_counters(c, now, old);
    if (complete || status_has(now, "Failed")) status_of_finished(c, now);
    if (complete && ended.type == MP_END)
        check_required(c, "status.completionTime", "completionTime is required for Complete jobs");
    if (!complete && ended.type != MP_END)
        check_invalid(c, "status.completionTime", ended,
                      "cannot set completionTime when there is no Complete=True condition");
}

/* Each pod is in one of the lists, once. */
check_fn check_uncounted_pods;
void check_uncounted_pods(struct checker *c, const struct check_scope *at)
{
    static const char *const lists[] = {"succeeded", "failed"};
    struct map seen = {0};
    for (size_t i = 0; c->subresource && i < COUNT_OF(lists); i++) {
        unsigned k = 0;
        for (struct mp_iter it = mp_items(check_get(at, lists[i])); mp_iter_next(&it); k++) {
            struct str uid = mp_str(it.value);
            mem_auto char *sub = mem_printf("%s[%u]", lists[i], k);
            if (!uid.n)
                check_invalid(c, sub, it.value, "must not be empty");
            else if (map_put(&seen, uid.p, uid.n, &seen))
                check_duplicate(c, sub, uid);
        }
    }
    map_free(&seen);
}
