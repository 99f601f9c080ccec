#include "proto/object/pod_outline.h"

#include "proto/object/condition.h"
#include "proto/object/doc_split.h"
#include "proto/object/object_fields.h"
#include "proto/object/owners.h"
#include "proto/object/pod.h"

bool pod_has_outline(const struct object *pod, struct str owners)
{
    if (!pod_is_ready(pod)) return false;
    struct mp owner = body_controller(pod->body);
    struct str kind = mp_str(mp_get(owner, "kind")), listed;
    if (!mp_is(mp_get(owner, "apiVersion"), "apps/v1")) return false;
    while (owners.n && str_split(&owners, ' ', &listed))
        if (str_eq(listed, kind)) return true;
    return false;
}

static void outline_list_containers(struct mp containers, struct record_list *out)
{
    mp_each(it, containers) {
        record_list_auto struct record_list env = {0};
        mp_each(variable, mp_get(it.value, "env"))
            if (mp_get(variable.value, "valueFrom").type)
                record_list_add(&env, FIELD_VALUE(NULL, variable.value));
        record_list_add(out,
                        RECORD(FIELD_COPY("restartPolicy", it.value), FIELD_COPY("name", it.value),
                               FIELD_COPY("image", it.value), FIELD_COPY("resources", it.value),
                               FIELD_COPY("ports", it.value), FIELD_COPY("envFrom", it.value),
                               OMIT_EMPTY(FIELD_LIST("env", &env))));
    }
}

struct doc *pod_outline_body(const struct object *pod)
{
    record_list_auto struct record_list containers = {0}, init = {0}, volumes = {0};
    struct mp spec = doc_path(pod->body, "spec");
    outline_list_containers(mp_get(spec, "containers"), &containers);
    outline_list_containers(mp_get(spec, "initContainers"), &init);
    /* The token's volume has a random name, which would keep equal pods from sharing their outline. */
    mp_each(it, mp_get(spec, "volumes"))
        if (!mp_get(it.value, "projected").type ||
            !str_starts(mp_str(mp_get(it.value, "name")), "kube-api-access-"))
            record_list_add(&volumes, FIELD_VALUE(NULL, it.value));
    /* So would the affinity by which a DaemonSet has sent its pod to one node. */
    bool is_daemon = mp_is(mp_get(body_controller(pod->body), "kind"), "DaemonSet");
    struct record_field affinity = FIELD_EDIT("affinity", mp_get(spec, "affinity"),
                                              FIELD_IF(is_daemon, FIELD_REMOVED("nodeAffinity")));
    return RECORD_DOC(FIELD_EDIT("metadata", mp_get(doc_outline(pod->body), "metadata"),
                                 FIELD_REMOVED("managedFields")),
                      FIELD_EDIT("spec", spec, OMIT_EMPTY(affinity),
                                 FIELD_LIST("containers", &containers),
                                 OMIT_EMPTY(FIELD_LIST("initContainers", &init)),
                                 OMIT_EMPTY(FIELD_LIST("volumes", &volumes))));
}

struct doc *pod_outline_status(const struct object *pod)
{
    doc_auto struct doc *whole = status_whole(pod->status);
    struct mp status = doc_root(whole);
    return RECORD_DOC(FIELD_COPY("phase", status),
                      FIELD_ARRAY("conditions", FIELD_VALUE(NULL, doc_condition(whole, "Ready"))),
                      FIELD_COPY("podIP", status), FIELD_COPY("podIPs", status),
                      FIELD_COPY("resourceClaimStatuses", status),
                      FIELD_COPY("extendedResourceClaimStatus", status));
}
