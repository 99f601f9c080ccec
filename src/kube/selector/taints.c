#include "kube/selector/taints.h"

static bool tolerates(struct mp toleration, struct str key, struct str value, struct str taint)
{
    struct str effect = mp_str(mp_get(toleration, "effect"));
    struct str wanted = mp_str(mp_get(toleration, "key"));
    if (effect.n && !str_eq(effect, taint)) return false;
    bool exists = mp_is(mp_get(toleration, "operator"), "Exists");
    if (!wanted.n) return exists; /* Exists without a key matches every taint key. */
    if (!str_eq(wanted, key)) return false;
    return exists || str_eq(mp_str(mp_get(toleration, "value")), value);
}

bool toleration_matches(struct mp toleration, struct mp taint)
{
    return tolerates(toleration, mp_str(mp_get(taint, "key")), mp_str(mp_get(taint, "value")),
                     mp_str(mp_get(taint, "effect")));
}

static bool any_tolerates(struct mp tolerations, struct str key, struct str value,
                          struct str effect)
{
    mp_each(it, tolerations)
        if (tolerates(it.value, key, value, effect)) return true;
    return false;
}

bool taints_tolerated(struct mp tolerations, struct mp taint)
{
    return any_tolerates(tolerations, mp_str(mp_get(taint, "key")), mp_str(mp_get(taint, "value")),
                         mp_str(mp_get(taint, "effect")));
}

struct mp taints_first_untolerated(struct mp taints, struct mp tolerations)
{
    mp_each(it, taints) {
        struct mp effect = mp_get(it.value, "effect");
        bool repels = mp_is(effect, "NoSchedule") || mp_is(effect, "NoExecute");
        if (repels && !taints_tolerated(tolerations, it.value)) return it.value;
    }
    return (struct mp){0};
}

unsigned taints_count_untolerated_soft(struct mp taints, struct mp tolerations)
{
    unsigned n = 0;
    mp_each(it, taints)
        n += mp_is(mp_get(it.value, "effect"), "PreferNoSchedule") &&
             !taints_tolerated(tolerations, it.value);
    return n;
}

bool taints_tolerate_cordon(struct mp tolerations)
{
    return any_tolerates(tolerations, STR("node.kubernetes.io/unschedulable"), STR(""),
                         STR("NoSchedule"));
}

bool taints_tolerate_unready(struct mp tolerations, bool unreachable)
{
    return any_tolerates(tolerations,
                         unreachable ? STR("node.kubernetes.io/unreachable")
                                     : STR("node.kubernetes.io/not-ready"),
                         STR(""), STR("NoSchedule"));
}
