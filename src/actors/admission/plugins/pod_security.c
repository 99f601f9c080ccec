/* The PodSecurity admission plugin. It rejects a pod that violates the Pod Security Standard that its namespace
 * enforces. */
#include "kube/admission/pod_security/pod_security.h"
#include "actors/admission/plugins/plugin.h"

bool admit_pod_security(struct admission_request *r)
{
    const struct object *ns = world_get(r->world, kind_namespace, NULL, istr_str(r->actor->ns));
    struct pod_policy policy;
    buf_auto struct buf why = BUF_INIT, standard = BUF_INIT;
    if (!ns || r->security_waits) return true;
    pod_policy_read(object_labels(ns), &policy, NULL);
    if (policy.enforce.level == POD_PRIVILEGED || !pod_needs_security_check(r->body, r->old) ||
        pod_standard_allows(&policy.enforce, mp_get(r->body, "metadata"), mp_get(r->body, "spec"),
                            true, &why))
        return true;
    pod_standard_put(&policy.enforce, &standard);
    return admission_forbid(r, "violates PodSecurity \"%s\": %s", standard.data, why.data);
}
