#include "kube/openapi/openapi_enums.h"

#include "base/mem.h"

#define ACCESS_MODES "ReadOnlyMany,ReadWriteMany,ReadWriteOnce,ReadWriteOncePod"
#define SIDE_EFFECTS "None,NoneOnDryRun,Some,Unknown"
#define SCOPES                                                                                     \
    "BestEffort,CrossNamespacePodAffinity,NotBestEffort,NotTerminating,PriorityClass,"             \
    "Terminating,VolumeAttributesClass"

/* The enumerations that have no rule `enum` in rules.tsv, because they are in a status or their check is a function. */
static const struct {
    const char *type, *field, *values;
} without_rule[] = {
    {.type = "admissionregistration.v1.MutatingWebhook",
     .field = "sideEffects",
     .values = SIDE_EFFECTS},
    {.type = "admissionregistration.v1.ValidatingWebhook",
     .field = "sideEffects",
     .values = SIDE_EFFECTS},
    {.type = "apps.v1.DaemonSetUpdateStrategy",
     .field = "type",
     .values = "OnDelete,RollingUpdate"},
    {.type = "apps.v1.DeploymentStrategy", .field = "type", .values = "Recreate,RollingUpdate"},
    {.type = "apps.v1.StatefulSetSpec",
     .field = "podManagementPolicy",
     .values = "OrderedReady,Parallel"},
    {.type = "apps.v1.StatefulSetUpdateStrategy",
     .field = "type",
     .values = "OnDelete,RollingUpdate"},
    {.type = "batch.v1.JobSpec",
     .field = "podReplacementPolicy",
     .values = "Failed,TerminatingOrFailed"},
    {.type = "core.v1.Container",
     .field = "terminationMessagePolicy",
     .values = "FallbackToLogsOnError,File"},
    {.type = "core.v1.EphemeralContainer",
     .field = "terminationMessagePolicy",
     .values = "FallbackToLogsOnError,File"},
    {.type = "core.v1.ModifyVolumeStatus",
     .field = "status",
     .values = "InProgress,Infeasible,Pending"},
    {.type = "core.v1.NamespaceStatus", .field = "phase", .values = "Active,Terminating"},
    {.type = "core.v1.NodeSelectorRequirement",
     .field = "operator",
     .values = "DoesNotExist,Exists,Gt,In,Lt,NotIn"},
    {.type = "core.v1.NodeStatus", .field = "phase", .values = "Pending,Running,Terminated"},
    {.type = "core.v1.PersistentVolumeClaimSpec", .field = "accessModes", .values = ACCESS_MODES},
    {.type = "core.v1.PersistentVolumeClaimStatus", .field = "accessModes", .values = ACCESS_MODES},
    {.type = "core.v1.PersistentVolumeClaimStatus",
     .field = "allocatedResourceStatuses",
     .values = "ControllerResizeInProgress,ControllerResizeInfeasible,"
               "NodeResizeInProgress,NodeResizeInfeasible,NodeResizePending"},
    {.type = "core.v1.PersistentVolumeClaimStatus",
     .field = "phase",
     .values = "Bound,Lost,Pending"},
    {.type = "core.v1.PersistentVolumeSpec", .field = "accessModes", .values = ACCESS_MODES},
    {.type = "core.v1.PersistentVolumeStatus",
     .field = "phase",
     .values = "Available,Bound,Failed,Pending,Released"},
    {.type = "core.v1.PodStatus",
     .field = "phase",
     .values = "Failed,Pending,Running,Succeeded,Unknown"},
    {.type = "core.v1.PodStatus", .field = "qosClass", .values = "BestEffort,Burstable,Guaranteed"},
    {.type = "core.v1.PortStatus", .field = "protocol", .values = "SCTP,TCP,UDP"},
    {.type = "core.v1.ResourceQuotaSpec", .field = "scopes", .values = SCOPES},
    {.type = "core.v1.ScopedResourceSelectorRequirement",
     .field = "operator",
     .values = "DoesNotExist,Exists,In,NotIn"},
    {.type = "core.v1.ScopedResourceSelectorRequirement", .field = "scopeName", .values = SCOPES},
    {.type = "core.v1.ServiceSpec", .field = "externalTrafficPolicy", .values = "Cluster,Local"},
    {.type = "core.v1.ServiceSpec", .field = "ipFamilies", .values = "IPv4,IPv6"},
    {.type = "core.v1.Taint", .field = "effect", .values = "NoExecute,NoSchedule,PreferNoSchedule"},
    {.type = "core.v1.Toleration", .field = "operator", .values = "Equal,Exists"},
    {.type = "core.v1.VolumeMount",
     .field = "mountPropagation",
     .values = "Bidirectional,HostToContainer,None"},
    {.type = "networking.v1.HTTPIngressPath",
     .field = "pathType",
     .values = "Exact,ImplementationSpecific,Prefix"},
    {.type = "networking.v1.NetworkPolicySpec", .field = "policyTypes", .values = "Egress,Ingress"},
};

void openapi_put_enum(struct spec *s, const struct type *t, const struct field *f)
{
    for (unsigned i = 0; i < t->rule_count; i++) {
        if (t->rules[i].field != f || t->rules[i].rule != RULE_ENUM) continue;
        spec_put_texts(s, "enum", t->rules[i].choices);
        return;
    }
    for (size_t i = 0; f->scalar == SCALAR_STRING && i < COUNT_OF(without_rule); i++) {
        if (strcmp(without_rule[i].field, f->name) != 0 ||
            strcmp(without_rule[i].type, t->name) != 0)
            continue;
        spec_key(s, "enum");
        spec_list(s);
        for (struct str rest = str_of(without_rule[i].values), value;
             str_split(&rest, ',', &value);) {
            mem_auto char *text = mem_printf("%.*s", STR_ARGS(value));
            spec_text(s, text);
        }
        spec_end(s);
    }
}
