#include "actors/controllers/role_additions.h"

#include "base/mem.h"

#define READ           "get,list,watch"
#define WRITE          "create,delete,deletecollection,patch,update"
#define READ_WRITE     "create,delete,deletecollection,get,list,patch,update,watch"
#define CONTROLLER     "system:controller:"
#define LEADER_LOCKING "kube-system/system::leader-locking-"

// clang-format off
const struct role_addition role_additions[] = {
    {2, {CONTROLLER "cronjob-controller", "watch", "core", "pods", ""}, NULL},
    {2, {CONTROLLER "disruption-controller", "patch,update", "core", "pods/status", ""}, NULL},
    {2, {CONTROLLER "horizontal-pod-autoscaler", "watch", "core", "pods", ""}, NULL},
    {2, {CONTROLLER "horizontal-pod-autoscaler", "watch", "custom.metrics.k8s.io", "*", ""}, NULL},
    {2, {CONTROLLER "horizontal-pod-autoscaler", READ, "external.metrics.k8s.io", "*", ""}, NULL},
    {2, {CONTROLLER "horizontal-pod-autoscaler", "watch", "metrics.k8s.io", "pods", ""}, NULL},
    {2, {CONTROLLER "job-controller", "patch", "batch", "jobs", ""}, NULL},
    {2, {CONTROLLER "namespace-controller", "watch", "*", "*", ""}, NULL},
    {2, {CONTROLLER "node-controller", READ, "coordination.k8s.io", "leases", ""}, NULL},
    {2, {CONTROLLER "node-controller", "watch", "core", "nodes", ""}, NULL},
    {2, {CONTROLLER "node-controller", "get,watch", "core", "pods", ""}, NULL},
    {2, {CONTROLLER "node-controller", "patch", "core", "pods/status", ""}, NULL},
    {2, {CONTROLLER "pod-garbage-collector", "watch", "core", "nodes", ""}, NULL},
    {2, {CONTROLLER "pod-garbage-collector", "patch", "core", "pods/status", ""}, NULL},
    {2, {CONTROLLER "pvc-protection-controller", "update", "core", "persistentvolumeclaims/status", ""}, NULL},
    {2, {CONTROLLER "statefulset-controller", "delete,list,update,watch", "core", "persistentvolumeclaims", ""}, NULL},
    {2, {CONTROLLER "statefulset-controller", "update", "core", "pods/finalizers", ""}, NULL},
    {3, {"system:aggregate-to-edit", READ_WRITE, "coordination.k8s.io", "leases", ""}, NULL},
    {3, {"system:aggregate-to-edit", WRITE, "core", "events", ""}, NULL},
    {3, {"system:aggregate-to-edit", "create", "core", "pods/eviction,serviceaccounts/token", ""}, NULL},
    {3, {"system:aggregate-to-edit", WRITE, "events.k8s.io", "events", ""}, NULL},
    {3, {"system:aggregate-to-edit", WRITE, "resource.k8s.io", "resourceclaims,resourceclaimtemplates", ""}, NULL},
    {3, {"system:aggregate-to-view", READ, "discovery.k8s.io", "endpointslices", ""}, NULL},
    {3, {"system:aggregate-to-view", READ, "events.k8s.io", "events", ""}, NULL},
    {3, {"system:aggregate-to-view", READ, "resource.k8s.io",
         "resourceclaims,resourceclaims/status,resourceclaimtemplates", ""}, NULL},
    {3, {"system:basic-user", "create", "authentication.k8s.io", "selfsubjectreviews", ""}, NULL},
    {3, {CONTROLLER "endpoint-controller", "watch", "core", "endpoints", ""}, NULL},
    {3, {CONTROLLER "endpointslice-controller", "watch", "discovery.k8s.io", "endpointslices", ""}, NULL},
    {3, {CONTROLLER "endpointslicemirroring-controller", "watch", "discovery.k8s.io", "endpointslices", ""}, NULL},
    {3, {CONTROLLER "persistent-volume-binder", "watch", "core", "nodes", ""}, NULL},
    {3, {"system:kube-scheduler", READ_WRITE, "coordination.k8s.io", "leasecandidates", ""}, NULL},
    {3, {"system:kube-scheduler", "list,watch", "coordination.k8s.io", "leases", "kube-scheduler"}, NULL},
    {3, {"system:kube-scheduler", READ, "core", "namespaces", ""}, NULL},
    {3, {"system:kube-scheduler", "update", "core", "pods/finalizers", ""}, NULL},
    {3, {"system:kube-scheduler", READ, "resource.k8s.io", "deviceclasses,resourceslices", ""}, NULL},
    {3, {"system:kube-scheduler", "create,delete,get,list,patch,update,watch", "resource.k8s.io",
         "resourceclaims", ""}, NULL},
    {3, {"system:kube-scheduler", "patch,update", "resource.k8s.io", "resourceclaims/binding", ""}, NULL},
    {3, {"system:kube-scheduler", "get,list,patch,update,watch", "resource.k8s.io", "resourceclaims/status", ""}, NULL},
    {3, {"system:kube-scheduler", READ, "storage.k8s.io",
         "csidrivers,csistoragecapacities,volumeattachments", ""}, NULL},
    {3, {"system:kubelet-api-admin", "*", "core", "nodes/configz,nodes/healthz,nodes/pods", ""}, NULL},
    {3, {"system:monitoring", "get", "-", "/flagz,/metrics/slis,/statusz", ""}, NULL},
    {3, {"system:monitoring", "get", "core", "nodes/metrics", ""}, NULL},
    {3, {"system:node", "get", "core", "serviceaccounts", ""}, NULL},
    {3, {"system:node", "create,patch,update", "events.k8s.io", "events", ""}, NULL},
    {3, {"system:node", "get", "resource.k8s.io", "resourceclaims", ""}, NULL},
    {3, {"system:node", "deletecollection", "resource.k8s.io", "resourceslices", ""}, NULL},
    {3, {"system:node-proxier", "list,watch", "networking.k8s.io", "servicecidrs", ""}, NULL},
    {3, {"system:service-account-issuer-discovery", "get", "-",
         "/.well-known/openid-configuration/,/openid/v1/jwks/", ""}, NULL},
    {3, {LEADER_LOCKING "kube-controller-manager", "create,get,list,update,watch",
         "coordination.k8s.io", "leasecandidates,leases", ""}, NULL},
    {3, {LEADER_LOCKING "kube-scheduler", "create,get,list,update,watch", "coordination.k8s.io",
         "leasecandidates,leases", ""}, NULL},
    {3, {.role = LEADER_LOCKING "kube-controller-manager"}, "ServiceAccount leader-election-controller"},
};
// clang-format on
const unsigned role_addition_count = COUNT_OF(role_additions);
