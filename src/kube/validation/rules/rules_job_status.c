/* Validates a Job status that a client or an external controller (spec.managedBy) writes. Its conditions and counters
 * must be as consistent as those of the built-in controller, because other components rely on them. */
#include "kube/validation/rules/rules_internal.h"

#include "base/map.h"
#include "base/mem.h"
#include "proto/object/condition.h"
#include "proto/scalar/timefmt.h"

static bool status_has(struct mp status, const char *condition)
{
    return condition_is_true(mp_get(status, "conditions"), str_of(condition));
}

static void status_wrong_condition(struct checker *c, const char *why)
{
    check_add(c, "FieldValueInvalid", "conditions", "Invalid value: %s", why);
}

static void status_conditions(struct checker *c, struct mp now, struct mp old)
{
    static const struct {
        const char *is, *other;
        /* If true, the condition `is` requires the condition `other`. If false, it excludes it. */
        bool together;
        const char *why;
    } pairs[] = {
        {.is = "Complete",
         .other = "Failed",
         .why = "cannot set Complete=True and Failed=true conditions"},
        {.is = "Complete",
         .other = "FailureTarget",
         .why = "cannot set Complete=True and FailureTarget=true conditions"},
        {.is = "SuccessCriteriaMet",
         .other = "Failed",
         .why = "cannot set SuccessCriteriaMet=True and Failed=true conditions"},
        {.is = "SuccessCriteriaMet",
         .other = "FailureTarget",
         .why = "cannot set SuccessCriteriaMet=True and FailureTarget=true conditions"},
        {.is = "Failed",
         .other = "FailureTarget",
         .together = true,
         .why = "cannot set Failed=True condition without the FailureTarget=true condition"},
        {.is = "Complete",
         .other = "SuccessCriteriaMet",
         .together = true,
         .why = "cannot set Complete=True condition without the SuccessCriteriaMet=true condition"},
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

static void status_never_less(struct checker *c, const struct check_scope *at, const char *field)
{
    /* A counter that is zero may be omitted. */
    int64_t count = mp_i64(check_get(at, field), 0);
    if (count < mp_i64(mp_get(at->old, field), 0))
        check_add(c, "FieldValueInvalid", field,
                  "Invalid value: %lld: cannot decrease the %s counter", (long long)count, field);
}

/* `ready` must not exceed `active`, and the failed and succeeded counters must not decrease. However, `succeeded` may
 * decrease in an indexed Job whose parallelism equals its completions, because that Job can be scaled down and then
 * loses succeeded indexes. */
static void status_counters(struct checker *c, const struct check_scope *at, struct mp spec)
{
    struct mp ready = check_get(at, "ready");
    bool elastic = mp_is(mp_get(spec, "completionMode"), "Indexed") &&
                   mp_same(mp_get(spec, "completions"), mp_get(spec, "parallelism"));
    status_never_less(c, at, "failed");
    if (!elastic) status_never_less(c, at, "succeeded");
    if (mp_i64(ready, 0) > mp_i64(check_get(at, "active"), 0))
        check_invalid(c, "ready", ready, "cannot set more ready pods than active");
}

/* Removes the first interval from a valid list of indexes and stores its bounds. Returns false if the list is empty. */
static bool status_next_interval(struct str *list, uint64_t *from, uint64_t *to)
{
    struct str last, first;
    if (!list->n || !str_split(list, ',', &last) || !str_split(&last, '-', &first)) return false;
    return str_to_u64(first, from) && str_to_u64(last.n ? last : first, to);
}

static void status_overlap(struct checker *c, struct str completed, struct mp failed)
{
    struct str rest = mp_str(failed);
    uint64_t from[2] = {0}, to[2] = {0};
    bool more = status_next_interval(&completed, &from[0], &to[0]) &&
                status_next_interval(&rest, &from[1], &to[1]);
    while (more && (to[0] < from[1] || to[1] < from[0]))
        more = to[0] < from[1] ? status_next_interval(&completed, &from[0], &to[0])
                               : status_next_interval(&rest, &from[1], &to[1]);
    if (!more) return;
    mem_auto char *why = mem_printf("failedIndexes and completedIndexes overlap at index: %llu",
                                    (unsigned long long)(from[0] > from[1] ? from[0] : from[1]));
    check_invalid(c, "failedIndexes", failed, why);
}

static void status_indexes(struct checker *c, const struct check_scope *at, struct mp spec)
{
    struct mp completed = check_get(at, "completedIndexes"),
              failed = check_get(at, "failedIndexes");
    int64_t completions = mp_i64(mp_get(spec, "completions"), INT32_MAX);
    bool readable = check_index_list(c, "completedIndexes", completed, completions);
    readable &= check_index_list(c, "failedIndexes", failed, completions);
    if (!check_empty(completed) && !mp_is(mp_get(spec, "completionMode"), "Indexed"))
        check_invalid(c, "completedIndexes", completed,
                      "cannot set non-empty completedIndexes when non-indexed completion mode");
    if (failed.type != MP_END && mp_get(spec, "backoffLimitPerIndex").type == MP_END)
        check_invalid(c, "failedIndexes", failed,
                      "cannot set non-null failedIndexes when backoffLimitPerIndex is null");
    if (readable) status_overlap(c, mp_str(completed), failed);
}

/* Checks startTime and completionTime. Once set, startTime may change only while the Job is suspended or when it is
 * resumed. */
static void status_times(struct checker *c, const struct check_scope *at, struct mp spec)
{
    struct mp started = check_get(at, "startTime"), ended = check_get(at, "completionTime");
    struct mp old_start = mp_get(at->old, "startTime"), old_end = mp_get(at->old, "completionTime");
    bool complete = status_has(at->object, "Complete");
    bool rests = mp_bool(mp_get(spec, "suspend"), false) ||
                 (status_has(at->old, "Suspended") && !status_has(at->object, "Suspended"));
    if (complete && ended.type != MP_STR)
        check_required(c, "completionTime", "completionTime is required for Complete jobs");
    if (old_start.type == MP_STR && !mp_same(started, old_start) && !rests)
        check_required(c, "startTime", "startTime cannot be removed for unsuspended job");
    if (ended.type != MP_STR) return;
    if (!complete)
        check_invalid(c, "completionTime", ended,
                      "cannot set completionTime when there is no Complete=True condition");
    if (time_parse_s(ended.s) < time_parse_s(mp_str(started)))
        check_invalid(c, "completionTime", ended, "must be equal to or after `startTime`");
    if (old_end.type == MP_STR && !mp_same(ended, old_end))
        check_invalid(c, "completionTime", ended, "field is immutable");
}

static void status_of_finished(struct checker *c, struct mp now, struct mp spec)
{
    struct mp active = mp_get(now, "active"), ending = mp_get(now, "terminating");
    struct mp uncounted = mp_get(now, "uncountedTerminatedPods");
    if (mp_i64(active, 0) > 0)
        check_invalid(c, "active", active, "active>0 is invalid for finished job");
    if (mp_i64(ending, 0) > 0)
        check_invalid(c, "terminating", ending, "terminating>0 is invalid for finished job");
    if (mp_get(uncounted, "succeeded").count || mp_get(uncounted, "failed").count)
        check_invalid(c, "uncountedTerminatedPods", uncounted, "must be empty for finished job");
    /* A suspended Job that needs no completions finishes without starting. */
    bool needs_no_start =
        mp_bool(mp_get(spec, "suspend"), false) && !mp_i64(mp_get(spec, "completions"), 1);
    if (mp_get(now, "startTime").type == MP_END && !needs_no_start)
        check_required(c, "startTime", "startTime is required for finished job");
}

check_fn check_job_status;
void check_job_status(struct checker *c, const struct check_scope *at)
{
    if (!check_writes_status(c)) return;
    struct mp spec = check_get(at->outer, "spec");
    if (c->is_legacy && mp_get(spec, "managedBy").type == MP_END) return;
    status_conditions(c, at->object, at->old);
    status_counters(c, at, spec);
    status_indexes(c, at, spec);
    status_times(c, at, spec);
    if (status_has(at->object, "Complete") || status_has(at->object, "Failed"))
        status_of_finished(c, at->object, spec);
}

/* Each pod UID may appear only once across the `succeeded` and `failed` lists. */
check_fn check_uncounted_pods;
void check_uncounted_pods(struct checker *c, const struct check_scope *at)
{
    static const char *const lists[] = {"succeeded", "failed"};
    struct map seen = {0};
    for (size_t i = 0; check_writes_status(c) && i < COUNT_OF(lists); i++) {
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
