#include "kube/apply/managed_resets.h"

#include "base/mem.h"

/* The kinds that differ from the rule in managed_reset_paths. */
static const struct {
    const char *kind, *subresource, *paths;
} exceptions[] = {
    {"APIService", "status", "metadata,spec"},
    {"CertificateSigningRequest", "approval", "spec,status.certificate"},
    {"CertificateSigningRequest", "status", "spec,status.conditions"},
    {"CustomResourceDefinition", "status", "metadata,spec"},
    {"Deployment", "status", "metadata.labels,spec"},
    {"FlowSchema", "status", "metadata,spec"},
    {"Pod", "resize", ""},
    {"Pod", "status", "metadata.deletionTimestamp,metadata.ownerReferences,spec"},
    {"PriorityLevelConfiguration", "status", "metadata,spec"},
    {"ResourceClaim", "status", "metadata,spec"},
    {"ServiceCIDR", "status", "metadata,spec"},
    {"ValidatingAdmissionPolicy", "status", "metadata,spec"},
    {"VolumeAttachment", "status", "metadata,spec"},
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
