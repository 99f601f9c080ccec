/* Records the results of the health probes for /metrics/slis. As in Kubernetes, a check is reported only once a client
 * has asked for it. Any thread may call these functions. */
#pragma once

#include "base/buf.h"
#include "base/str.h"

#include <stdatomic.h>

enum probe_check {
    CHECK_PING,
    CHECK_ETCD,
    CHECK_MASTERS_AGREE,
    CHECK_BOOTSTRAP,
    CHECK_SHUTDOWN,
    PROBE_CHECKS
};
extern const char *const probe_check_names[PROBE_CHECKS];

enum { PROBE_TYPES = 3 };

/* A zeroed struct has no results yet. */
struct probe_metrics {
    struct probe_results {
        atomic_uint_least64_t successes, errors;
        atomic_bool last_passed;
    } of[PROBE_TYPES][PROBE_CHECKS];
};

/* Records one check of a request for `path`, which begins with /healthz, /livez or /readyz. */
void probe_metrics_add(struct probe_metrics *m, struct str path, enum probe_check check,
                       bool passed);
void probe_metrics_put(struct probe_metrics *m, struct buf *out);
