/* Parses and evaluates CronJob schedules as Kubernetes does (the standard parser of robfig/cron). It does no I/O.
 *
 * A schedule has five fields: minute, hour, day of the month, month and weekday. Each field is a list of numbers, names
 * ("jan", "mon") and ranges with steps, such as "*", "5", "1-5" or "10/15" (every 15, starting at 10). If either day
 * field has a "*" or "?" without a step above 1, both day fields have to match; otherwise one of the two is enough. A
 * schedule may also be a descriptor: @hourly, @daily, @weekly, @monthly, @yearly or "@every 1h30m". */
#pragma once

#include "proto/scalar/time_zone.h"

struct cron {
    /* Bit n of each mask is set if the value n matches that field of the schedule. */
    uint64_t minutes, hours, days, months, weekdays;
    /* Whether the day-of-month field and the weekday field, respectively, have a "*" or "?" without a step above 1. */
    bool any_day, any_weekday;
    /* The interval of an "@every" schedule in seconds, or 0 if the schedule uses the five cron fields. */
    int64_t every_s;
};

/* Parses a schedule. If it is invalid, returns E_INVALID with the same message as Kubernetes. */
MUST_CHECK int cron_parse(struct str text, struct cron *out, struct error *err);

#define CRON_NEVER INT64_MAX
/* Returns the first Unix time after `after_s` at which the schedule is due. Returns CRON_NEVER if there is none within
 * five years, as for February 30.
 *
 * Daylight saving changes are handled as in Kubernetes: a local time that is skipped is never due, and a local time
 * that occurs twice is due twice. */
int64_t cron_next(const struct cron *c, const struct time_zone *zone, int64_t after_s);
