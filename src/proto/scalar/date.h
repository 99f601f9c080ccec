/* Converts between calendar dates and days since 1970-01-01, without the C library's time zones. It does no I/O. */
#pragma once

#include <stdint.h>

struct date {
    int64_t year;
    unsigned month, day; /* Months and days are counted from 1. */
};

/* Returns the number of days since 1970-01-01. A day beyond the end of the month counts into the next month. */
int64_t date_to_days(struct date d);
struct date date_from_days(int64_t days);
