#include "setup/envtest/features.h"

#include "actors/admission/plugins/switches.h"
#include "base/mem.h"
#include "proto/object/legacy_behavior.h"
#include "proto/schema/schema.h"

/* The plugins that Logship has. One without a bit cannot be disabled. */
static const struct named_plugin {
    const char *name;
    enum admission_switch bit;
} named_plugins[] = {
    {.name = "CertificateApproval"},
    {.name = "CertificateSigning"},
    {.name = "CertificateSubjectRestriction"},
    {.name = "DefaultIngressClass", .bit = ADMIT_INGRESS_CLASS},
    {.name = "DefaultStorageClass", .bit = ADMIT_STORAGE_CLASS},
    {.name = "DefaultTolerationSeconds", .bit = ADMIT_TOLERATIONS},
    {.name = "LimitRanger", .bit = ADMIT_LIMIT_RANGER},
    {.name = "MutatingAdmissionPolicy", .bit = ADMIT_MUTATING_POLICY},
    {.name = "MutatingAdmissionWebhook", .bit = ADMIT_MUTATING_WEBHOOK},
    {.name = "NamespaceLifecycle", .bit = ADMIT_NAMESPACE_LIFECYCLE},
    {.name = "NodeRestriction"},
    {.name = "PersistentVolumeClaimResize", .bit = ADMIT_CLAIM_RESIZE},
    {.name = "PodSecurity"},
    {.name = "PodTopologyLabels"},
    {.name = "Priority", .bit = ADMIT_PRIORITY},
    {.name = "ResourceQuota", .bit = ADMIT_RESOURCE_QUOTA},
    {.name = "RuntimeClass", .bit = ADMIT_RUNTIME_CLASS},
    {.name = "ServiceAccount", .bit = ADMIT_SERVICE_ACCOUNT},
    {.name = "StorageObjectInUseProtection", .bit = ADMIT_STORAGE_PROTECTION},
    {.name = "TaintNodesByCondition", .bit = ADMIT_TAINT_NODES},
    {.name = "ValidatingAdmissionPolicy", .bit = ADMIT_VALIDATING_POLICY},
    {.name = "ValidatingAdmissionWebhook", .bit = ADMIT_VALIDATING_WEBHOOK},
};

/* The feature gates whose part of the API is always on. Tests that also run on older versions of Kubernetes ask for
 * them. */
static const char *const open_gates[] = {
    "CRDValidationRatcheting",
    "CustomResourceFieldSelectors",
    "DynamicResourceAllocation",
    "ImageVolume",
    "InPlacePodVerticalScaling",
    "JobManagedBy",
    "MutatingAdmissionPolicy",
    "PodLevelResources",
    "SidecarContainers",
    "UserNamespacesSupport",
    "ValidatingAdmissionPolicy",
    "VolumeAttributesClass",
    "WatchList",
};

/* Each of these functions applies one item of a list, and returns NULL or the reason for refusing it. */
typedef const char *feature_fn(struct str item, struct envtest_features *f);

static const char *feature_authorize(struct str mode, struct envtest_features *f)
{
    if (str_is(mode, "RBAC"))
        f->has_rbac = true;
    else if (str_is(mode, "AlwaysAllow"))
        f->allows_all = true;
    else if (!str_is(mode, "Node"))
        return "Logship has only the modes RBAC, Node and AlwaysAllow";
    return NULL;
}

static const struct named_plugin *plugin_named(struct str name)
{
    for (size_t i = 0; i < COUNT_OF(named_plugins); i++)
        if (str_is(name, named_plugins[i].name)) return &named_plugins[i];
    return NULL;
}

static const char *feature_disable_plugin(struct str name, struct envtest_features *f)
{
    const struct named_plugin *p = plugin_named(name);
    if (!p) return "Logship has no such plugin";
    f->disabled_plugins |= p->bit;
    return p->bit ? NULL : "Logship always runs this plugin";
}

static const char *feature_enable_plugin(struct str name, struct envtest_features *f)
{
    const struct named_plugin *p = plugin_named(name);
    if (!p) return "Logship has no such plugin";
    return f->disabled_plugins & p->bit ? "--disable-admission-plugins names it too" : NULL;
}

static const char *feature_check_gate(struct str item, struct envtest_features *f)
{
    (void)f;
    struct str name = {0};
    str_split(&item, '=', &name);
    for (size_t i = 0; i < COUNT_OF(open_gates); i++)
        if (str_is(name, open_gates[i]))
            return str_is(item, "true") ? NULL : "in Logship, this gate is always true";
    return "Logship has no such gate";
}

static const char *feature_check_api(struct str item, struct envtest_features *f)
{
    (void)f;
    struct str name = {0};
    str_split(&item, '=', &name);
    if (item.n && !str_is(item, "true")) return "Logship cannot turn APIs off";
    if (str_is(name, "api/v1") || str_is(name, "api/ga")) return NULL;
    for (unsigned i = 0; i < kind_builtin_count(); i++)
        for (unsigned k = 0; k < kind_at(i)->version_count; k++) {
            const struct kind_version *v = &kind_at(i)->versions[k];
            if (str_is(name, v->api_version) && !legacy_behavior_needed_for(v)) return NULL;
        }
    return "Logship serves only the API versions that Kubernetes serves by default";
}

static int features_apply(const char *option, const struct option_list *values, feature_fn *apply,
                          struct envtest_features *f, struct error *err)
{
    for (size_t i = 0; i < values->count; i++)
        for (struct str rest = str_of(values->items[i]), item; str_split(&rest, ',', &item);) {
            const char *reason = item.n ? apply(item, f) : NULL;
            if (reason)
                return error_set(err, E_INVALID, "--%s=%.*s: %s", option, STR_ARGS(item), reason);
        }
    return 0;
}

int envtest_features_read(const struct envtest_feature_options *o, struct envtest_features *out,
                          struct error *err)
{
    *out = (struct envtest_features){.allows_all = !o->authorization_modes.count};
    int rc =
        features_apply("authorization-mode", &o->authorization_modes, feature_authorize, out, err);
    if (!rc && !out->has_rbac && !out->allows_all)
        rc = error_set(err, E_INVALID, "--authorization-mode must include RBAC or AlwaysAllow");
    if (!rc)
        rc = features_apply("disable-admission-plugins", &o->disabled_plugins,
                            feature_disable_plugin, out, err);
    if (!rc)
        rc = features_apply("enable-admission-plugins", &o->enabled_plugins, feature_enable_plugin,
                            out, err);
    if (!rc) rc = features_apply("feature-gates", &o->gates, feature_check_gate, out, err);
    if (!rc) rc = features_apply("runtime-config", &o->runtime_config, feature_check_api, out, err);
    return rc;
}
