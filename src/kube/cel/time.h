/* Parses and formats CEL timestamps and durations. */
#pragma once

#include "kube/cel/value.h"

/* The range of valid timestamps in Unix seconds, which covers the years 1 to 9999. */
#define CEL_TIME_MIN (-62135596800)
#define CEL_TIME_MAX 253402300799

/* Parses an RFC 3339 timestamp. Returns false if it is invalid or out of range. */
MUST_CHECK bool cel_time_parse(struct str text, struct cel_value *out);
/* Parses a date such as "2026-12-31" into a timestamp. Returns false if it is invalid. */
MUST_CHECK bool cel_date_parse(struct str text, struct cel_value *out);
MUST_CHECK bool cel_duration_parse(struct str text, struct cel_value *out);
/* Appends a timestamp in RFC 3339 format, with its own UTC offset and only as many fractional digits as it needs. */
void cel_time_write(struct cel_value time, struct buf *out);
/* Appends a duration in seconds, such as "3723.004s". */
void cel_duration_write(struct cel_value duration, struct buf *out);
