/* Parses points in history as users type them: a log revision ("1042"), an age ("5m", "1d12h"), "now", a time of day
 * ("00:05", meaning its most recent occurrence), a date ("2026-12-20", meaning the start of that day), or a date with a
 * time ("2026-12-20T03:12", "2026-12-20 03:12:00.5+01:00"), or Unix seconds ("@1797736320"). A time may end with "Z",
 * "UTC", "GMT" or an offset ("+01:00", "+0100", "+01"), with or without a space.
 *
 * A time without such an ending is in UTC, unless an IANA time zone follows it: "00:05@Europe/Berlin". In URL
 * paths, that zone is written "Europe~Berlin". The parser does no I/O. */
#pragma once

#include "base/error.h"
#include "base/str.h"

struct time_zone;

struct moment {
    bool is_revision;
    bool is_time_of_day; /* The text has no date, so the day was inferred. */
    uint64_t revision;
    /* If is_revision is false, the first and last millisecond of the requested Unix time. A time without a fraction
     * covers that whole second. */
    int64_t first_ms, last_ms;
};

/* The size of a buffer for a time zone name, including the NUL. */
enum { MOMENT_ZONE = 64 };
/* Removes the "@ZONE" suffix from *text and copies the zone name to `out`, which is "" if there is no suffix. Returns
 * false if the name is too long. */
bool moment_cut_zone(struct str *text, char out[MOMENT_ZONE]);
/* Parses a length of time, such as "1d12h", into seconds. The units are y, w, d, h, m and s. Returns false if the text
 * is invalid. */
MUST_CHECK bool moment_parse_age(struct str text, int64_t *out_s);
/* Parses a revision or a point in time. The caller has already removed the time zone with moment_cut_zone and passes it
 * as `zone`, or NULL for UTC. Returns E_INVALID if the text has none of the supported forms. */
MUST_CHECK int moment_parse(struct str text, const struct time_zone *zone, int64_t now_ms,
                            struct moment *out, struct error *err);
