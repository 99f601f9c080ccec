/* Time zones of the IANA database, which give a zone's UTC offset at any point in time.
 *
 * glibc selects time zones only through the process environment, which all threads share. This module therefore parses
 * the compiled zone files (RFC 8536) itself. A zone is immutable once it has been loaded. */
#pragma once

#include "base/buf.h"
#include "base/error.h"

struct time_zone; /* A NULL zone means UTC. */

/* The function that reads the file of a zone into `out`. A program sets it before it starts threads; base/zone_files.h
 * has the implementation. */
extern int (*time_zone_database)(struct str name, struct buf *out);

/* Loads a zone such as "Europe/Berlin" through time_zone_database. The caller frees it with time_zone_free. Returns
 * E_NOTFOUND if there is no such zone. Any thread may call it. */
MUST_CHECK int time_zone_load(struct str name, struct time_zone **out, struct error *err);
void time_zone_free(struct time_zone *z);
/* Parses the contents of a zone file, without any I/O. Returns E_CORRUPT if the contents are malformed. */
MUST_CHECK int time_zone_parse(struct str bytes, struct time_zone **out, struct error *err);

/* Returns the number of seconds to add to UTC to get the zone's local time at `unix_s`. */
int32_t time_zone_offset(const struct time_zone *z, int64_t unix_s);
/* Converts a local time, given in seconds since 1970-01-01 on the zone's clocks, to Unix time. If a clock change
 * repeats or skips that local time, the result is the same as that of Go's time.Date. */
int64_t time_zone_to_unix(const struct time_zone *z, int64_t local_s);
