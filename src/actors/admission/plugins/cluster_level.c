/* Rejects kinds and fields that need a higher cluster level, because an older master would misread or ignore them.
 * supported.c does the same for the fields of pods. */
#include "actors/admission/plugins/plugin.h"
#include "base/mem.h"
#include "proto/log/features.h"

static const struct {
    const char *key;
    /* If `path` is set, only an object with this value there is concerned. The value is one byte of msgpack. */
    const char *path;
    uint8_t value;
    const char *what;
    enum feature needs;
} gated[] = {
    {.key = "clustertrustbundles.certificates.k8s.io", .needs = FEATURE_API_1_37},
    {.key = "csidrivers.storage.k8s.io",
     .path = "spec.preventPodSchedulingIfMissing",
     .value = 0xc3,
     .what = "preventPodSchedulingIfMissing: true",
     .needs = FEATURE_API_1_37},
    {.key = "devicetaintrules.resource.k8s.io", .needs = FEATURE_API_1_37},
    {.key = "horizontalpodautoscalers.autoscaling",
     .path = "spec.minReplicas",
     .value = 0x00,
     .what = "minReplicas: 0",
     .needs = FEATURE_API_1_37},
    {.key = "podcertificaterequests.certificates.k8s.io", .needs = FEATURE_API_1_37},
    {.key = "storageversionmigrations.storagemigration.k8s.io", .needs = FEATURE_API_1_37},
};

bool admit_cluster_level(struct admission_request *r)
{
    for (size_t i = 0; r->level < LEVEL_NEWEST && i < COUNT_OF(gated); i++) {
        const char *path = gated[i].path;
        if (level_has_feature(r->level, gated[i].needs) ||
            strcmp(r->actor->kind->key, gated[i].key) != 0)
            continue;
        bool is_new = path ? str_eq(mp_path(r->body, path).raw,
                                    (struct str){(const char *)&gated[i].value, 1}) &&
                                 !mp_same(mp_path(r->body, path), mp_path(r->old, path))
                           : r->old.type == MP_END;
        if (is_new)
            return admission_forbid(r,
                                    "%s needs cluster level %u, but the cluster has level %u; "
                                    "upgrade all masters first",
                                    path ? gated[i].what : r->actor->kind->kind,
                                    (unsigned)feature_level(gated[i].needs), (unsigned)r->level);
    }
    return true;
}
