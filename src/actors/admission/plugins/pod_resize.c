/* Admission of an in-place pod resize. It applies the defaults of LimitRanges, and checks that the pod's node can
 * perform the resize. */
#include "proto/object/pod_resize.h"
#include "actors/admission/plugins/plugin.h"
#include "kube/defaults/defaults.h"
#include "proto/node/simulated_node.h"
#include "proto/object/pod.h"
#include "proto/object/pod_resources.h"
#include "proto/scalar/quantity.h"

static bool containers_keep_other_resources(struct mp spec, struct mp old, const char *list)
{
    struct mp_iter now = mp_items(mp_get(spec, list)), before = mp_items(mp_get(old, list));
    while (mp_iter_next(&now) && mp_iter_next(&before))
        if (!resize_keeps_other_resources(now.value, before.value)) return false;
    return true;
}

/* Applies LimitRange defaults to a resize and checks the result. A LimitRange that is newer than the pod may add
 * defaults that validation has not seen. */
bool admit_resize_defaults(struct admission_request *r)
{
    if (!admit_limits(r)) return false;
    if (!r->changed) return true;
    /* A resize does not change annotations, so the one that lists the defaults is dropped. */
    buf_auto struct buf annotations = BUF_INIT;
    struct mp before = mp_path(r->old, "metadata.annotations");
    if (before.type == MP_MAP) mp_put(&annotations, before);
    admission_set(r, "metadata.annotations", annotations.len ? &annotations : NULL);
    struct mp spec = mp_get(r->body, "spec"), old = mp_get(r->old, "spec");
    if (strcmp(pod_qos_class(spec), pod_qos_class(old)) == 0 &&
        containers_keep_other_resources(spec, old, "containers") &&
        containers_keep_other_resources(spec, old, "initContainers"))
        return true;
    decision_invalid(r->out, r->actor,
                     "spec: Forbidden: the defaults of a LimitRange would change the pod's QoS "
                     "class, or other resources than cpu and memory; replace the pod");
    return false;
}

static bool resizes_plain_init_container(struct mp spec, struct mp old)
{
    struct mp_iter now = mp_items(mp_get(spec, "initContainers"));
    struct mp_iter before = mp_items(mp_get(old, "initContainers"));
    while (mp_iter_next(&now) && mp_iter_next(&before))
        if (!container_is_sidecar(now.value) && !resize_same_resources(now.value, before.value))
            return true;
    return false;
}

/* Every Logship agent that can resize pods declares both resize features. A kubelet may declare neither, because
 * kubelets could resize regular containers before they declared features. */
static bool node_supports_resize(struct admission_request *r, const struct object *node)
{
    struct mp spec = mp_get(r->body, "spec"), old = mp_get(r->old, "spec");
    struct mp declared = status_path(node->status, "declaredFeatures");
    struct str version = mp_str(status_path(node->status, "nodeInfo.kubeletVersion"));
    if (mp_is(status_path(node->status, "nodeInfo.containerRuntimeVersion"), SIMULATED_RUNTIME))
        return true;
    if (version.n && memmem(version.p, version.n, "logship", strlen("logship")) &&
        !mp_list_has(declared, STR(FEATURE_RESIZE_POD_LEVEL)))
        return admission_forbid(r,
                                "the agent of node \"%s\" (%.*s) cannot resize pods; upgrade it, "
                                "or replace the pod",
                                node->id->name, STR_ARGS(version));
    const char *missing = NULL;
    if (!resize_same_resources(spec, old) && !mp_list_has(declared, STR(FEATURE_RESIZE_POD_LEVEL)))
        missing = FEATURE_RESIZE_POD_LEVEL;
    if (resizes_plain_init_container(spec, old) &&
        !mp_list_has(declared, STR(FEATURE_RESIZE_INIT_CONTAINERS)))
        missing = FEATURE_RESIZE_INIT_CONTAINERS;
    return !missing ||
           admission_forbid(r,
                            "pod update requires features %s which are not available on node "
                            "\"%s\"; upgrade the node, or replace the pod",
                            missing, node->id->name);
}

static bool node_is_large_enough(struct admission_request *r, const struct object *node)
{
    struct mp spec = mp_get(r->body, "spec");
    buf_auto struct buf lacking = BUF_INIT;
    for (unsigned i = 0; i < RESIZABLE_COUNT; i++) {
        const char *name = resizable_names[i];
        int64_t allocatable = 0, overhead = 0, unit = i == RESIZABLE_CPU ? 1 : 1000;
        struct mp offered = mp_get(status_path(node->status, "allocatable"), name);
        (void)quantity_milli(mp_str(offered), &allocatable);
        (void)quantity_milli(mp_str(mp_get(mp_get(spec, "overhead"), name)), &overhead);
        int64_t wanted = amount_sum(amount_of_pod(spec, "requests", str_of(name)).milli, overhead);
        if (wanted > allocatable)
            buf_printf(&lacking, "%s%s, requested: %lld, allocatable: %lld",
                       lacking.len ? "; " : "", name, (long long)(wanted / unit),
                       (long long)(allocatable / unit));
    }
    if (!lacking.len) return true;
    decision_forbidden(r->out, r->actor, "node didn't have enough allocatable resources: %s",
                       lacking.data);
    r->out->result.cause = (struct result_cause){.reason = "NodeCapacity", .field = ""};
    return false;
}

static bool node_runs_linux(struct admission_request *r, const struct object *node)
{
    struct mp system = mp_get(object_labels(node), "kubernetes.io/os");
    if (system.type == MP_END || mp_is(system, "linux")) return true;
    decision_forbidden(r->out, r->actor,
                       "pod resize is only supported on linux nodes, node \"%s\" is \"%.*s\"",
                       node->id->name, STR_ARGS(mp_str(system)));
    r->out->result.cause = (struct result_cause){.reason = "UnsupportedPlatform", .field = ""};
    return false;
}

bool admit_resize_on_node(struct admission_request *r)
{
    istr name = r->actor->object->node;
    if (!name) return true;
    const struct object *node = world_get(r->world, kind_node, NULL, istr_str(name));
    if (!node) return admission_forbid(r, "node \"%s\" not found", name);
    return node_runs_linux(r, node) && node_supports_resize(r, node) &&
           node_is_large_enough(r, node);
}

/* Every update adds the defaults that the stored pod lacks. That alone must not count as a resize, because the state of
 * the pod's node could then cause the update to be rejected. */
bool update_resizes_pod(struct mp body, struct mp old)
{
    buf_auto struct buf complete = BUF_INIT;
    if (!resize_changes_pod(mp_get(body, "spec"), mp_get(old, "spec"))) return false;
    defaults_apply(kind_pod, old, &complete);
    return resize_changes_pod(mp_get(body, "spec"), mp_get(mp_read_buf(&complete), "spec"));
}
