/* Writes metrics in the Prometheus text format. All samples of a metric must follow its header, the HELP and TYPE lines
 * that metric_begin writes. */
#pragma once

#include "base/buf.h"
#include "base/histogram.h"

void metric_begin(struct buf *out, const char *name, const char *type, const char *help);
/* Appends a metric that has a single sample, including its header. */
void metric_put(struct buf *out, const char *name, const char *type, const char *help,
                double value);
/* Appends the samples of a histogram, without a header. `labels` looks like 'verb="GET",code="200"', or is empty. */
void metric_put_histogram(struct buf *out, const char *name, const char *labels,
                          const struct histogram *h);
