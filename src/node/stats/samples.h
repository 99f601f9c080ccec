/* Writes samples of the pages /metrics/resource and /metrics/cadvisor. */
#pragma once

#include "node/stats/figures.h"

/* Appends a label to a list of labels, and escapes its value. NULL stands for an empty value. */
void sample_add_label(struct buf *labels, const char *name, const char *value);
/* Appends a sample with two lists of labels, either of which may be empty. `value` counts 10^-decimals of the metric's
 * unit, and is written exactly. As in cAdvisor, a limit that is not set is written as 0. */
void sample_put(struct buf *out, const char *name, struct str labels, struct str more,
                uint64_t value, unsigned decimals);
