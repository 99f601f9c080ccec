/* Formats and parses RFC 3339 times, like metav1.Time ("2026-11-23T16:31:02Z") and metav1.MicroTime. Times are always
 * formatted in UTC. This module also formats ages as kubectl shows them. */
#pragma once

#include "base/buf.h"
#include "base/str.h"

#include <stdint.h>

#define TIME_TEXT 32
void time_format_s(int64_t unix_s, char out[TIME_TEXT]);
/* Formats the time with three decimal places. */
void time_format_ms(int64_t unix_ms, char out[TIME_TEXT]);
/* Formats the time with six decimal places. */
void time_format_us(int64_t unix_us, char out[TIME_TEXT]);
/* Parses any RFC 3339 time, including one with a UTC offset. Returns false if the text is invalid. */
MUST_CHECK bool time_parse(struct str text, int64_t *unix_us);
/* Parses an RFC 3339 time into whole Unix seconds. Returns 0 if the text is invalid. */
int64_t time_parse_s(struct str text);
/* The text that time_put_age writes for a time in the future. */
#define TIME_AGE_INVALID "<invalid>"
/* Appends an age as kubectl shows it (HumanDuration): "3d4h", "5m", "17s". */
void time_put_age(int64_t seconds, struct buf *out);
