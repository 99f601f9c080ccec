/* Moments of the past, as people type them: a revision of the log ("1042"), how long ago ("5m", "1d12h"),
 * "now", a time of day ("00:05", the last one), a date ("2026-12-20": its midnight), or both
 * ("2026-12-20T03:12", "2026-12-20 03:12:00.5+01:00").
 *
 * Times without "Z" or an offset are UTC, unless a time zone of the IANA database follows: "00:05@Europe/Berlin".
 * In paths of URLs it is "Europe~Berlin". Pure. */
#ifndef LOGSHIP_PROTO_SCALAR_MOMENT_H
#define LOGSHIP_PROTO_SCALAR_MOMENT_H

#include "base/error.h"
#include "base/str.h"

struct time_zone;

struct moment {
    bool is_revision;
    uint64_t revision;
    /* Else Unix time. A time without a fraction means that whole second. */
    int64_t first_ms, last_ms;
};

/* Cuts the time zone's name off the text; "" if it has none. `out` has room for MOMENT_ZONE bytes. False:
 * the name is too long. */
enum { MOMENT_ZONE = 64 };
bool moment_cut_zone(struct str *text, char out[MOMENT_ZONE]);
/* A length of time, such as "1d12h"; the units are y, w, d, h, m and s. */
bool moment_parse_age(struct str text, int64_t *out_s);
/* `text` has no time zone any more; `zone` may be NULL. E_INVALID: it is no moment. */
int moment_parse(struct str text, const struct time_zone *zone, int64_t now_ms, struct moment *out,
                 struct error *err);

#endif
