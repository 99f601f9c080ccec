#include "actors/controllers/api_priorities.h"

#include "base/mem.h"

enum { CUSTOM_GROUP = 1000, CUSTOM_VERSION = 100, OTHER_GROUP = 16000 };
enum { STABLE = 15, BETA = 9, ALPHA = 1 };

static const struct {
    const char *name;
    int priority;
} groups[] = {
    {.name = "", .priority = 18000},
    /* This group has no APIService, but it is listed before any that has, whose priority is at most 20000. */
    {.name = "apiregistration.k8s.io", .priority = 20001},
    {.name = "apps", .priority = 17800},
    {.name = "events.k8s.io", .priority = 17750},
    {.name = "authentication.k8s.io", .priority = 17700},
    {.name = "authorization.k8s.io", .priority = 17600},
    {.name = "autoscaling", .priority = 17500},
    {.name = "batch", .priority = 17400},
    {.name = "certificates.k8s.io", .priority = 17300},
    {.name = "networking.k8s.io", .priority = 17200},
    {.name = "extensions", .priority = 17150},
    {.name = "policy", .priority = 17100},
    {.name = "rbac.authorization.k8s.io", .priority = 17000},
    {.name = "storage.k8s.io", .priority = 16800},
    {.name = "apiextensions.k8s.io", .priority = 16700},
    {.name = "admissionregistration.k8s.io", .priority = 16700},
    {.name = "scheduling.k8s.io", .priority = 16600},
    {.name = "coordination.k8s.io", .priority = 16500},
    {.name = "node.k8s.io", .priority = 16300},
    {.name = "discovery.k8s.io", .priority = 16200},
    {.name = "resource.k8s.io", .priority = 16200},
    {.name = "flowcontrol.apiserver.k8s.io", .priority = 16100},
    {.name = "internal.apiserver.k8s.io", .priority = 16000},
    {.name = "storagemigration.k8s.io", .priority = 15800},
    /* This matches the add-on that serves the group in other clusters. */
    {.name = "metrics.k8s.io", .priority = 100},
};

/* The versions whose priority differs from the default for a stable, beta or alpha version. */
static const struct {
    const char *group, *version;
    int priority;
} versions[] = {
    {.group = "", .version = "v1", .priority = 1},
    {.group = "extensions", .version = "v1beta1", .priority = 1},
    {.group = "events.k8s.io", .version = "v1beta1", .priority = 5},
    {.group = "autoscaling", .version = "v2", .priority = 30},
    {.group = "autoscaling", .version = "v2beta2", .priority = 1},
    {.group = "batch", .version = "v2alpha1", .priority = 9},
    {.group = "rbac.authorization.k8s.io", .version = "v1beta1", .priority = 12},
    {.group = "rbac.authorization.k8s.io", .version = "v1alpha1", .priority = 9},
    {.group = "admissionregistration.k8s.io", .version = "v1beta1", .priority = 12},
    {.group = "scheduling.k8s.io", .version = "v1beta1", .priority = 12},
    {.group = "scheduling.k8s.io", .version = "v1alpha1", .priority = 9},
    {.group = "discovery.k8s.io", .version = "v1beta1", .priority = 12},
    {.group = "resource.k8s.io", .version = "v1", .priority = 21},
    {.group = "resource.k8s.io", .version = "v1beta2", .priority = 15},
    {.group = "flowcontrol.apiserver.k8s.io", .version = "v1", .priority = 21},
    {.group = "flowcontrol.apiserver.k8s.io", .version = "v1beta1", .priority = 12},
    {.group = "flowcontrol.apiserver.k8s.io", .version = "v1alpha1", .priority = 9},
    {.group = "internal.apiserver.k8s.io", .version = "v1alpha1", .priority = 9},
    {.group = "metrics.k8s.io", .version = "v1beta1", .priority = 100},
};

static int version_priority(struct str group, struct str version)
{
    for (size_t i = 0; i < COUNT_OF(versions); i++)
        if (str_is(group, versions[i].group) && str_is(version, versions[i].version))
            return versions[i].priority;
    if (memmem(version.p, version.n, "alpha", 5)) return ALPHA;
    return memmem(version.p, version.n, "beta", 4) ? BETA : STABLE;
}

struct api_priority api_priority_of(struct str group, struct str version, bool custom)
{
    if (custom) return (struct api_priority){CUSTOM_GROUP, CUSTOM_VERSION};
    for (size_t i = 0; i < COUNT_OF(groups); i++)
        if (str_is(group, groups[i].name))
            return (struct api_priority){groups[i].priority, version_priority(group, version)};
    return (struct api_priority){OTHER_GROUP, version_priority(group, version)};
}
