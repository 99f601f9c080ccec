/* Parses the resource names of a ResourceQuota, such as "count/jobs.batch" or "limits.memory", and computes how much of
 * such a resource an object uses. It does no I/O. */
#pragma once

#include "proto/object/object.h"

enum measure_of {
    MEASURE_NOTHING, /* The resource name is unknown. */
    MEASURE_COUNT,   /* The number of objects of one kind. */
    MEASURE_PODS,    /* The number of pods that have not finished. */
    MEASURE_REQUEST, /* The requests of unfinished pods, and of claims for an extended resource. */
    MEASURE_LIMIT,   /* The resource limits of unfinished pods. */
    MEASURE_NODE_PORTS,
    MEASURE_LOAD_BALANCERS,
    MEASURE_DEVICES, /* The devices of one DeviceClass that ResourceClaims request. */
    MEASURE_CLAIMS,  /* The number of PersistentVolumeClaims of one StorageClass. */
    MEASURE_STORAGE  /* The storage that claims request, in total or for one StorageClass. */
};

/* The parsed resource name of a quota entry. It points into the string that it was parsed from. */
struct measure {
    enum measure_of of;
    /* The kind's key for MEASURE_COUNT, the resource for MEASURE_REQUEST and MEASURE_LIMIT, or the class name for
     * MEASURE_DEVICES, MEASURE_CLAIMS and MEASURE_STORAGE. */
    struct str what;
    /* For MEASURE_REQUEST, the names of the DeviceClasses that have this extendedResourceName. The caller sets it. */
    struct mp classes;
};

struct measure measure_parse(struct str name);
/* Returns whether objects of this kind count toward the measure. */
bool measure_applies_to(const struct measure *m, const struct kind *kind);
/* Returns the amount that an object uses, in thousandths. measure_applies_to must be true for the object's kind. */
int64_t measure_amount(const struct measure *m, struct mp body);
/* Returns whether the measure is an extended resource that DeviceClasses provide. Their devices count toward it. */
bool measure_is_of_classes(const struct measure *m);
/* Works like measure_amount for a ResourceClaim and such a measure. */
int64_t measure_devices(const struct measure *m, struct mp claim);
/* Returns the amount that measure_amount omits for a generated token Secret, or 0 for any other object. Kubernetes does
 * not generate such Secrets, so quotas are not sized to include them. */
int64_t measure_exempt(const struct measure *m, struct mp body);
/* Returns whether a pod stops counting toward this measure once it has finished. */
static inline bool measure_is_of_live_pods(const struct measure *m)
{
    return m->of == MEASURE_PODS || m->of == MEASURE_REQUEST || m->of == MEASURE_LIMIT;
}
/* Returns a sample quantity with the same style of suffix (decimal or binary) that the object uses for this measure. */
struct str measure_like(const struct measure *m, struct mp body);
/* Returns whether the measure refers to something that can be counted. A custom resource can be counted only while its
 * CRD exists, and Events are never counted. */
bool measure_is_known(const struct measure *m);
