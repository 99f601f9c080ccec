/* Checks a PodCertificateRequest that a node creates. Signers trust the identities in it, so they must be those of a
 * pod that runs on this node and mounts a certificate of that signer. */
#include "actors/admission/plugins/plugin.h"
#include "proto/object/object_fields.h"
#include "proto/object/pod.h"

#define NODE_USER "system:node:"

/* Returns the object that the spec names in the two fields, or NULL if it is missing or has another UID. */
static const struct object *request_find(struct admission_request *r, const struct kind *kind,
                                         const char *name_field, const char *uid_field)
{
    struct mp spec = mp_get(r->body, "spec");
    const struct object *o = world_get(r->world, kind, kind->namespaced ? r->actor->ns : NULL,
                                       mp_str(mp_get(spec, name_field)));
    char uid[UID_TEXT];
    if (o) uid_text(&o->id->uid, uid);
    return o && mp_is(mp_get(spec, uid_field), uid) ? o : NULL;
}

static bool pod_mounts_signer(const struct object *pod, struct mp signer)
{
    mp_each(it, doc_path(pod->body, "spec.volumes"))
        mp_each(s, mp_path(it.value, "projected.sources"))
            if (mp_same(mp_path(s.value, "podCertificate.signerName"), signer)) return true;
    return false;
}

bool admit_pod_certificate(struct admission_request *r)
{
    struct str user = istr_str(r->command->who);
    if (!user.p || !str_starts(user, NODE_USER)) return true;
    struct str node = {user.p + strlen(NODE_USER), user.n - strlen(NODE_USER)};
    struct mp spec = mp_get(r->body, "spec");
    const struct object *pod = request_find(r, kind_pod, "podName", "podUID");
    if (!str_eq(mp_str(mp_get(spec, "nodeName")), node) ||
        !request_find(r, kind_node, "nodeName", "nodeUID"))
        return admission_forbid(r,
                                "spec.nodeName and spec.nodeUID must be those of the requesting "
                                "node \"%.*s\"",
                                STR_ARGS(node));
    if (!pod || !str_eq(istr_str(pod->node), node) ||
        mp_get(doc_path(pod->body, "metadata.annotations"), MIRROR_ANNOTATION).type != MP_END)
        return admission_forbid(r,
                                "spec.podName and spec.podUID must be those of a pod on node "
                                "\"%.*s\" that is not a mirror pod",
                                STR_ARGS(node));
    if (!mp_same(mp_get(spec, "serviceAccountName"),
                 doc_path(pod->body, "spec.serviceAccountName")) ||
        !request_find(r, kind_serviceaccount, "serviceAccountName", "serviceAccountUID"))
        return admission_forbid(r,
                                "spec.serviceAccountName and spec.serviceAccountUID must be those "
                                "of the pod's service account");
    if (!pod_mounts_signer(pod, mp_get(spec, "signerName")))
        return admission_forbid(r, "the pod has no podCertificate volume with this signerName");
    return true;
}
