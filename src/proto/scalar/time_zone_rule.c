#include "proto/scalar/time_zone_rule.h"

#include "proto/scalar/date.h"

enum { MINUTE_S = 60, HOUR_S = 3600, DAY_S = 86400, CHANGE_AT_S = 2 * HOUR_S };

static bool take(struct str *s, char wanted)
{
    if (!s->n || s->p[0] != wanted) return false;
    *s = (struct str){s->p + 1, s->n - 1};
    return true;
}

static bool take_number(struct str *s, int32_t low, int32_t high, int32_t *out)
{
    int32_t value = 0;
    size_t n = 0;
    for (; n < s->n && s->p[n] >= '0' && s->p[n] <= '9'; n++) {
        value = value * 10 + (s->p[n] - '0');
        if (value > high) return false;
    }
    *s = (struct str){s->p + n, s->n - n};
    *out = value;
    return n && value >= low;
}

/* Consumes a time of the form [+-]hh[:mm[:ss]] and converts it to seconds. */
static bool take_time(struct str *s, int32_t hours_max, int32_t *out_s)
{
    int32_t hours, minutes = 0, seconds = 0;
    int32_t sign = take(s, '-') ? -1 : 1;
    if (sign > 0) take(s, '+');
    if (!take_number(s, 0, hours_max, &hours)) return false;
    if (take(s, ':') && !take_number(s, 0, 59, &minutes)) return false;
    if (take(s, ':') && !take_number(s, 0, 59, &seconds)) return false;
    *out_s = sign * (hours * HOUR_S + minutes * MINUTE_S + seconds);
    return true;
}

/* Skips a zone abbreviation, which is either three or more letters, or any text between < and >. */
static bool take_name(struct str *s)
{
    size_t n = 0;
    if (take(s, '<')) {
        while (n < s->n && s->p[n] != '>') n++;
        *s = (struct str){s->p + n, s->n - n};
        return take(s, '>');
    }
    while (n < s->n && (s->p[n] | 32) >= 'a' && (s->p[n] | 32) <= 'z') n++;
    *s = (struct str){s->p + n, s->n - n};
    return n >= 3;
}

static bool take_change(struct str *s, struct zone_change *c)
{
    *c = (struct zone_change){.form = '0', .time_s = CHANGE_AT_S};
    if (!take(s, ',')) return false;
    if (take(s, 'M')) {
        c->form = 'M';
        if (!take_number(s, 1, 12, &c->month) || !take(s, '.') || !take_number(s, 1, 5, &c->week) ||
            !take(s, '.') || !take_number(s, 0, 6, &c->day))
            return false;
    } else if (take(s, 'J')) {
        c->form = 'J';
        if (!take_number(s, 1, 365, &c->day)) return false;
    } else if (!take_number(s, 0, 365, &c->day)) {
        return false;
    }
    return !take(s, '/') || take_time(s, 167, &c->time_s);
}

bool zone_rule_parse(struct str text, struct zone_rule *out)
{
    struct zone_rule r = {0};
    int32_t west_s;
    if (!take_name(&text) || !take_time(&text, 24, &west_s)) return false;
    r.standard_s = -west_s;
    r.summer_s = r.standard_s + HOUR_S;
    r.has_summer = text.n > 0;
    if (r.has_summer) {
        if (!take_name(&text)) return false;
        if (text.n && text.p[0] != ',') {
            if (!take_time(&text, 24, &west_s)) return false;
            r.summer_s = -west_s;
        }
        if (!take_change(&text, &r.start) || !take_change(&text, &r.end)) return false;
    }
    *out = r;
    return text.n == 0;
}

static int64_t year_start(int64_t year)
{
    return date_to_days((struct date){year, 1, 1});
}

/* Returns the day of the clock change in this year, counted from 1970-01-01. */
static int64_t change_day(const struct zone_change *c, int64_t year)
{
    int64_t first = year_start(year);
    bool leap = year_start(year + 1) - first == 366;
    if (c->form == '0') return first + c->day;
    if (c->form == 'J') return first + c->day - 1 + (leap && c->day >= 60);
    int64_t month = date_to_days((struct date){year, (unsigned)c->month, 1});
    int64_t weekday = ((month + 4) % 7 + 7) % 7; /* 1970-01-01 was a Thursday. */
    int64_t day = month + (c->day - weekday + 7) % 7 + 7 * (c->week - 1);
    /* Week 5 means the last occurrence of the weekday in the month, which may be the fourth. */
    int64_t next = c->month == 12 ? year_start(year + 1)
                                  : date_to_days((struct date){year, (unsigned)c->month + 1, 1});
    return day < next ? day : day - 7;
}

int32_t zone_rule_offset(const struct zone_rule *r, int64_t unix_s)
{
    if (!r->has_summer) return r->standard_s;
    int64_t local_s = unix_s + r->standard_s;
    int64_t days = local_s / DAY_S - (local_s % DAY_S < 0);
    int64_t year = date_from_days(days).year;
    int64_t start = change_day(&r->start, year) * DAY_S + r->start.time_s - r->standard_s;
    int64_t end = change_day(&r->end, year) * DAY_S + r->end.time_s - r->summer_s;
    bool summer = start < end ? unix_s >= start && unix_s < end : unix_s >= start || unix_s < end;
    return summer ? r->summer_s : r->standard_s;
}
