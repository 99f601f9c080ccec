/* Formats times in the user's time zone, and converts the points in time that the user enters. */
#pragma once

#include "base/buf.h"
#include "base/error.h"
#include "base/str.h"

struct moment;
struct time_zone;

/* Returns the time zone that $TZ names, or otherwise that of this machine. NULL means UTC. The caller frees the result
 * with time_zone_free. */
struct time_zone *local_zone(void);
/* Loads the time zone for a value of $TZ. Returns false if there is no such zone. Its only I/O is reading the time zone
 * database. */
bool zone_of_variable(const char *value, struct time_zone **out);

/* Appends a time such as "2026-12-20T04:12:00+01:00", with the suffix "Z" for UTC. Options such as --at accept this
 * format. */
void put_local_time(const struct time_zone *zone, int64_t unix_s, struct buf *out);
/* Appends the abbreviation that the user's time zone has at that time, such as "EST", or else its offset. */
void put_zone_name(const struct time_zone *zone, int64_t unix_s, struct buf *out);
/* Appends an RFC 3339 time from the server in the format of put_local_time. Any other text is appended unchanged. */
void put_local_text(const struct time_zone *zone, struct str time, struct buf *out);

/* Appends a sentence from the server, with each RFC 3339 time in it converted as by put_local_text. */
void put_local_sentence(const struct time_zone *zone, struct str text, struct buf *out);

/* Parses a point in time (proto/scalar/moment.h), which is in `zone` unless it names another one. */
MUST_CHECK int parse_local_moment(const struct time_zone *zone, int64_t now_ms, const char *text,
                                  struct moment *out, struct error *err);
/* Parses a point in time as parse_local_moment does, and appends it in a form that does not depend on the master's
 * time zone: a revision, or a time in UTC. */
int put_moment(const struct time_zone *zone, int64_t now_ms, const char *text, struct buf *out,
               struct error *err);

/* Prints a note to stderr if `moment` would mean a different time in the user's time zone than in UTC. It is for
 * commands that interpret times without a zone as UTC. `moment` may be NULL. */
void note_utc(const char *verb, const char *option, const char *moment);
