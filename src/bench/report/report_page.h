/* Renders benchmark runs as one self-contained HTML page. This code does no I/O.
 *
 * A run is a map with a "name", a "side", "figures" (a map from row titles to numbers or text) and "series". A series
 * is an array in which x and y alternate. A plot appears if any run of its section has one of its series:
 *
 *     created, bound              Pods per second, by seconds since the start of the run.
 *     p50, p99                    Latency in seconds, by seconds since the start of the run.
 *     distribution                The percentage of bound pods, by latency in seconds.
 *     cpu, memory, gpu            The requested percentage of the capacity, by seconds of trace time.
 *     fragmentation               The percentage of GPUs that are free but unusable, by seconds of trace time.
 *     waits, completions          The percentage of pods, by their waiting or completion time in seconds.
 *     nodes, pending              The number of nodes in use and of waiting pods, by seconds of trace time. */
#pragma once

#include "proto/record/record.h"

/* Appends the page for an array of runs. The page also contains the runs as JSON. `setup` is a map, or MP_END. */
void report_page(struct str command, struct mp setup, struct mp runs, struct buf *out);

/* Adds a series to a list of pairs, unless it has no points. */
void report_series_add(struct record_list *series, const char *key, const double *xy,
                       size_t points);
/* Appends a rounded number with thousands separators. */
void report_put_grouped(double value, struct buf *out);
