/* Builds the pods and workloads that `logship bench schedule` and `logship bench rollout` create. */
#pragma once

#include "base/buf.h"
#include "base/error.h"
#include "terminal/options.h"

struct pod_template {
    char *spec;      /* The pod spec as JSON. */
    bool has_policy; /* The spec sets restartPolicy. */
};
struct pod_templates {
    struct pod_template *items;
    size_t count;
};

/* Reads the specs of all Pods and pod templates in these manifest files. If there are no files, it uses a default spec
 * with one small container. */
MUST_CHECK int pod_templates_read(const struct option_list *files, struct pod_templates *out,
                                  struct error *err);
void pod_templates_free(struct pod_templates *t);

/* Appends the JSON of the k-th pod, which is normally named bench-K. It has the labels app=bench and template=NUMBER,
 * which inter-pod rules can select. `fails_after` is NULL, or a number of milliseconds such as "500" after which the
 * pod's simulated containers fail. The failure is permanent unless the template sets its own restartPolicy. */
void pod_templates_pod(const struct pod_templates *t, uint64_t k, const char *name,
                       const char *fails_after, struct buf *out);
/* Appends the JSON of a workload with `count` replicas of the k-th template. `kind` is "ReplicaSet" or "Deployment". */
void pod_templates_workload(const struct pod_templates *t, const char *kind, uint64_t k,
                            uint64_t count, struct buf *out);
