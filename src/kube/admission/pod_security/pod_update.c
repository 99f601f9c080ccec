/* Decides which writes of a pod are checked against the Pod Security Standards. */
#include "kube/admission/pod_security/pod_security.h"

#include "base/mem.h"

static bool has_other_images(struct mp before, struct mp now)
{
    if (before.count != now.count) return true;
    struct mp_iter old = mp_items(before);
    for (struct mp_iter it = mp_items(now); mp_iter_next(&it) && mp_iter_next(&old);)
        if (!mp_same(mp_get(old.value, "image"), mp_get(it.value, "image"))) return true;
    return false;
}

bool pod_needs_security_check(struct mp pod, struct mp old)
{
    static const char *const lists[] = {"spec.containers", "spec.initContainers",
                                        "spec.ephemeralContainers"};
    bool changed = old.type == MP_END;
    for (size_t i = 0; i < COUNT_OF(lists) && !changed; i++)
        changed = has_other_images(mp_path(old, lists[i]), mp_path(pod, lists[i]));
    return changed;
}
