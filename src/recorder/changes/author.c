#include "recorder/changes/author.h"

#include "base/mem.h"
#include "proto/object/owners.h"
#include "proto/object/pod.h"

#define CONTROLLER(name)   "system:serviceaccount:kube-system:" name
#define API_SERVER         "system:apiserver"
#define CONTROLLER_MANAGER "system:kube-controller-manager"
#define SCHEDULER          "system:kube-scheduler"
#define KUBELET            "system:node:"

/* How long after a change a controller's write still counts as the reaction to it. */
enum { PROMPTLY_MS = 10 * 1000, EVENTUALLY_MS = 10 * 60 * 1000 };

struct named_component {
    const char *key, *component;
};

/* The field managers of Kubernetes' components. k3s and MicroK8s run all of them in one program. */
static const struct named_component by_manager[] = {
    {.key = "kube-controller-manager", .component = CONTROLLER_MANAGER},
    {.key = "k3s", .component = CONTROLLER_MANAGER},
    {.key = "kubelite", .component = CONTROLLER_MANAGER},
    {.key = "clusterrole-aggregation-controller", .component = CONTROLLER_MANAGER},
    {.key = "kube-apiserver", .component = API_SERVER},
    {.key = "api-priority-and-fairness-config-producer-v1", .component = API_SERVER},
    {.key = "api-priority-and-fairness-config-consumer-v1", .component = API_SERVER},
    {.key = "kube-scheduler", .component = SCHEDULER},
    {.key = "kubelet", .component = KUBELET},
    {0},
};

/* The controller that writes the objects of a kind and their dependents. */
static const struct named_component by_kind[] = {
    {.key = "Deployment", .component = CONTROLLER("deployment-controller")},
    {.key = "ReplicaSet", .component = CONTROLLER("replicaset-controller")},
    {.key = "ReplicationController", .component = CONTROLLER("replication-controller")},
    {.key = "StatefulSet", .component = CONTROLLER("statefulset-controller")},
    {.key = "DaemonSet", .component = CONTROLLER("daemon-set-controller")},
    {.key = "Job", .component = CONTROLLER("job-controller")},
    {.key = "CronJob", .component = CONTROLLER("cronjob-controller")},
    {.key = "Node", .component = CONTROLLER("node-controller")},
    {.key = "Namespace", .component = CONTROLLER("namespace-controller")},
    {.key = "ResourceQuota", .component = CONTROLLER("resourcequota-controller")},
    {.key = "PodDisruptionBudget", .component = CONTROLLER("disruption-controller")},
    {.key = "HorizontalPodAutoscaler", .component = CONTROLLER("horizontal-pod-autoscaler")},
    {.key = "ClusterRole", .component = CONTROLLER("clusterrole-aggregation-controller")},
    {0},
};

/* The reasons of a pod's DisruptionTarget condition that name the component that deletes it. */
static const struct named_component by_disruption[] = {
    {.key = "PreemptionByScheduler", .component = SCHEDULER},
    {.key = "DeletionByTaintManager", .component = CONTROLLER("node-controller")},
    {.key = "DeletionByDeviceTaintManager",
     .component = CONTROLLER("device-taint-eviction-controller")},
    {.key = "DeletionByPodGC", .component = CONTROLLER("pod-garbage-collector")},
    {0},
};

static const char *component_named(const struct named_component *row, struct str key)
{
    while (row->key && !str_is(key, row->key)) row++;
    return row->component;
}

static const char *controller_of(const struct object *o)
{
    return o ? component_named(by_kind, str_of(o->id->kind->kind)) : NULL;
}

static struct author reacting(const char *component, uint64_t cause)
{
    return (struct author){.component = component, .cause = cause};
}

static uint64_t newer(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static uint64_t changed_within(const struct tracked *r, const struct observed_change *c, int64_t ms)
{
    return r && c->time_ms - r->changed_ms <= ms ? r->changed : 0;
}

/* Returns the last revision that gave the object's controller something to do. */
static uint64_t work_for(struct tracked_objects *t, const struct object *o)
{
    const struct tracked *r = tracked_of(t, o);
    return newer(r->changed, r->lost_dependent);
}

static struct author kubelet_of(const struct object *o, uint64_t cause)
{
    struct str node = o->id->kind == kind_pod     ? istr_str(o->node)
                      : o->id->kind == kind_event ? mp_str(doc_path(o->body, "source.host"))
                      : o->id->kind == kind_node || o->id->kind == kind_lease ? object_name(o)
                                                                              : STR("");
    return (struct author){node.n ? KUBELET : "system:kubelet", node, cause};
}

/* --- endpoints --- */

static uint64_t newest_target(struct tracked_objects *t, struct mp addresses)
{
    uint64_t newest = 0;
    mp_each(it, addresses) {
        const struct tracked *pod = tracked_by_reference(t, mp_get(it.value, "targetRef"));
        if (pod) newest = newer(newest, pod->serving);
    }
    return newest;
}

static uint64_t newest_endpoint(struct tracked_objects *t, const struct object *o)
{
    if (!o) return 0;
    uint64_t newest = newest_target(t, doc_path(o->body, "endpoints"));
    mp_each(it, doc_path(o->body, "subsets"))
        newest = newer(newest, newest_target(t, mp_get(it.value, "addresses")));
    return newest;
}

static struct author endpoints_author(struct tracked_objects *t, const struct observed_change *c,
                                      const struct object *o)
{
    bool is_slice = o->id->kind == kind_endpointslice;
    struct mp manager = mp_get(object_labels(o), "endpointslice.kubernetes.io/managed-by");
    struct str name =
        is_slice ? mp_str(mp_get(object_labels(o), "kubernetes.io/service-name")) : object_name(o);
    if (is_slice && mp_is(manager, "endpointslicemirroring-controller.k8s.io")) {
        const struct object *mirrored = tracked_get(t, kind_endpoints, o->id->ns, name);
        return reacting(CONTROLLER("endpointslicemirroring-controller"),
                        mirrored ? mirrored->revision : 0);
    }
    const struct object *service = tracked_get(t, kind_service, o->id->ns, name);
    const struct tracked *r = tracked_by_name(t, kind_service, o->id->ns, name);
    bool is_managed = is_slice ? mp_is(manager, "endpointslice-controller.k8s.io")
                      : c->after
                          ? service && doc_path(service->body, "spec.selector").type == MP_MAP
                          : !service && r;
    if (!is_managed && !c->manager.n) return (struct author){0};
    return reacting(is_slice ? CONTROLLER("endpointslice-controller")
                             : CONTROLLER("endpoint-controller"),
                    newer(r ? r->changed : 0,
                          newer(newest_endpoint(t, c->before), newest_endpoint(t, c->after))));
}

/* --- deletions, which leave no trace in managedFields --- */

static uint64_t deletion_of(struct tracked_objects *t, const struct object *o,
                            const struct tracked *r)
{
    if (o) return o->deleted_s ? tracked_of(t, o)->changed : 0;
    return r ? r->changed : 0;
}

static uint64_t deletion_by_name(struct tracked_objects *t, const struct kind *kind,
                                 struct str name)
{
    return deletion_of(t, tracked_get(t, kind, NULL, name), tracked_by_name(t, kind, NULL, name));
}

/* Returns the deletion of the last owner, or 0 if an owner remains or is not recorded. */
static uint64_t deletion_of_owners(struct tracked_objects *t, const struct object *o)
{
    uint64_t last = 0;
    mp_each(it, doc_path(o->body, "metadata.ownerReferences")) {
        uint64_t deleted =
            deletion_of(t, tracked_resolve(t, it.value), tracked_by_reference(t, it.value));
        if (!deleted) return 0;
        last = newer(last, deleted);
    }
    return last;
}

static bool job_has_ended(const struct object *job)
{
    return status_condition_is_true(job->status, "Complete") ||
           status_condition_is_true(job->status, "Failed");
}

static bool job_gives_up(const struct object *job, const struct object *pod, int64_t time_ms)
{
    struct mp spec = doc_path(job->body, "spec"),
              container = mp_at(status_path(pod->status, "containerStatuses"), 0);
    int64_t age_s = (time_ms + PROMPTLY_MS) / 1000 - job->id->created_s;
    int64_t restarts = mp_i64(mp_get(container, "restartCount"), 0);
    if (pod_is_finished(pod)) return false;
    return mp_bool(mp_get(spec, "suspend"), false) ||
           status_condition_is_true(job->status, "FailureTarget") ||
           age_s >= mp_i64(mp_get(spec, "activeDeadlineSeconds"), INT64_MAX) ||
           (restarts && restarts >= mp_i64(mp_get(spec, "backoffLimit"), INT64_MAX));
}

static bool pod_is_outdated(const struct object *pod, const struct object *owner)
{
    struct mp labels = object_labels(pod), notes = doc_path(owner->body, "metadata.annotations");
    struct mp strategy = doc_path(owner->body, "spec.updateStrategy");
    uint64_t ordinal;
    if (mp_is(mp_get(strategy, "type"), "OnDelete") ||
        (str_to_u64(mp_str(mp_get(labels, "apps.kubernetes.io/pod-index")), &ordinal) &&
         ordinal < (uint64_t)mp_i64(mp_path(strategy, "rollingUpdate.partition"), 0)))
        return false;
    if (mp_i64(status_path(owner->status, "observedGeneration"), 0) < owner->generation)
        return true;
    return owner->id->kind == kind_daemonset
               ? !mp_same(mp_get(labels, "pod-template-generation"),
                          mp_get(notes, "deprecated.daemonset.template.generation"))
               : !mp_same(mp_get(labels, "controller-revision-hash"),
                          status_path(owner->status, "updateRevision"));
}

/* Returns whether the owner's controller has a reason to delete this dependent. */
static bool owner_discards(struct tracked_objects *t, const struct observed_change *c,
                           const struct object *owner)
{
    const struct object *o = c->before;
    const struct kind *kind = owner->id->kind;
    const struct tracked *r = tracked_of(t, owner);
    if (o->id->kind == kind_replicaset) return !mp_i64(doc_path(o->body, "spec.replicas"), 1);
    if (o->id->kind == kind_job)
        return job_has_ended(o) ||
               mp_is(doc_path(owner->body, "spec.concurrencyPolicy"), "Replace");
    if (o->id->kind != kind_pod) return o->id->kind == kind_controllerrevision;
    if (r->surplus && changed_within(r, c, EVENTUALLY_MS)) return true;
    if (kind == kind_job) return job_gives_up(owner, o, c->time_ms);
    return (kind == kind_statefulset || kind == kind_daemonset) &&
           (pod_is_finished(o) || pod_is_outdated(o, owner));
}

static bool is_disrupted(const struct object *o)
{
    return o->id->kind == kind_pod && status_condition_is_true(o->status, "DisruptionTarget");
}

static struct author disruption_author(struct tracked_objects *t, const struct observed_change *c,
                                       const struct object *pod)
{
    struct mp reason = mp_get(status_condition(pod->status, "DisruptionTarget"), "reason");
    const char *component = component_named(by_disruption, mp_str(reason));
    if (!component) return (struct author){0};
    if (strcmp(component, SCHEDULER) != 0) {
        const struct tracked *node = tracked_by_name(t, kind_node, NULL, istr_str(pod->node));
        return reacting(component, !node ? 0 : node->is_removed ? node->changed : node->evicting);
    }
    const struct object *urgent = tracked_more_urgent(t, pod);
    return reacting(component,
                    urgent ? changed_within(tracked_of(t, urgent), c, PREEMPTION_MS) : 0);
}

static struct author dependent_deletion_author(struct tracked_objects *t,
                                               const struct observed_change *c)
{
    const struct object *o = c->before, *owner = tracked_resolve(t, body_controller(o->body));
    const struct tracked *node =
        o->node ? tracked_by_name(t, kind_node, NULL, istr_str(o->node)) : NULL;
    if (is_disrupted(o)) return disruption_author(t, c, o);
    if (controller_of(owner) && owner_discards(t, c, owner))
        return reacting(controller_of(owner), tracked_of(t, owner)->changed);
    if (owner && owner->id->kind == kind_daemonset && changed_within(node, c, PROMPTLY_MS))
        return reacting(controller_of(owner), node->changed);
    if (o->id->kind == kind_job && job_has_ended(o) &&
        doc_path(o->body, "spec.ttlSecondsAfterFinished").type == MP_INT)
        return reacting(CONTROLLER("ttl-after-finished-controller"), o->revision);
    return (struct author){0};
}

static struct author deletion_author(struct tracked_objects *t, const struct observed_change *c)
{
    const struct object *o = c->before;
    const struct kind *kind = o->id->kind;
    uint64_t cause = deletion_of(t, o, NULL);
    if (cause) return o->node ? kubelet_of(o, cause) : reacting(API_SERVER, cause);
    if (kind == kind_event || str_is(str_of(kind->kind), "IPAddress"))
        return reacting(API_SERVER, 0);
    cause = o->id->ns ? deletion_by_name(t, kind_namespace, istr_str(o->id->ns)) : 0;
    if (cause) return reacting(CONTROLLER("namespace-controller"), cause);
    cause = kind->custom ? deletion_by_name(t, kind_crd, str_of(kind->key)) : 0;
    if (cause) return reacting(API_SERVER, cause);
    cause = deletion_of_owners(t, o);
    if (cause) return reacting(CONTROLLER("generic-garbage-collector"), cause);
    if (kind == kind_endpoints || kind == kind_endpointslice) return endpoints_author(t, c, o);
    return dependent_deletion_author(t, c);
}

/* --- other writes --- */

static bool changes_only_finalizers(const struct observed_change *c)
{
    const struct doc *before = c->before->body, *after = c->after->body;
    if (c->before->id->kind == kind_namespace && c->before->deleted_s) return true;
    return !doc_same_at(before, after, "metadata.finalizers") &&
           doc_same_at(before, after, "spec") &&
           (c->before->deleted_s || c->before->id->kind == kind_pod);
}

static unsigned taints_by_users(const struct object *node)
{
    unsigned count = 0;
    mp_each(it, doc_path(node->body, "spec.taints"))
        count += !str_starts(mp_str(mp_get(it.value, "key")), "node.kubernetes.io/");
    return count;
}

/* Returns whether a change without a field manager is routine work of the controller manager. */
static bool is_routine(const struct observed_change *c, const struct object *owner)
{
    const struct kind *kind = c->after->id->kind;
    if (kind->custom) return false;
    if (c->type == EVENT_STATUS || kind == kind_event || kind == kind_lease) return true;
    if (!c->before)
        return controller_of(owner) ||
               (kind == kind_serviceaccount && str_is(object_name(c->after), "default"));
    if (kind == kind_node)
        return !doc_same_at(c->before->body, c->after->body, "spec.taints") &&
               taints_by_users(c->before) == taints_by_users(c->after);
    if (kind == kind_pod &&
        !doc_same_at(c->before->body, c->after->body, "metadata.ownerReferences"))
        return true;
    return (kind == kind_replicaset && controller_of(owner)) || changes_only_finalizers(c);
}

static uint64_t write_cause(struct tracked_objects *t, const struct observed_change *c)
{
    const struct object *o = c->after;
    if (o->id->kind == kind_event) {
        const struct object *about = tracked_resolve(t, doc_path(o->body, "involvedObject"));
        return about ? about->revision : 0;
    }
    if (!c->before)
        return changed_within(tracked_by_name(t, kind_namespace, NULL, istr_str(o->id->ns)), c,
                              PROMPTLY_MS);
    if (o->id->kind == kind_clusterrole) return t->cluster_role;
    if (o->id->kind == kind_node) return c->type == EVENT_STATUS ? 0 : c->before->revision;
    return work_for(t, c->before);
}

/* The steps of a rollout follow from the new template, even if somebody has scaled the Deployment meanwhile. Only a
 * step that carries out a scaling changes this annotation. */
static uint64_t dependent_cause(struct tracked_objects *t, const struct observed_change *c,
                                const struct object *owner)
{
    static const char key[] = "deployment.kubernetes.io/desired-replicas";
    struct mp desired = mp_get(doc_path(c->after->body, "metadata.annotations"), key);
    bool rolls = c->before && desired.type == MP_STR &&
                 mp_same(desired, mp_get(doc_path(c->before->body, "metadata.annotations"), key));
    const struct tracked *r = tracked_of(t, owner);
    return rolls && r->templated ? r->templated : work_for(t, owner);
}

static struct author controller_manager_author(struct tracked_objects *t,
                                               const struct observed_change *c)
{
    const struct object *o = c->after, *owner = tracked_resolve(t, body_controller(o->body));
    if (o->id->kind == kind_endpoints || o->id->kind == kind_endpointslice)
        return endpoints_author(t, c, o);
    if (!c->manager.n && !is_routine(c, owner)) return (struct author){0};
    if (c->before && str_is(c->subresource, "scale")) {
        const struct tracked *r = tracked_of(t, c->before);
        return reacting(CONTROLLER("horizontal-pod-autoscaler"),
                        r->autoscaler > r->changed && c->time_ms - r->autoscaler_ms < EVENTUALLY_MS
                            ? r->autoscaler
                            : 0);
    }
    if (c->type == EVENT_STATUS && o->id->kind == kind_pod &&
        !str_is(c->manager, "kube-controller-manager"))
        return o->node ? kubelet_of(o, write_cause(t, c)) : reacting(SCHEDULER, write_cause(t, c));
    if (c->type != EVENT_STATUS && controller_of(owner))
        return reacting(controller_of(owner), dependent_cause(t, c, owner));
    return reacting(controller_of(o) ? controller_of(o) : CONTROLLER_MANAGER, write_cause(t, c));
}

struct author author_infer(struct tracked_objects *t, const struct observed_change *c)
{
    if (c->type == EVENT_DELETING || c->type == EVENT_REMOVED) return deletion_author(t, c);
    if (c->type == EVENT_STATUS && is_disrupted(c->after) && !is_disrupted(c->before)) {
        struct author a = disruption_author(t, c, c->after);
        if (a.component) return a;
    }
    if (c->type == EVENT_BOUND) return reacting(SCHEDULER, write_cause(t, c));
    const char *component =
        c->manager.n ? component_named(by_manager, c->manager) : CONTROLLER_MANAGER;
    if (!component) return (struct author){0};
    if (strcmp(component, CONTROLLER_MANAGER) == 0) return controller_manager_author(t, c);
    uint64_t cause = write_cause(t, c);
    return strcmp(component, KUBELET) == 0 ? kubelet_of(c->after, cause)
                                           : reacting(component, cause);
}
