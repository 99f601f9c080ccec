#include "kube/references/references.h"

#include "base/mem.h"
#include "proto/schema/kind_info.h"

#define RBAC      ".rbac.authorization.k8s.io"
#define ADMISSION ".admissionregistration.k8s.io"
#define GATEWAY   ".gateway.networking.k8s.io"
#define DEVICES   ".resource.k8s.io"
#define CLASSES   "storageclasses.storage.k8s.io"

/* A rule applies to the value at `path`, or to each element if that is a list. Without a path, it applies to the
 * current value. Either that value names an object of the resource `to`, or the `inner` rules apply. */
struct reference_rule {
    const char *path, *to;
    const char *field; /* The field with the name. The default is "name". */
    const char *kind;  /* If the value has a `kind`, it must be this one. */
    enum reference_use use;
    const struct reference_rule *inner;
};
#define RULES(...) ((const struct reference_rule[]){__VA_ARGS__, {0}})

static const struct reference_rule container_rules[] = {
    {.path = "env",
     .inner = RULES(
         {.path = "valueFrom",
          .inner = RULES({.path = "secretKeyRef", .to = "secrets", .use = REFERENCE_ENV},
                         {.path = "configMapKeyRef", .to = "configmaps", .use = REFERENCE_ENV})})},
    {.path = "envFrom",
     .inner = RULES({.path = "secretRef", .to = "secrets", .use = REFERENCE_ENV_FROM},
                    {.path = "configMapRef", .to = "configmaps", .use = REFERENCE_ENV_FROM})},
    {0},
};

static const struct reference_rule volume_rules[] = {
    {.path = "secret", .field = "secretName", .to = "secrets", .use = REFERENCE_FILES},
    {.path = "csi.nodePublishSecretRef", .to = "secrets"},
    {.path = "configMap", .to = "configmaps", .use = REFERENCE_FILES},
    {.path = "projected.sources",
     .inner = RULES({.path = "secret", .to = "secrets", .use = REFERENCE_FILES},
                    {.path = "configMap", .to = "configmaps", .use = REFERENCE_FILES})},
    {0},
};

static const struct reference_rule config_rules[] = {
    {.path = "imagePullSecrets", .to = "secrets"},
    {.path = "volumes", .inner = volume_rules},
    {.path = "containers", .inner = container_rules},
    {.path = "initContainers", .inner = container_rules},
    {.path = "ephemeralContainers", .inner = container_rules},
    {0},
};

static const struct reference_rule claim_rules[] = {
    {.path = "metadata.annotations",
     .field = "volume.beta.kubernetes.io/storage-class",
     .to = CLASSES},
    {.path = "spec", .field = "storageClassName", .to = CLASSES},
    {.path = "spec",
     .field = "volumeAttributesClassName",
     .to = "volumeattributesclasses.storage.k8s.io"},
    {0},
};

static const struct reference_rule device_request_rules[] = {
    {.path = "exactly", .field = "deviceClassName", .to = "deviceclasses" DEVICES},
    {.path = "firstAvailable", .field = "deviceClassName", .to = "deviceclasses" DEVICES},
    {0},
};

static const struct reference_rule pod_spec_rules[] = {
    {.inner = config_rules},
    {.path = "volumes",
     .inner = RULES(
         {.path = "persistentVolumeClaim", .field = "claimName", .to = "persistentvolumeclaims"},
         {.path = "ephemeral.volumeClaimTemplate", .inner = claim_rules},
         {.path = "projected.sources",
          .inner = RULES(
              {.path = "clusterTrustBundle", .to = "clustertrustbundles.certificates.k8s.io"})})},
    {.path = "resourceClaims",
     .inner =
         RULES({.field = "resourceClaimName", .to = "resourceclaims" DEVICES},
               {.field = "resourceClaimTemplateName", .to = "resourceclaimtemplates" DEVICES})},
    {.field = "serviceAccountName", .to = "serviceaccounts"},
    {.field = "priorityClassName", .to = "priorityclasses.scheduling.k8s.io"},
    {.field = "runtimeClassName", .to = "runtimeclasses.node.k8s.io"},
    {0},
};

static const struct reference_rule binding_rules[] = {
    {.path = "roleRef", .kind = "Role", .to = "roles" RBAC},
    {.path = "roleRef", .kind = "ClusterRole", .to = "clusterroles" RBAC},
    {0},
};

static const struct reference_rule ingress_rules[] = {
    {.path = "spec.tls", .field = "secretName", .to = "secrets"},
    {.path = "spec", .field = "ingressClassName", .to = "ingressclasses.networking.k8s.io"},
    {.path = "spec.defaultBackend.service", .to = "services", .use = REFERENCE_BACKEND},
    {.path = "spec.rules",
     .inner =
         RULES({.path = "http.paths",
                .inner = RULES(
                    {.path = "backend.service", .to = "services", .use = REFERENCE_BACKEND})})},
    {0},
};

/* The references of these types outside a pod template. */
static const struct referring_type {
    const char *resource;
    const struct reference_rule *rules;
} referring_types[] = {
    {.resource = "statefulsets.apps",
     .rules = RULES({.path = "spec", .field = "serviceName", .to = "services"},
                    {.path = "spec.volumeClaimTemplates", .inner = claim_rules})},
    {.resource = "persistentvolumeclaims", .rules = claim_rules},
    {.resource = "resourceclaims" DEVICES,
     .rules = RULES({.path = "spec.devices.requests", .inner = device_request_rules})},
    {.resource = "resourceclaimtemplates" DEVICES,
     .rules = RULES({.path = "spec.spec.devices.requests", .inner = device_request_rules})},
    {.resource = "serviceaccounts", .rules = RULES({.path = "imagePullSecrets", .to = "secrets"})},
    {.resource = "rolebindings" RBAC, .rules = binding_rules},
    {.resource = "clusterrolebindings" RBAC, .rules = binding_rules},
    {.resource = "ingresses.networking.k8s.io", .rules = ingress_rules},
    {.resource = "gateways" GATEWAY,
     .rules = RULES({.path = "spec", .field = "gatewayClassName", .to = "gatewayclasses" GATEWAY})},
    {.resource = "httproutes" GATEWAY,
     .rules = RULES({.path = "spec.rules",
                     .inner = RULES({.path = "backendRefs",
                                     .kind = "Service",
                                     .to = "services",
                                     .use = REFERENCE_BACKEND})})},
    {.resource = "validatingadmissionpolicybindings" ADMISSION,
     .rules = RULES(
         {.path = "spec", .field = "policyName", .to = "validatingadmissionpolicies" ADMISSION})},
    {.resource = "mutatingadmissionpolicybindings" ADMISSION,
     .rules = RULES(
         {.path = "spec", .field = "policyName", .to = "mutatingadmissionpolicies" ADMISSION})},
};

static struct referring_type referring_type_of(const char *resource)
{
    for (size_t i = 0; i < COUNT_OF(referring_types); i++)
        if (!strcmp(referring_types[i].resource, resource)) return referring_types[i];
    return (struct referring_type){0};
}

/* Returns the path of the pod template, "" for a pod, or NULL. Nothing runs a PodTemplate, so it refers to nothing. */
static const char *pod_path_of(const char *resource)
{
    if (!strcmp(resource, kind_pod->key)) return "";
    const char *path = kind_info_by_key(str_of(resource))->pod_template;
    return path && str_starts(str_of(path), "spec.") ? path : NULL;
}

static void rules_apply(const struct reference_rule *rules, struct mp value, struct mp entry,
                        reference_fn *fn, void *ctx);

static void rule_apply(const struct reference_rule *rule, struct mp value, struct mp entry,
                       reference_fn *fn, void *ctx)
{
    if (value.type != MP_MAP) return;
    if (rule->inner) {
        rules_apply(rule->inner, value, entry, fn, ctx);
        return;
    }
    struct mp name = mp_get(value, rule->field ? rule->field : "name");
    if (name.type != MP_STR || !name.s.n) return;
    if (rule->kind && mp_get(value, "kind").type == MP_STR &&
        !mp_is(mp_get(value, "kind"), rule->kind))
        return;
    fn(ctx, &(struct named_reference){.resource = rule->to,
                                      .name = name.s,
                                      .use = rule->use,
                                      .source = value,
                                      .entry = entry});
}

static void rules_apply(const struct reference_rule *rules, struct mp value, struct mp entry,
                        reference_fn *fn, void *ctx)
{
    for (const struct reference_rule *rule = rules; rule && (rule->to || rule->inner); rule++) {
        struct mp at = rule->path ? mp_path(value, rule->path) : value;
        if (at.type != MP_ARRAY)
            rule_apply(rule, at, entry, fn, ctx);
        else
            mp_each(it, at) rule_apply(rule, it.value, it.value, fn, ctx);
    }
}

void references_each(const char *resource, struct mp object, reference_fn *fn, void *ctx)
{
    struct mp spec = mp_get(references_pod_template(resource, object), "spec");
    rules_apply(pod_spec_rules, spec, spec, fn, ctx);
    rules_apply(referring_type_of(resource).rules, object, object, fn, ctx);
}

void references_in_container(struct mp container, reference_fn *fn, void *ctx)
{
    rules_apply(container_rules, container, container, fn, ctx);
}

void references_in_volume(struct mp volume, reference_fn *fn, void *ctx)
{
    rules_apply(volume_rules, volume, volume, fn, ctx);
}

struct config_receiver {
    references_config_fn *fn;
    void *ctx;
};

static void report_config(void *ctx, const struct named_reference *r)
{
    const struct config_receiver *receiver = ctx;
    receiver->fn(receiver->ctx, strcmp(r->resource, "secrets") ? kind_configmap : kind_secret,
                 r->name);
}

void references_each_config(struct mp spec, references_config_fn *fn, void *ctx)
{
    rules_apply(config_rules, spec, spec, report_config, &(struct config_receiver){fn, ctx});
}

static bool rules_can_name(const struct reference_rule *rules, const char *to)
{
    for (const struct reference_rule *rule = rules; rule && (rule->to || rule->inner); rule++)
        if (rule->to ? !strcmp(rule->to, to) : rules_can_name(rule->inner, to)) return true;
    return false;
}

bool references_can_name(const char *from, const char *to)
{
    return rules_can_name(referring_type_of(from).rules, to) ||
           (references_is_workload(from) && rules_can_name(pod_spec_rules, to));
}

bool references_is_workload(const char *resource)
{
    return pod_path_of(resource) != NULL;
}

struct mp references_pod_template(const char *resource, struct mp object)
{
    const char *path = pod_path_of(resource);
    return !path ? (struct mp){0} : *path ? mp_path(object, path) : object;
}
