/* Summarizes the results of several rounds, and compares those of two sides. */
#pragma once

#include "base/buf.h"
#include "base/error.h"
#include "proto/record/record.h"

struct summary {
    bool known; /* False if no round reported this result. */
    double median, min, max;
};
/* Summarizes one result over all rounds. `results` holds a map for each round. */
struct summary summary_of(const struct mp *results, size_t rounds, struct str name);
/* Stores in `median` a percentile of the arrays `name` of all rounds together. It is unknown if they have too few
 * samples, and has a range only if each round has enough. */
struct summary summary_of_samples(const struct mp *results, size_t rounds, const char *name,
                                  unsigned percentile);

/* Appends the comparison table. `here` and `there` each hold one map of results per round. Every numeric result gets a
 * row with its median and range on both sides. A side that lacks the result shows "-", or null in JSON. It does no
 * I/O. */
void comparison_table(const struct mp *here, const struct mp *there, size_t rounds, bool json,
                      struct buf *out);
/* Prints the table for results in JSON. `results` has the rounds of the first side, and then those of the second. */
int comparison_print(const struct buf *results, size_t rounds, bool json, struct error *err);

struct compared_side {
    const char *title, *verdict;
    struct mp rounds; /* An array with a map of results for each round. */
};
/* Appends a table with a column for each side, and a row with the median and range of each numeric result. */
void comparison_put_columns(const struct compared_side *sides, size_t count, struct buf *out);
/* Adds a pair for each numeric result of the rounds, whose value is an array of the lowest, median and highest. */
void comparison_add_ranges(struct mp rounds, struct record_list *out);
