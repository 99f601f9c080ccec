/* PodSecurity: a pod must keep the standard that its namespace enforces. */
#include "proto/pod_security/pod_security.h"
#include "actors/admission/plugins/plugin.h"

/* Of an update, only other images and more containers matter: nothing else of what the standards look at
 * can change. */
static bool has_other_images(struct mp before, struct mp now)
{
    if (before.count != now.count) return true;
    struct mp_iter old = mp_items(before);
    for (struct mp_iter it = mp_items(now); mp_iter_next(&it) && mp_iter_next(&old);)
        if (!mp_same(mp_get(old.value, "image"), mp_get(it.value, "image"))) return true;
    return false;
}

static bool must_be_checked(const struct admission_request *r)
{
    static const char *const lists[] = {"spec.containers", "spec.initContainers",
                                        "spec.ephemeralContainers"};
    bool changed = r->old.type == MP_END;
    for (size_t i = 0; i < COUNT_OF(lists) && !changed; i++)
        changed = has_other_images(mp_path(r->old, lists[i]), mp_path(r->body, lists[i]));
    return changed;
}

bool admit_pod_security(struct admission_request *r)
{
    const struct object *ns = world_get(r->world, kind_namespace, NULL, istr_str(r->actor->ns));
    struct pod_policy policy;
    buf_auto struct buf why = BUF_INIT, standard = BUF_INIT;
    if (!ns || r->security_waits) return true;
    pod_policy_read(object_labels(ns), &policy, NULL);
    if (policy.enforce.level == POD_PRIVILEGED || !must_be_checked(r) ||
        pod_standard_allows(&policy.enforce, mp_get(r->body, "metadata"), mp_get(r->body, "spec"),
                            true, &why))
        return true;
    pod_standard_put(&policy.enforce, &standard);
    return admission_forbid(r, "violates PodSecurity \"%s\": %s", standard.data, why.data);
}
