#include "kube/apply/managed_resets.h"

#include "base/mem.h"

/* The subresources whose reset fields differ from the general rule in managed_reset_paths. */
static const struct {
    const char *kind, *subresource, *paths;
} exceptions[] = {
    {.kind = "APIService", .subresource = "status", .paths = "metadata,spec"},
    {.kind = "CertificateSigningRequest",
     .subresource = "approval",
     .paths = "spec,status.certificate"},
    {.kind = "CertificateSigningRequest",
     .subresource = "status",
     .paths = "spec,status.conditions"},
    {.kind = "CustomResourceDefinition", .subresource = "status", .paths = "metadata,spec"},
    {.kind = "Deployment", .subresource = "status", .paths = "metadata.labels,spec"},
    {.kind = "DeviceTaintRule", .subresource = "status", .paths = "metadata,spec"},
    {.kind = "FlowSchema", .subresource = "status", .paths = "metadata,spec"},
    {.kind = "Pod", .subresource = "resize", .paths = ""},
    {.kind = "Pod",
     .subresource = "status",
     .paths = "metadata.deletionTimestamp,metadata.ownerReferences,spec"},
    {.kind = "PodCertificateRequest", .subresource = "status", .paths = "metadata,spec"},
    {.kind = "PriorityLevelConfiguration", .subresource = "status", .paths = "metadata,spec"},
    {.kind = "ResourceClaim", .subresource = "status", .paths = "metadata,spec"},
    {.kind = "ServiceCIDR", .subresource = "status", .paths = "metadata,spec"},
    {.kind = "StorageVersionMigration", .subresource = "status", .paths = "metadata,spec"},
    {.kind = "ValidatingAdmissionPolicy", .subresource = "status", .paths = "metadata,spec"},
    {.kind = "VolumeAttachment", .subresource = "status", .paths = "metadata,spec"},
};

const char *managed_reset_paths(const struct writer *w)
{
    const struct kind *kind = w->served ? w->served->kind : NULL;
    bool writes_status = str_is(w->subresource, "status");
    if (!kind || !kind->has_status) return "";
    if (kind->custom) return writes_status ? "metadata,spec" : "status";
    for (size_t i = 0; w->subresource.n && i < COUNT_OF(exceptions); i++)
        if (str_is(w->subresource, exceptions[i].subresource) &&
            strcmp(kind->kind, exceptions[i].kind) == 0)
            return exceptions[i].paths;
    return writes_status ? "spec" : "status";
}

bool managed_is_reset(const struct writer *w, const char *path)
{
    struct str paths = str_of(managed_reset_paths(w)), reset;
    while (paths.n && str_split(&paths, ',', &reset))
        if (strncmp(path, reset.p, reset.n) == 0 && (!path[reset.n] || path[reset.n] == '.'))
            return true;
    return false;
}

struct fieldset managed_without_resets(struct arena *a, const struct writer *w,
                                       const struct fieldset *set)
{
    struct fieldset out = *set;
    struct str paths = str_of(managed_reset_paths(w)), path;
    while (paths.n && str_split(&paths, ',', &path)) {
        struct fieldset reset = fieldset_of_path(a, path);
        out = fieldset_without(a, &out, &reset);
    }
    return out;
}
