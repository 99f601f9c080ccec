/* logship bench ... --against OTHER: runs a benchmark several times here and there, in turn, so that both
 * meet the same moods of the machine. */
#ifndef LOGSHIP_CLI_BENCH_BENCH_COMPARE_H
#define LOGSHIP_CLI_BENCH_BENCH_COMPARE_H

#include "base/buf.h"
#include "proto/codec/mp.h"

#include <stdbool.h>

struct comparison {
    char **argv; /* "bench", and all that the user gave */
    int argc;
    /* A build of logship, or a kubeconfig: then the same client measures that cluster. */
    const char *other;
    unsigned long long rounds;
    bool in_process; /* the benchmark needs no cluster: the other build runs it itself */
    bool json;
};
/* Prints the results; returns the exit status. */
int bench_compare(const struct comparison *c);

/* The results of the rounds, each a map: for every number in them a row with its median and range on both
 * sides, or "-" (null) for a side that lacks it. Pure. */
void comparison_table(const struct mp *here, const struct mp *there, size_t rounds, bool json,
                      struct buf *out);

#endif
