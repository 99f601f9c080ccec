/* Converts between Unix time and text, without the C library's locale and time zones. */
#include "proto/scalar/timefmt.h"

#include "base/mem.h"
#include "proto/scalar/date.h"
#include "proto/scalar/rfc3339.h"

#include <stdckdint.h>

enum { SECONDS_A_DAY = 86400 };
#define US 1000000LL

static char *time_put(char *p, uint64_t value, unsigned width)
{
    for (unsigned i = width; i--; value /= 10) p[i] = (char)('0' + value % 10);
    return p + width;
}

/* RFC 3339 covers only the years 0 to 9999, so times outside that range are clamped. */
static void time_format(int64_t unix_us, unsigned decimals, char out[TIME_TEXT])
{
    const int64_t first = -62167219200 * US, last = 253402300799 * US + 999999;
    if (unix_us < first) unix_us = first;
    if (unix_us > last) unix_us = last;
    int64_t seconds = unix_us / US - (unix_us % US < 0);
    int64_t days = seconds / SECONDS_A_DAY - (seconds % SECONDS_A_DAY < 0);
    uint64_t of_day = (uint64_t)(seconds - days * SECONDS_A_DAY);
    uint64_t fraction = (uint64_t)(unix_us - seconds * US);
    struct date d = date_from_days(days);
    char *p = time_put(out, (uint64_t)d.year, 4);
    *p++ = '-';
    p = time_put(p, d.month, 2);
    *p++ = '-';
    p = time_put(p, d.day, 2);
    *p++ = 'T';
    p = time_put(p, of_day / 3600, 2);
    *p++ = ':';
    p = time_put(p, of_day / 60 % 60, 2);
    *p++ = ':';
    p = time_put(p, of_day % 60, 2);
    if (decimals) {
        *p++ = '.';
        p = time_put(p, decimals == 3 ? fraction / 1000 : fraction, decimals);
    }
    *p++ = 'Z';
    *p = '\0';
}

static int64_t time_scaled(int64_t value, int64_t factor)
{
    int64_t scaled;
    if (ckd_mul(&scaled, value, factor)) return value < 0 ? INT64_MIN : INT64_MAX;
    return scaled;
}

void time_format_s(int64_t unix_s, char out[TIME_TEXT])
{
    time_format(time_scaled(unix_s, US), 0, out);
}

void time_format_ms(int64_t unix_ms, char out[TIME_TEXT])
{
    time_format(time_scaled(unix_ms, 1000), 3, out);
}

void time_format_us(int64_t unix_us, char out[TIME_TEXT])
{
    time_format(unix_us, 6, out);
}

bool time_parse(struct str text, int64_t *unix_us)
{
    struct rfc3339_time t;
    if (!rfc3339_parse_time(text, &t)) return false;
    *unix_us = t.unix_s * US + t.ns / 1000;
    return true;
}

int64_t time_parse_s(struct str text)
{
    int64_t us;
    return time_parse(text, &us) ? us / US : 0;
}

void time_put_age(int64_t s, struct buf *out)
{
    enum { MINUTE = 60, HOUR = 60 * MINUTE, DAY = 24 * HOUR, YEAR = 365 * DAY };
    /* An age below `until` is shown in `unit`. If `rest` is not 0, the remainder follows in that smaller unit. */
    static const struct {
        int64_t until, unit, rest;
        char name, rest_name;
    } steps[] = {
        {.until = 2 * MINUTE, .unit = 1, .rest = 0, .name = 's'},
        {.until = 10 * MINUTE, .unit = MINUTE, .rest = 1, .name = 'm', .rest_name = 's'},
        {.until = 3 * HOUR, .unit = MINUTE, .rest = 0, .name = 'm'},
        {.until = 8 * HOUR, .unit = HOUR, .rest = MINUTE, .name = 'h', .rest_name = 'm'},
        {.until = 2 * DAY, .unit = HOUR, .rest = 0, .name = 'h'},
        {.until = 8 * DAY, .unit = DAY, .rest = HOUR, .name = 'd', .rest_name = 'h'},
        {.until = 2 * (int64_t)YEAR, .unit = DAY, .rest = 0, .name = 'd'},
        {.until = 8 * (int64_t)YEAR, .unit = YEAR, .rest = DAY, .name = 'y', .rest_name = 'd'},
        {.until = INT64_MAX, .unit = YEAR, .rest = 0, .name = 'y'},
    };
    if (s < -1) {
        buf_puts(out, TIME_AGE_INVALID);
        return;
    }
    if (s < 0) s = 0;
    size_t i = 0;
    while (i + 1 < COUNT_OF(steps) && s >= steps[i].until) i++;
    int64_t rest = steps[i].rest ? s % steps[i].unit / steps[i].rest : 0;
    buf_put_int(out, s / steps[i].unit);
    buf_putc(out, steps[i].name);
    if (!rest) return;
    buf_put_int(out, rest);
    buf_putc(out, steps[i].rest_name);
}
