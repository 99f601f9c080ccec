/* Timestamps and durations as text. */
#ifndef LOGSHIP_KUBE_CEL_TIME_H
#define LOGSHIP_KUBE_CEL_TIME_H

#include "kube/cel/value.h"

/* The years 1 to 9999. */
#define CEL_TIME_MIN (-62135596800)
#define CEL_TIME_MAX 253402300799

bool cel_time_parse(struct str text, struct cel_value *out); /* RFC 3339 */
bool cel_date_parse(struct str text, struct cel_value *out); /* "2026-12-31" */
bool cel_duration_parse(struct str text, struct cel_value *out);
/* RFC 3339 with the time's own offset, and as many digits as it needs. */
void cel_time_write(struct cel_value time, struct buf *out);
void cel_duration_write(struct cel_value duration, struct buf *out); /* "3723.004s" */

#endif
