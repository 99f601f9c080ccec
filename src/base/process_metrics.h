/* Writes the metrics about this process that Prometheus' client libraries export. Nothing is written for what /proc
 * does not tell. */
#pragma once

#include "base/buf.h"

/* Appends process_start_time_seconds. */
void process_metrics_put_start(struct buf *out);
/* Appends the CPU time, the memory and the file descriptors of the process. */
void process_metrics_put_usage(struct buf *out);
