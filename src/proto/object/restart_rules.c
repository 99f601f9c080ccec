#include "proto/object/restart_rules.h"

#include "proto/object/containers.h"

enum restart_policy restart_policy_of(struct mp container, struct mp spec)
{
    struct mp policy = mp_get(container, "restartPolicy");
    if (!mp_str(policy).n) policy = mp_get(spec, "restartPolicy");
    return mp_is(policy, "Never")       ? RESTART_NEVER
           : mp_is(policy, "OnFailure") ? RESTART_ON_FAILURE
                                        : RESTART_ALWAYS;
}

static bool exit_codes_match(struct mp codes, int64_t exit_code)
{
    bool listed = false;
    for (struct mp_iter it = mp_items(mp_get(codes, "values")); !listed && mp_iter_next(&it);)
        listed = it.value.type == MP_INT && it.value.i == exit_code;
    return mp_is(mp_get(codes, "operator"), listed ? "In" : "NotIn");
}

static bool rule_restarts_all(struct mp rule)
{
    return mp_is(mp_get(rule, "action"), "RestartAllContainers");
}

enum exit_action restart_action(enum restart_policy policy, struct mp rules, int64_t exit_code)
{
    mp_each(it, rules)
        if (exit_codes_match(mp_get(it.value, "exitCodes"), exit_code))
            return rule_restarts_all(it.value) ? ON_EXIT_RESTART_ALL : ON_EXIT_RESTART;
    bool restarts = policy == RESTART_ALWAYS || (policy == RESTART_ON_FAILURE && exit_code != 0);
    return restarts ? ON_EXIT_RESTART : ON_EXIT_STAY;
}

bool restart_all_is_possible(struct mp spec)
{
    pod_each_container(container, spec)
        mp_each(it, mp_get(container.value, "restartPolicyRules"))
            if (rule_restarts_all(it.value)) return true;
    return false;
}
