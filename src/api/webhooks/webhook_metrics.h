/* Counts and times admission webhook calls, under the metric names that Kubernetes alerting rules use. One thread may
 * record calls while another reads the metrics. */
#pragma once

#include "base/buf.h"

#include <stdint.h>

struct webhook_metrics;
struct webhook_metrics *webhook_metrics_new(void);
void webhook_metrics_free(struct webhook_metrics *m);

struct webhook_outcome {
    struct str name;       /* The name of the webhook. */
    const char *type;      /* "admit" for a mutating webhook, and "validating" otherwise. */
    const char *operation; /* The operation, such as "CREATE". */
    bool failed;           /* The webhook gave no usable response. */
    int code;              /* 200, or the HTTP code of the denial. */
    uint64_t us;
};
void webhook_metrics_count(struct webhook_metrics *m, const struct webhook_outcome *o);
void webhook_metrics_put(struct webhook_metrics *m, struct buf *out);
