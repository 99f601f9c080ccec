/* Formats the workloads and results of a suite as text, JSON and Markdown. This code does no I/O. */
#pragma once

#include "bench/suite/suite.h"

/* Appends each workload's name, threshold and labels, with whatever it asks for that cannot be done. */
void suite_put_list(const struct suite *s, struct buf *out);

void suite_put_heading(const struct suite *s, struct buf *out);
/* Appends an entry's results: a row below the heading for one side, and a comparison for two. */
void suite_put_results(const struct suite *s, const struct suite_entry *e, struct buf *out);
/* Appends one JSON document with all entries. `description` is the caption of a table, or NULL. */
void suite_put_json(const struct suite *s, const char *command, const char *description,
                    struct buf *out);

/* Appends Markdown tables with the median and range of each side. The second side is the baseline of the ratios. */
void suite_put_markdown(const struct suite *s, const char *caption, struct buf *out);
/* Appends a line for each setting that is not applied, for a failure, and for each note. */
void suite_put_remarks(const struct suite_entry *e, struct buf *out);

static inline bool measurement_is_of_operations(struct mp measurement)
{
    return mp_get(measurement, "operation").type == MP_STR;
}
