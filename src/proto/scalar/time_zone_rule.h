/* The rule that gives a time zone's UTC offset after its last listed transition. It is written in the notation of the
 * TZ variable: "CET-1CEST,M3.5.0,M10.5.0/3". This module does no I/O. */
#pragma once

#include "base/str.h"

/* The day of each year on which the clocks are changed, and the local time of the change. */
struct zone_change {
    /* How the day is given: 'M' by month, week and weekday; 'J' by day of the year, not counting February 29; '0' by
     * day of the year, counted from 0. */
    char form;
    int32_t month, week, day;
    int32_t time_s;
};

struct zone_rule {
    /* The UTC offsets of standard time and daylight saving time, as seconds to add to UTC. */
    int32_t standard_s, summer_s;
    bool has_summer;
    struct zone_change start, end; /* The start and end of daylight saving time. */
};

MUST_CHECK bool zone_rule_parse(struct str text, struct zone_rule *out);
int32_t zone_rule_offset(const struct zone_rule *r, int64_t unix_s);
