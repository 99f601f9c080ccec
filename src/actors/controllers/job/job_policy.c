#include "actors/controllers/job/job_internal.h"
#include "base/mem.h"

/* --- failed pods --- */

static bool is_listed(struct mp values, int64_t code)
{
    mp_each(it, values)
        if (mp_i64(it.value, -1) == code) return true;
    return false;
}

/* Returns the status of the first container whose exit code matches the rule, or MP_END if there is none. */
static struct mp container_for(struct mp rule, const struct object *pod)
{
    static const char *const lists[] = {"containerStatuses", "initContainerStatuses"};
    struct mp name = mp_get(rule, "containerName"), values = mp_get(rule, "values");
    bool wanted = mp_is(mp_get(rule, "operator"), "In");
    for (unsigned i = 0; i < 2; i++)
        mp_each(it, status_path(pod->status, lists[i])) {
            int64_t code = mp_i64(mp_path(it.value, "state.terminated.exitCode"), 0);
            if (!code || (name.type == MP_STR && !mp_same(name, mp_get(it.value, "name"))))
                continue;
            if (is_listed(values, code) == wanted) return it.value;
        }
    return (struct mp){0};
}

static struct mp condition_for(struct mp patterns, const struct object *pod)
{
    struct mp conditions = status_path(pod->status, "conditions");
    mp_each(it, conditions)
        mp_each(of, patterns) {
            struct str wanted = mp_str(mp_get(of.value, "status"));
            if (mp_same(mp_get(it.value, "type"), mp_get(of.value, "type")) &&
                str_eq(mp_str(mp_get(it.value, "status")), wanted.n ? wanted : STR("True")))
                return it.value;
        }
    return (struct mp){0};
}

struct matched_rule {
    /* Either `container` or `condition` is set, depending on what matched. */
    struct mp rule, container, condition;
    int index;
};

static bool find_rule(struct mp policy, const struct object *pod, struct matched_rule *out)
{
    struct mp rules = mp_get(policy, "rules");
    int index = 0;
    for (struct mp_iter it = mp_items(rules); mp_iter_next(&it); index++) {
        struct mp codes = mp_get(it.value, "onExitCodes");
        struct matched_rule found = {.rule = it.value, .index = index};
        if (codes.type == MP_MAP)
            found.container = container_for(codes, pod);
        else
            found.condition = condition_for(mp_get(it.value, "onPodConditions"), pod);
        if (found.container.type == MP_END && found.condition.type == MP_END) continue;
        *out = found;
        return true;
    }
    return false;
}

enum failure_action job_failure_action(struct mp policy, const struct object *pod)
{
    static const char *const names[] = {"Count", "Ignore", "FailIndex", "FailJob"};
    struct matched_rule found;
    if (!find_rule(policy, pod, &found)) return FAILURE_COUNT;
    for (unsigned i = 0; i < 4; i++)
        if (mp_is(mp_get(found.rule, "action"), names[i])) return (enum failure_action)i;
    return FAILURE_COUNT;
}

char *job_failure_message(struct mp policy, const struct object *pod)
{
    struct matched_rule found;
    if (!find_rule(policy, pod, &found)) return NULL;
    if (found.container.type == MP_END) {
        struct str type = mp_str(mp_get(found.condition, "type"));
        return mem_printf("Pod %s/%s has condition %.*s matching FailJob rule at index %d",
                          pod->id->ns, pod->id->name, STR_ARGS(type), found.index);
    }
    struct str name = mp_str(mp_get(found.container, "name"));
    long long code = mp_i64(mp_path(found.container, "state.terminated.exitCode"), 0);
    return mem_printf("Container %.*s for pod %s/%s failed with exit code %lld matching FailJob "
                      "rule at index %d",
                      STR_ARGS(name), pod->id->ns, pod->id->name, code, found.index);
}

/* --- success --- */

static bool rule_is_met(struct mp rule, const struct index_ranges *completed, int32_t completions)
{
    struct mp indexes = mp_get(rule, "succeededIndexes");
    int64_t count = mp_i64(mp_get(rule, "succeededCount"), -1);
    if (indexes.type != MP_STR) return count >= 0 && index_ranges_total(completed) >= count;
    index_ranges_auto wanted = index_ranges_parse(indexes.s, completions);
    int64_t reached = index_ranges_common(&wanted, completed);
    if (!wanted.count) return false;
    return reached == index_ranges_total(&wanted) || (count >= 0 && reached >= count);
}

int job_success_rule(struct mp policy, const struct index_ranges *completed, int32_t completions)
{
    int index = 0;
    if (!completed->count) return -1;
    for (struct mp_iter it = mp_items(mp_get(policy, "rules")); mp_iter_next(&it); index++)
        if (rule_is_met(it.value, completed, completions)) return index;
    return -1;
}
