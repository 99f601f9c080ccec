/* Validation rules for pod updates, which may change only a few fields of the spec. */
#include "kube/validation/rules/rules_internal.h"

#include "base/mem.h"
#include "proto/object/pod.h"

#define POD_UPDATE_RULE                                                                            \
    "pod updates may not change fields other than `spec.containers[*].image`,"                     \
    "`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,`spec.tolerations` (only "        \
    "additions to existing tolerations)"

bool pod_same_except(struct mp now, struct mp old, const char *const *mutable_fields)
{
    uint32_t counts[2] = {0};
    struct mp both[2] = {now, old};
    for (int side = 0; side < 2; side++)
        mp_each(it, both[side]) {
            bool may_change = false;
            for (size_t i = 0; mutable_fields[i]; i++)
                may_change |= str_is(it.key, mutable_fields[i]);
            if (may_change) continue;
            counts[side]++;
            if (side == 0 && !mp_same(it.value, mp_get_str(old, it.key))) return false;
        }
    return counts[0] == counts[1];
}

bool pod_same_containers(struct mp now, struct mp old, const char *may_change)
{
    const char *const mutable_fields[] = {may_change, NULL};
    if (now.count != old.count) return false;
    struct mp_iter a = mp_items(now), b = mp_items(old);
    while (mp_iter_next(&a) && mp_iter_next(&b))
        if (!pod_same_except(a.value, b.value, mutable_fields)) return false;
    return true;
}

static uint32_t pod_count(struct mp list)
{
    return list.type == MP_ARRAY ? list.count : 0;
}

bool pod_keeps_tolerations(struct mp now, struct mp old)
{
    mp_each(was, old) {
        bool kept = false;
        for (struct mp_iter is = mp_items(now); !kept && mp_iter_next(&is);) {
            /* A change to any other field makes it a different toleration. */
            static const char *const mutable_fields[] = {"tolerationSeconds", NULL};
            kept = pod_same_except(is.value, was.value, mutable_fields);
        }
        if (!kept) return false;
    }
    return true;
}

bool pod_same_but_node_affinity(struct mp now, struct mp old)
{
    static const char *const mutable_fields[] = {"nodeAffinity", NULL};
    return pod_same_except(mp_get(now, "affinity"), mp_get(old, "affinity"), mutable_fields);
}

/* Returns whether two pod specs differ only in mutable fields. While a pod has scheduling gates, its node selector and
 * node affinity are mutable too, within the limits that check_gates_update enforces. */
static bool pod_same_spec(struct mp now, struct mp old)
{
#define MUTABLE "containers", "initContainers", "activeDeadlineSeconds", "tolerations"
    static const char *const of_any[] = {MUTABLE, "schedulingGates", NULL};
    static const char *const of_gated[] = {MUTABLE, "schedulingGates", "nodeSelector", "affinity",
                                           NULL};
#undef MUTABLE
    bool gated = pod_is_gated(old);
    return pod_same_except(now, old, gated ? of_gated : of_any) &&
           (!gated || pod_same_but_node_affinity(now, old)) &&
           pod_same_containers(mp_get(now, "containers"), mp_get(old, "containers"), "image") &&
           pod_same_containers(mp_get(now, "initContainers"), mp_get(old, "initContainers"),
                               "image");
}

static void pod_deadline(struct checker *c, struct mp now, struct mp old)
{
    if (old.type == MP_END) return;
    if (now.type == MP_END)
        check_add(c, "FieldValueInvalid", "spec.activeDeadlineSeconds",
                  "Invalid value: null: must not update from a positive integer to nil value");
    else if (mp_i64(now, 0) > mp_i64(old, 0))
        check_invalid(c, "spec.activeDeadlineSeconds", now,
                      "must be less than or equal to previous value");
}

check_fn check_pod_update;
void check_pod_update(struct checker *c, const struct check_scope *at)
{
    if (!check_is_update(c)) return;
    struct mp now = check_get(at, "spec"), old = mp_get(at->old, "spec");
    if (c->subresource && strcmp(c->subresource, "ephemeralcontainers") == 0) {
        /* This subresource cannot change any other field. */
        check_ephemeral_update(c, now, old);
        return;
    }
    if (c->subresource && strcmp(c->subresource, "resize") == 0) {
        check_pod_resize(c, now, at->old);
        return;
    }
    static const char *const lists[] = {"containers", "initContainers"};
    for (size_t i = 0; i < COUNT_OF(lists); i++) {
        if (pod_count(mp_get(now, lists[i])) == pod_count(mp_get(old, lists[i]))) continue;
        check_forbidden(c, i ? "spec.initContainers" : "spec.containers",
                        "pod updates may not add or remove containers");
        return;
    }
    pod_deadline(c, mp_get(now, "activeDeadlineSeconds"), mp_get(old, "activeDeadlineSeconds"));
    if (!pod_keeps_tolerations(mp_get(now, "tolerations"), mp_get(old, "tolerations")))
        check_forbidden(c, "spec.tolerations",
                        "existing toleration can not be modified except its tolerationSeconds");
    check_gates_update(c, now, old);
    if (!pod_same_spec(now, old)) check_forbidden(c, "spec", POD_UPDATE_RULE);
}
