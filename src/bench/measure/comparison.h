/* Implements `logship bench ... --against OTHER`. It runs a benchmark several times, alternating between this build and
 * the other side, so that fluctuations in the machine's speed affect both equally. */
#pragma once

#include "base/buf.h"
#include "bench/report/bench_report.h"
#include "proto/codec/mp.h"

#include <stdbool.h>

struct comparison {
    char **argv; /* The command line, starting with "bench". */
    int argc;
    /* The path of another logship binary, or of a kubeconfig. With a kubeconfig, this build's client measures that
     * cluster. */
    const char *other;
    unsigned long long rounds;
    /* The benchmark needs no cluster, so the other binary runs the benchmark itself. */
    bool in_process;
    bool json;
    struct bench_report *report; /* Collects the reports of all rounds. It may be NULL. */
};
/* Runs all rounds, prints the comparison, and returns the exit status. */
int bench_compare(const struct comparison *c);

/* Returns the value of an integer or a double, or 0 for any other type. */
double bench_number(struct mp v);

struct summary {
    bool known; /* False if no round reported this result. */
    double median, min, max;
};
/* Summarizes one result over all rounds. `results` holds a map for each round. */
struct summary summary_of(const struct mp *results, size_t rounds, struct str name);

/* Appends the comparison table. `here` and `there` each hold one map of results per round. Every numeric result gets a
 * row with its median and range on both sides. A side that lacks the result shows "-", or null in JSON. It does no
 * I/O. */
void comparison_table(const struct mp *here, const struct mp *there, size_t rounds, bool json,
                      struct buf *out);
