/* Measures how much the masters' log grows during a benchmark, using /logship/status. */
#pragma once

#include <stdint.h>

struct bench_target;

struct log_growth {
    uint64_t entries, events; /* Both are 0 if the server does not report them. */
};

struct log_meter;
struct log_meter *log_meter_start(const struct bench_target *t);
/* Returns the growth since log_meter_start, and frees the meter. */
struct log_growth log_meter_stop(struct log_meter *m);
