#include "proto/scalar/moment.h"

#include "base/mem.h"
#include "proto/scalar/time_zone.h"
#include "proto/scalar/timefmt.h"

#include <ctype.h>
#include <stdio.h>
#include <strings.h>

enum { DAY_S = 86400, YEARS_MAX = 1000 };

bool moment_cut_zone(struct str *text, char out[MOMENT_ZONE])
{
    const char *at = text->n ? memchr(text->p, '@', text->n) : NULL;
    if (at == text->p) at = NULL; /* A leading "@" introduces Unix seconds. */
    size_t n = at ? text->n - (size_t)(at + 1 - text->p) : 0;
    if (n >= MOMENT_ZONE) return false;
    for (size_t i = 0; i < n; i++) out[i] = at[1 + i];
    for (size_t i = 0; i < n; i++)
        if (out[i] == '~') out[i] = '/';
    out[n] = '\0';
    if (at) text->n = (size_t)(at - text->p);
    return true;
}

/* Each unit may occur at most once, and larger units come first: "1d12h", "90s". */
bool moment_parse_age(struct str text, int64_t *out_s)
{
    static const struct {
        char name;
        int32_t seconds;
    } units[] = {{.name = 'y', .seconds = 365 * DAY_S}, {.name = 'w', .seconds = 7 * DAY_S},
                 {.name = 'd', .seconds = DAY_S},       {.name = 'h', .seconds = 3600},
                 {.name = 'm', .seconds = 60},          {.name = 's', .seconds = 1}};
    enum { UNITS = COUNT_OF(units) };
    int64_t sum = 0;
    size_t unit = 0;
    if (!text.n) return false;
    while (text.n) {
        size_t digits = 0;
        uint64_t value;
        while (digits < text.n && isdigit((unsigned char)text.p[digits])) digits++;
        if (digits == text.n || !str_to_u64((struct str){text.p, digits}, &value)) return false;
        while (unit < UNITS && units[unit].name != text.p[digits]) unit++;
        if (unit == UNITS || value > (uint64_t)YEARS_MAX * 365 * DAY_S / units[unit].seconds)
            return false;
        sum += (int64_t)value * units[unit++].seconds;
        text = (struct str){text.p + digits + 1, text.n - digits - 1};
    }
    *out_s = sum;
    return true;
}

/* Returns the zone that follows a time in the spelling of RFC 3339. The result may be stored in `room`. */
static struct str standard_zone(struct str zone, char room[static 8])
{
    if (zone.n > 1 && zone.p[0] == ' ') zone = (struct str){zone.p + 1, zone.n - 1};
    if (zone.n == 3 && (!strncasecmp(zone.p, "UTC", 3) || !strncasecmp(zone.p, "GMT", 3)))
        return STR("Z");
    if ((zone.n != 3 && zone.n != 5) || (zone.p[0] != '+' && zone.p[0] != '-')) return zone;
    snprintf(room, 8, "%.3s:%.2s", zone.p, zone.n == 5 ? zone.p + 3 : "00");
    return str_of(room);
}

/* Rewrites a date or time as the RFC 3339 text that time_parse reads, by adding the parts that users leave out. Sets
 * *local if the text has no UTC offset. */
static bool complete_time(struct str text, char *out, size_t size, bool *local)
{
    enum { DATE = 10, MINUTES = 5, SECONDS = 8 };
    struct str date = text, clock = STR("00:00");
    if (text.n > DATE) {
        if (!strchr("Tt ", text.p[DATE])) return false;
        date.n = DATE;
        clock = (struct str){text.p + DATE + 1, text.n - DATE - 1};
    }
    /* An hour with one digit, as in "9:05", needs a leading zero. */
    const char *zero = clock.n > 1 && clock.p[1] == ':' ? "0" : "";
    size_t n = 0;
    while (n < clock.n &&
           (isdigit((unsigned char)clock.p[n]) || clock.p[n] == ':' || clock.p[n] == '.'))
        n++;
    char room[8];
    struct str zone = standard_zone((struct str){clock.p + n, clock.n - n}, room);
    *local = !zone.n;
    if (*local) zone = STR("Z");
    size_t digits = n + strlen(zero);
    int length = snprintf(out, size, "%.*sT%s%.*s%s%.*s", STR_ARGS(date), zero, (int)n, clock.p,
                          digits == MINUTES ? ":00" : "", STR_ARGS(zone));
    if (length < 0 || (size_t)length >= size) return false;
    return digits == MINUTES || digits >= SECONDS;
}

static int64_t to_utc(const struct time_zone *zone, int64_t local_us)
{
    int64_t fraction = local_us % 1000000;
    if (fraction < 0) fraction += 1000000;
    return time_zone_to_unix(zone, (local_us - fraction) / 1000000) * 1000000 + fraction;
}

static bool parse_date(struct str text, const struct time_zone *zone, int64_t *out_us)
{
    char whole[80];
    bool local;
    if (!complete_time(text, whole, sizeof whole, &local) || !time_parse(str_of(whole), out_us))
        return false;
    if (local) *out_us = to_utc(zone, *out_us);
    return true;
}

/* Parses a time of day such as "00:05". It refers to today, or to yesterday if that time is still in the future
 * today. */
static bool parse_clock(struct str text, const struct time_zone *zone, int64_t now_ms,
                        int64_t *out_us)
{
    char day[TIME_TEXT], whole[64];
    if (text.n < 4 || (text.p[1] != ':' && text.p[2] != ':') || text.n > 20) return false;
    int64_t now_s = now_ms / 1000;
    /* If the text has its own offset, the date there may be a day ahead of the local one, or behind it. */
    for (int back = -1; back <= 2; back++) {
        time_format_s(now_s + time_zone_offset(zone, now_s) - back * DAY_S, day);
        snprintf(whole, sizeof whole, "%.10sT%.*s", day, STR_ARGS(text));
        if (!parse_date(str_of(whole), zone, out_us)) return false;
        if (*out_us <= now_ms * 1000) return true;
    }
    return true;
}

static bool parse_unix(struct str text, int64_t *out_us)
{
    const uint64_t last_s = 253402300799; /* The end of the year 9999. */
    uint64_t s;
    if (!str_starts(text, "@") || !str_to_u64((struct str){text.p + 1, text.n - 1}, &s) ||
        s > last_s)
        return false;
    *out_us = (int64_t)s * 1000000;
    return true;
}

int moment_parse(struct str text, const struct time_zone *zone, int64_t now_ms, struct moment *out,
                 struct error *err)
{
    int64_t us, ago_s;
    uint64_t revision;
    if (str_to_u64(text, &revision)) {
        *out = (struct moment){.is_revision = true, .revision = revision};
        return 0;
    }
    if (str_is(text, "now") || moment_parse_age(text, &ago_s)) {
        int64_t then = now_ms - (str_is(text, "now") ? 0 : ago_s * 1000);
        *out = (struct moment){.first_ms = then, .last_ms = then};
        return 0;
    }
    bool is_time_of_day = parse_clock(text, zone, now_ms, &us);
    if (!is_time_of_day && !parse_date(text, zone, &us) && !parse_unix(text, &us))
        return error_set(
            err, E_INVALID,
            "'%.*s' is not a point in time: specify a revision (1042), a time "
            "(2026-12-20T03:12:00Z, 2026-12-20, 03:12) or how long ago (5m, 2h30m, 1d)",
            (int)(text.n < 80 ? text.n : 80), text.p ? text.p : "");
    int64_t fraction = us % 1000000, ms = (us - fraction) / 1000 + fraction / 1000;
    /* Even ".000" counts as a fraction. */
    bool has_fraction = memchr(text.p, '.', text.n) != NULL;
    *out = (struct moment){
        .is_time_of_day = is_time_of_day, .first_ms = ms, .last_ms = ms + (has_fraction ? 0 : 999)};
    return 0;
}
