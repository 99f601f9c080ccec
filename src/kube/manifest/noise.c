#include "kube/manifest/noise.h"

#include "base/mem.h"

#define APPLIED "kubectl.kubernetes.io/last-applied-configuration"

static bool holds_only_copy(struct mp v)
{
    return v.type == MP_END ||
           (v.type == MP_MAP && v.count == 1 && mp_get(v, APPLIED).type == MP_STR);
}

bool field_is_noise(const struct difference *d)
{
    static const char *const noise[] = {
        "apiVersion",
        "kind",
        "status",
        "metadata.name",
        "metadata.namespace",
        "metadata.uid",
        "metadata.creationTimestamp",
        "metadata.generation",
        "metadata.resourceVersion",
        "metadata.managedFields",
        ("metadata.annotations[\"" APPLIED "\"]"),
        "metadata.annotations[\"deployment.kubernetes.io/revision\"]",
    };
    for (size_t i = 0; i < COUNT_OF(noise); i++)
        if (str_is(d->path, noise[i])) return true;
    if (str_is(d->path, "metadata.annotations"))
        return holds_only_copy(d->before) && holds_only_copy(d->after);
    return str_starts(d->path, "status.") || str_starts(d->path, "status[");
}
