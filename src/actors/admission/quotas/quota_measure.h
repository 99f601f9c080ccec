/* What an entry of a quota counts: from names such as "count/jobs.batch" or "limits.memory" to the
 * amounts that objects use. Pure. */
#ifndef LOGSHIP_ACTORS_ADMISSION_QUOTAS_QUOTA_MEASURE_H
#define LOGSHIP_ACTORS_ADMISSION_QUOTAS_QUOTA_MEASURE_H

#include "proto/object/object.h"

enum measure_of {
    MEASURE_NOTHING, /* an unknown name */
    MEASURE_COUNT,   /* objects of a kind */
    MEASURE_PODS,    /* pods that have not finished */
    MEASURE_REQUEST, /* the requests of such pods */
    MEASURE_LIMIT,   /* the limits of such pods */
    MEASURE_NODE_PORTS,
    MEASURE_LOAD_BALANCERS,
    MEASURE_DEVICES, /* of a device class, requested by ResourceClaims */
    MEASURE_CLAIMS,  /* of a storage class */
    MEASURE_STORAGE  /* requested by claims; of a class, when one is named */
};

/* Points into the name that it was parsed from. */
struct measure {
    enum measure_of of;
    /* COUNT: the kind's key; REQUEST, LIMIT: a resource; DEVICES, CLAIMS, STORAGE: a class. */
    struct str what;
};

struct measure measure_parse(struct str name);
bool measure_takes(const struct measure *m, const struct kind *kind);
/* The amount of an object of such a kind, in thousandths. */
int64_t measure_amount(const struct measure *m, struct mp body);
/* Returns what measure_amount leaves out: a generated token Secret. Kubernetes generates none, so quotas leave no
 * room for them. */
int64_t measure_exempt(const struct measure *m, struct mp body);
/* Whether a pod counts only until it has finished. */
static inline bool measure_is_of_live_pods(const struct measure *m)
{
    return m->of == MEASURE_PODS || m->of == MEASURE_REQUEST || m->of == MEASURE_LIMIT;
}
/* A quantity with the kind of suffixes (decimal or binary) that the object uses. */
struct str measure_like(const struct measure *m, struct mp body);
/* Whether there is anything to count: custom kinds come and go with their definitions, and events
 * never count. */
bool measure_is_known(const struct measure *m);

#endif
