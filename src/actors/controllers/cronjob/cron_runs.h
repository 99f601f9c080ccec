/* Computes which run of a cron schedule is due. It does no I/O. */
#pragma once

#include "proto/scalar/cron.h"

struct cron_runs {
    /* The latest scheduled time up to now, or 0 if there has been none since `after_s`. */
    int64_t due_s;
    int64_t next_s; /* The first scheduled time after now, or CRON_NEVER. */
    /* An estimate of the number of runs that were due since `after_s`, including the one at due_s. */
    int64_t missed;
};
struct cron_runs cron_runs_find(const struct cron *c, const struct time_zone *zone, int64_t after_s,
                                int64_t now_s);
