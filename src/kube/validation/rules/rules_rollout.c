/* Validation rules for the update strategies of Deployments, DaemonSets and StatefulSets, and for PodDisruptionBudgets
 * and HorizontalPodAutoscalers. */
#include "kube/validation/checker.h"

#include "base/mem.h"

/* Returns the numeric value of a non-negative integer or a percentage. If `v` is neither, it adds a cause and returns
 * -1. */
static int64_t rollout_number(struct checker *c, const char *sub, struct mp v,
                              bool percent_at_most_100)
{
    int64_t n = 0;
    if (v.type != MP_STR) {
        n = mp_i64(v, 0);
        if (n < 0) check_invalid(c, sub, v, "must be greater than or equal to 0");
        return n < 0 ? -1 : n;
    }
    size_t i = 0;
    for (; i < v.s.n && v.s.p[i] >= '0' && v.s.p[i] <= '9'; i++)
        if (n <= INT32_MAX) n = n * 10 + (v.s.p[i] - '0');
    if (i == 0 || i + 1 != v.s.n || v.s.p[i] != '%') {
        check_invalid(c, sub, v,
                      "a valid percent string must be a numeric string followed by an ending '%' "
                      "(e.g. '1%',  or '93%', regex used for validation is '[0-9]+%')");
        return -1;
    }
    if (percent_at_most_100 && n > 100) check_invalid(c, sub, v, "must not be greater than 100%");
    return n;
}

check_fn check_deployment_strategy;
void check_deployment_strategy(struct checker *c, const struct check_scope *at)
{
    static const char *const types[] = {"Recreate", "RollingUpdate", NULL};
    struct mp type = check_get(at, "type"), rolling = check_get(at, "rollingUpdate");
    if (!check_among(mp_str(type), types)) check_unsupported(c, "", mp_str(type), types);
    if (mp_is(type, "Recreate") && rolling.type != MP_END)
        check_forbidden(c, "rollingUpdate",
                        "may not be specified when strategy `type` is 'Recreate'");
    if (!mp_is(type, "RollingUpdate") || rolling.type != MP_MAP) return;
    struct mp max_unavailable = mp_get(rolling, "maxUnavailable"),
              max_surge = mp_get(rolling, "maxSurge");
    int64_t n = rollout_number(c, "rollingUpdate.maxUnavailable", max_unavailable, true);
    int64_t m = rollout_number(c, "rollingUpdate.maxSurge", max_surge, false);
    if (n == 0 && m == 0)
        check_invalid(c, "rollingUpdate.maxUnavailable", max_unavailable,
                      "may not be 0 when `maxSurge` is 0");
}

check_fn check_daemon_strategy;
void check_daemon_strategy(struct checker *c, const struct check_scope *at)
{
    static const char *const types[] = {"RollingUpdate", "OnDelete", NULL};
    struct mp type = check_get(at, "type"), rolling = check_get(at, "rollingUpdate");
    if (!check_among(mp_str(type), types)) check_unsupported(c, "", mp_str(type), types);
    if (!mp_is(type, "RollingUpdate") || rolling.type != MP_MAP) return;
    struct mp surge = mp_get(rolling, "maxSurge");
    int64_t n =
        rollout_number(c, "rollingUpdate.maxUnavailable", mp_get(rolling, "maxUnavailable"), true);
    int64_t m = rollout_number(c, "rollingUpdate.maxSurge", surge, true);
    if (n == 0 && m == 0)
        check_required(c, "rollingUpdate.maxUnavailable", "cannot be 0 when maxSurge is 0");
    else if (n > 0 && m > 0)
        check_invalid(c, "rollingUpdate.maxSurge", surge,
                      "may not be set when maxUnavailable is non-zero");
}

check_fn check_progress_deadline;
void check_progress_deadline(struct checker *c, const struct check_scope *at)
{
    struct mp deadline = check_get(at, "progressDeadlineSeconds");
    if (deadline.type == MP_END) return;
    if (mp_i64(deadline, 0) <= mp_i64(check_get(at, "minReadySeconds"), 0))
        check_invalid(c, "progressDeadlineSeconds", deadline,
                      "must be greater than minReadySeconds");
}

check_fn check_statefulset_policies;
void check_statefulset_policies(struct checker *c, const struct check_scope *at)
{
    struct mp order = check_get(at, "podManagementPolicy"),
              update = check_get(at, "updateStrategy");
    struct mp type = mp_get(update, "type"), rolling = mp_get(update, "rollingUpdate");
    if (!mp_is(order, "OrderedReady") && !mp_is(order, "Parallel") && !check_empty(order))
        check_invalid(c, "podManagementPolicy", order, "must be 'OrderedReady' or 'Parallel'");
    if (mp_is(type, "OnDelete") && rolling.type != MP_END)
        check_invalid(c, "updateStrategy.rollingUpdate", rolling,
                      "only allowed for updateStrategy 'RollingUpdate'");
    else if (!check_empty(type) && !mp_is(type, "OnDelete") && !mp_is(type, "RollingUpdate"))
        check_invalid(c, "updateStrategy", type, "must be 'RollingUpdate' or 'OnDelete'");
    struct mp missing = mp_get(rolling, "maxUnavailable");
    if (missing.type != MP_END &&
        !rollout_number(c, "updateStrategy.rollingUpdate.maxUnavailable", missing, true))
        check_invalid(c, "updateStrategy.rollingUpdate.maxUnavailable", missing, "cannot be 0");
}

/* The name of a new StatefulSet must be a DNS label, because the hostnames of its pods start with it. */
check_fn check_statefulset_name;
void check_statefulset_name(struct checker *c, const struct check_scope *at)
{
    struct mp name = mp_path(at->object, "metadata.name");
    const char *wrong = check_empty(name) ? NULL : name_check_dns_label(mp_str(name));
    if (wrong && !check_is_update(c)) check_invalid(c, "metadata.name", name, wrong);
}

/* Compares two lists of volumeClaimTemplates. Clients may send a status in these templates, which is ignored. */
static bool rollout_same_claims(struct mp old, struct mp now)
{
    struct mp_iter a = mp_items(old), b = mp_items(now);
    if (old.count != now.count) return false;
    while (mp_iter_next(&a) && mp_iter_next(&b))
        if (!mp_same(mp_get(a.value, "metadata"), mp_get(b.value, "metadata")) ||
            !mp_same(mp_get(a.value, "spec"), mp_get(b.value, "spec")))
            return false;
    return true;
}

check_fn check_statefulset_update;
void check_statefulset_update(struct checker *c, const struct check_scope *at)
{
    static const char *const fixed[] = {"podManagementPolicy", "selector", "serviceName",
                                        "volumeClaimTemplates"};
    if (at->old.type != MP_MAP) return;
    for (size_t i = 0; i < COUNT_OF(fixed); i++) {
        bool claims = !strcmp(fixed[i], "volumeClaimTemplates");
        struct mp before = mp_get(at->old, fixed[i]), now = check_get(at, fixed[i]);
        if (claims ? rollout_same_claims(before, now) : mp_same(before, now)) continue;
        check_forbidden(c, "",
                        "updates to statefulset spec for fields other than 'replicas', "
                        "'ordinals', 'template', 'updateStrategy', 'revisionHistoryLimit', "
                        "'persistentVolumeClaimRetentionPolicy' and 'minReadySeconds' are "
                        "forbidden");
        return;
    }
}

check_fn check_disruption_budget;
void check_disruption_budget(struct checker *c, const struct check_scope *at)
{
    struct mp min_available = check_get(at, "minAvailable"),
              max_unavailable = check_get(at, "maxUnavailable");
    if (min_available.type != MP_END && max_unavailable.type != MP_END)
        check_invalid(c, "", at->object, "minAvailable and maxUnavailable cannot be both set");
    if (min_available.type != MP_END) rollout_number(c, "minAvailable", min_available, true);
    if (max_unavailable.type != MP_END) rollout_number(c, "maxUnavailable", max_unavailable, true);
}

check_fn check_autoscaler;
void check_autoscaler(struct checker *c, const struct check_scope *at)
{
    struct mp low = check_get(at, "minReplicas"), high = check_get(at, "maxReplicas");
    if (mp_i64(high, 0) > 0 && mp_i64(high, 0) < mp_i64(low, 1))
        check_invalid(c, "maxReplicas", high, "must be greater than or equal to `minReplicas`");
}
