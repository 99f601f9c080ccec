#include "kube/cel/time.h"

#include "proto/scalar/date.h"
#include "proto/scalar/duration.h"

#include <stdlib.h>

enum { DAY = 86400, NS = 1000000000 };

/* Consumes exactly `count` digits from the start of *s as a number. */
static bool take_digits(struct str *s, size_t count, int64_t *out)
{
    if (s->n < count) return false;
    *out = 0;
    for (size_t i = 0; i < count; i++) {
        if (s->p[i] < '0' || s->p[i] > '9') return false;
        *out = *out * 10 + (s->p[i] - '0');
    }
    *s = (struct str){s->p + count, s->n - count};
    return true;
}

static bool take_sign(struct str *s, char sign)
{
    if (!s->n || s->p[0] != sign) return false;
    *s = (struct str){s->p + 1, s->n - 1};
    return true;
}

static bool take_date(struct str *s, int64_t *unix_s)
{
    int64_t year, month, day;
    if (!take_digits(s, 4, &year) || !take_sign(s, '-') || !take_digits(s, 2, &month) ||
        !take_sign(s, '-') || !take_digits(s, 2, &day) || month < 1 || month > 12 || day < 1)
        return false;
    int64_t days = date_to_days((struct date){year, (unsigned)month, (unsigned)day});
    struct date same = date_from_days(days);
    *unix_s = days * DAY;
    return same.month == month && same.day == day;
}

static bool take_fraction(struct str *s, int32_t *ns)
{
    int64_t digit, scale = NS;
    if (!take_sign(s, '.')) return true;
    if (!take_digits(s, 1, &digit)) return false;
    do {
        scale /= 10;
        *ns += (int32_t)(digit * scale);
    } while (take_digits(s, 1, &digit));
    return true;
}

static bool take_offset(struct str *s, int32_t *offset_s)
{
    int64_t hours, minutes;
    if (take_sign(s, 'Z')) return true;
    bool minus = take_sign(s, '-');
    if (!minus && !take_sign(s, '+')) return false;
    if (!take_digits(s, 2, &hours) || !take_sign(s, ':') || !take_digits(s, 2, &minutes) ||
        hours > 23 || minutes > 59)
        return false;
    *offset_s = (int32_t)((hours * 60 + minutes) * (minus ? -60 : 60));
    return true;
}

bool cel_time_parse(struct str text, struct cel_value *out)
{
    struct cel_value v = {.kind = CEL_TIMESTAMP};
    int64_t hour, minute, second;
    if (!take_date(&text, &v.time.unix_s) || !take_sign(&text, 'T') ||
        !take_digits(&text, 2, &hour) || !take_sign(&text, ':') ||
        !take_digits(&text, 2, &minute) || !take_sign(&text, ':') ||
        !take_digits(&text, 2, &second) || hour > 23 || minute > 59 || second > 59 ||
        !take_fraction(&text, &v.time.ns) || !take_offset(&text, &v.time.offset_s) || text.n)
        return false;
    v.time.unix_s += hour * 3600 + minute * 60 + second - v.time.offset_s;
    if (v.time.unix_s < CEL_TIME_MIN || v.time.unix_s > CEL_TIME_MAX) return false;
    *out = v;
    return true;
}

bool cel_date_parse(struct str text, struct cel_value *out)
{
    struct cel_value v = {.kind = CEL_TIMESTAMP};
    if (!take_date(&text, &v.time.unix_s) || text.n) return false;
    *out = v;
    return true;
}

bool cel_duration_parse(struct str text, struct cel_value *out)
{
    int64_t ns;
    if (!text.n || duration_parse(text, &ns, NULL)) return false;
    *out = cel_duration(ns);
    return true;
}

/* Appends a fraction of a second without trailing zeros, such as ".5", or nothing if it is 0. */
static void write_fraction(int64_t ns, struct buf *out)
{
    if (!ns) return;
    buf_printf(out, ".%09lld", (long long)ns);
    while (out->data[out->len - 1] == '0') out->len--;
    out->data[out->len] = '\0';
}

void cel_time_write(struct cel_value t, struct buf *out)
{
    int64_t local = t.time.unix_s + t.time.offset_s;
    int64_t days = local / DAY - (local % DAY < 0), second = local - days * DAY;
    struct date d = date_from_days(days);
    buf_printf(out, "%04d-%02u-%02uT%02d:%02d:%02d", (int)d.year, d.month, d.day,
               (int)(second / 3600), (int)(second / 60 % 60), (int)(second % 60));
    write_fraction(t.time.ns, out);
    int offset = t.time.offset_s / 60;
    if (!offset) {
        buf_putc(out, 'Z');
        return;
    }
    buf_printf(out, "%c%02d:%02d", offset < 0 ? '-' : '+', abs(offset) / 60, abs(offset) % 60);
}

void cel_duration_write(struct cel_value d, struct buf *out)
{
    uint64_t ns = d.i < 0 ? 0 - (uint64_t)d.i : (uint64_t)d.i;
    if (d.i < 0) buf_putc(out, '-');
    buf_put_uint(out, ns / NS);
    write_fraction((int64_t)(ns % NS), out);
    buf_putc(out, 's');
}
