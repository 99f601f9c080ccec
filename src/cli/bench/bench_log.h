/* How much the masters' log grows during a benchmark, by /logship/status. */
#ifndef LOGSHIP_CLI_BENCH_BENCH_LOG_H
#define LOGSHIP_CLI_BENCH_BENCH_LOG_H

#include <stdint.h>

struct bench_target;

struct log_growth {
    uint64_t entries, events; /* both 0: the server does not tell */
};

struct log_meter;
struct log_meter *log_meter_start(const struct bench_target *t);
struct log_growth log_meter_stop(struct log_meter *m); /* and frees it */

#endif
