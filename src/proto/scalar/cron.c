#include "proto/scalar/cron.h"

#include "base/buf.h"
#include "base/mem.h"
#include "proto/scalar/date.h"
#include "proto/scalar/duration.h"

#include <strings.h>

struct field {
    unsigned low, high;
    /* The concatenated three-letter names of the values from `low` upward, or NULL if the values have no names. */
    const char *names;
};
static const struct field minute_field = {0, 59, NULL}, hour_field = {0, 23, NULL},
                          day_field = {1, 31, NULL},
                          month_field = {1, 12, "janfebmaraprmayjunjulaugsepoctnovdec"},
                          weekday_field = {0, 6, "sunmontuewedthufrisat"};

/* --- parsing --- */

/* Parses a non-negative number like Go's strconv.Atoi, with the same error messages. */
static int parse_number(struct str text, unsigned *out, struct error *err)
{
    struct str digits = text;
    bool negative = text.n && text.p[0] == '-';
    uint64_t value;
    if (text.n && (negative || text.p[0] == '+')) digits = (struct str){text.p + 1, text.n - 1};
    bool good = digits.n > 0;
    for (size_t i = 0; i < digits.n; i++) good &= digits.p[i] >= '0' && digits.p[i] <= '9';
    bool fits = good && str_to_u64(digits, &value) && value <= INT64_MAX;
    if (!fits)
        return error_set(
            err, E_INVALID, "failed to parse int from %.*s: strconv.Atoi: parsing \"%.*s\": %s",
            STR_ARGS(text), STR_ARGS(text), good ? "value out of range" : "invalid syntax");
    if (negative && value)
        return error_set(err, E_INVALID, "negative number (-%llu) not allowed: %.*s",
                         (unsigned long long)value, STR_ARGS(text));
    *out = value < UINT32_MAX ? (unsigned)value : UINT32_MAX;
    return 0;
}

static int parse_value(struct str text, const struct field *f, unsigned *out, struct error *err)
{
    for (unsigned i = 0; f->names && text.n == 3 && f->names[3 * i]; i++) {
        if (strncasecmp(text.p, f->names + 3 * (size_t)i, 3) != 0) continue;
        *out = f->low + i;
        return 0;
    }
    return parse_number(text, out, err);
}

/* One comma-separated part of a cron field, such as "1-5/2". */
struct range {
    unsigned first, last, step;
    bool star;
};

static int check_range(struct str part, const struct range *r, const struct field *f,
                       struct error *err)
{
    int n = (int)part.n;
    if (r->first < f->low)
        return error_set(err, E_INVALID, "beginning of range (%u) below minimum (%u): %.*s",
                         r->first, f->low, n, part.p);
    if (r->last > f->high)
        return error_set(err, E_INVALID, "end of range (%u) above maximum (%u): %.*s", r->last,
                         f->high, n, part.p);
    if (r->first > r->last)
        return error_set(err, E_INVALID, "beginning of range (%u) beyond end of range (%u): %.*s",
                         r->first, r->last, n, part.p);
    if (!r->step)
        return error_set(err, E_INVALID, "step of range should be a positive number: %.*s", n,
                         part.p);
    return 0;
}

static int parse_ends(struct str part, struct str ends, const struct field *f, struct range *r,
                      bool *single, struct error *err)
{
    struct str first, last, more;
    str_split(&ends, '-', &first);
    *single = !str_split(&ends, '-', &last);
    r->star = str_is(first, "*") || str_is(first, "?");
    if (r->star) {
        r->first = f->low;
        r->last = f->high;
        return 0;
    }
    int rc = parse_value(first, f, &r->first, err);
    if (rc) return rc;
    r->last = r->first;
    if (*single) return 0;
    if (str_split(&ends, '-', &more))
        return error_set(err, E_INVALID, "too many hyphens: %.*s", STR_ARGS(part));
    return parse_value(last, f, &r->last, err);
}

static int parse_part(struct str part, const struct field *f, uint64_t *bits, bool *star,
                      struct error *err)
{
    struct range r = {.step = 1};
    struct str rest = part, ends, step, more;
    bool single;
    str_split(&rest, '/', &ends);
    int rc = parse_ends(part, ends, f, &r, &single, err);
    if (!rc && str_split(&rest, '/', &step)) {
        if (str_split(&rest, '/', &more))
            return error_set(err, E_INVALID, "too many slashes: %.*s", STR_ARGS(part));
        rc = parse_number(step, &r.step, err);
        if (single) r.last = f->high; /* "5/10" means "5-59/10". */
        r.star &= r.step <= 1;
    }
    if (!rc) rc = check_range(part, &r, f, err);
    if (rc) return rc;
    for (uint64_t i = r.first; i <= r.last; i += r.step) *bits |= 1ULL << i;
    *star |= r.star;
    return 0;
}

static int parse_field(struct str text, const struct field *f, uint64_t *bits, bool *star,
                       struct error *err)
{
    struct str part;
    int rc = 0;
    while (!rc && str_split(&text, ',', &part))
        if (part.n) rc = parse_part(part, f, bits, star, err);
    return rc;
}

static bool is_space(char c)
{
    return c == ' ' || (c >= '\t' && c <= '\r');
}

/* Removes the next whitespace-separated word from *rest. Returns false if no word is left. */
static bool take_word(struct str *rest, struct str *word)
{
    while (rest->n && is_space(rest->p[0])) *rest = (struct str){rest->p + 1, rest->n - 1};
    *word = (struct str){rest->p, 0};
    while (word->n < rest->n && !is_space(rest->p[word->n])) word->n++;
    *rest = (struct str){rest->p + word->n, rest->n - word->n};
    return word->n > 0;
}

static int wrong_count(struct str text, size_t count, struct error *err)
{
    struct buf buf_auto words = BUF_INIT;
    struct str word;
    while (take_word(&text, &word)) {
        if (words.len) buf_putc(&words, ' ');
        buf_append(&words, word.p, word.n);
    }
    return error_set(err, E_INVALID, "expected exactly 5 fields, found %zu: [%.*s]", count,
                     (int)words.len, words.data);
}

static int parse_fields(struct str text, struct cron *c, struct error *err)
{
    struct {
        const struct field *field;
        uint64_t *bits;
        bool *star;
        struct str text;
    } fields[] = {
        {.field = &minute_field, .bits = &c->minutes, .star = &(bool){0}, .text = {0}},
        {.field = &hour_field, .bits = &c->hours, .star = &(bool){0}, .text = {0}},
        {.field = &day_field, .bits = &c->days, .star = &c->any_day, .text = {0}},
        {.field = &month_field, .bits = &c->months, .star = &(bool){0}, .text = {0}},
        {.field = &weekday_field, .bits = &c->weekdays, .star = &c->any_weekday, .text = {0}}};
    enum { FIELDS = COUNT_OF(fields) };
    struct str rest = text, word;
    size_t count = 0;
    for (; take_word(&rest, &word); count++)
        if (count < FIELDS) fields[count].text = word;
    if (count != FIELDS) return wrong_count(text, count, err);
    int rc = 0;
    for (size_t i = 0; !rc && i < FIELDS; i++)
        rc = parse_field(fields[i].text, fields[i].field, fields[i].bits, fields[i].star, err);
    return rc;
}

#define EVERY "@every "
enum { EVERY_LEN = sizeof EVERY - 1 };

static int parse_every(struct str text, struct cron *c, struct error *err)
{
    int64_t ns;
    if (duration_parse((struct str){text.p + EVERY_LEN, text.n - EVERY_LEN}, &ns, err))
        return error_wrap(err, E_INVALID, "failed to parse duration %.*s", STR_ARGS(text));
    c->every_s = ns < 1000000000 ? 1 : ns / 1000000000;
    return 0;
}

static int parse_word(struct str text, struct cron *c, struct error *err)
{
    static const struct {
        const char *word, *fields;
    } words[] = {
        {.word = "@yearly", .fields = "0 0 1 1 *"},  {.word = "@annually", .fields = "0 0 1 1 *"},
        {.word = "@monthly", .fields = "0 0 1 * *"}, {.word = "@weekly", .fields = "0 0 * * 0"},
        {.word = "@daily", .fields = "0 0 * * *"},   {.word = "@midnight", .fields = "0 0 * * *"},
        {.word = "@hourly", .fields = "0 * * * *"}};
    for (size_t i = 0; i < COUNT_OF(words); i++)
        if (str_is(text, words[i].word)) return parse_fields(str_of(words[i].fields), c, err);
    if (str_starts(text, EVERY)) return parse_every(text, c, err);
    return error_set(err, E_INVALID, "unrecognized descriptor: %.*s", STR_ARGS(text));
}

int cron_parse(struct str text, struct cron *out, struct error *err)
{
    struct cron c = {0};
    if (!text.n) return error_set(err, E_INVALID, "empty spec string");
    int rc = text.p[0] == '@' ? parse_word(text, &c, err) : parse_fields(text, &c, err);
    if (!rc) *out = c;
    return rc;
}

/* --- finding the next time ---
 *
 * The search looks for the first matching time field by field, from the month down to the minute. It takes the same
 * steps as robfig/cron, because they determine the behavior at daylight saving changes. */

struct local_time {
    int64_t unix_s;
    struct date date;
    unsigned hour, minute, second, weekday;
};
enum { MINUTE_S = 60, HOUR_S = 3600, DAY_S = 86400, YEARS = 5 };

static struct local_time moment_at(const struct time_zone *zone, int64_t unix_s)
{
    int64_t local_s = unix_s + time_zone_offset(zone, unix_s);
    int64_t days = local_s / DAY_S - (local_s % DAY_S < 0);
    unsigned of_day = (unsigned)(local_s - days * DAY_S);
    return (struct local_time){.unix_s = unix_s,
                               .date = date_from_days(days),
                               .hour = of_day / HOUR_S,
                               .minute = of_day / MINUTE_S % 60,
                               .second = of_day % MINUTE_S,
                               .weekday = (unsigned)(((days + 4) % 7 + 7) % 7)};
}

/* Returns the point in time at which the zone's clocks show this date and time of day. */
static struct local_time moment_on(const struct time_zone *zone, struct date d, unsigned of_day_s)
{
    if (d.month > 12) d = (struct date){d.year + 1, 1, d.day};
    return moment_at(zone, time_zone_to_unix(zone, date_to_days(d) * DAY_S + of_day_s));
}

static unsigned of_day(const struct local_time *m)
{
    return m->hour * HOUR_S + m->minute * MINUTE_S + m->second;
}

static bool has(uint64_t bits, unsigned value)
{
    return bits >> value & 1;
}

static bool day_fits(const struct cron *c, const struct local_time *m)
{
    bool day = has(c->days, m->date.day), weekday = has(c->weekdays, m->weekday);
    return c->any_day || c->any_weekday ? day && weekday : day || weekday;
}

/* Moves on by a day if the last step did not advance the search. Samoa once skipped a whole day, and robfig/cron loops
 * forever on that date. */
static void go_on(const struct time_zone *zone, struct local_time *m, int64_t before_s)
{
    if (m->unix_s <= before_s) *m = moment_at(zone, before_s + DAY_S);
}

/* Each find_ function advances *m to the first time at which its field matches. It returns false if it enters the next
 * larger unit first: that unit may not match, so the search has to start over. *moved is set once the smaller units
 * have been reset to 0. */

static bool find_month(const struct cron *c, const struct time_zone *zone, struct local_time *m,
                       bool *moved)
{
    while (!has(c->months, m->date.month)) {
        if (!*moved) *m = moment_on(zone, (struct date){m->date.year, m->date.month, 1}, 0);
        *moved = true;
        int64_t before_s = m->unix_s;
        *m =
            moment_on(zone, (struct date){m->date.year, m->date.month + 1, m->date.day}, of_day(m));
        go_on(zone, m, before_s);
        if (m->date.month == 1) return false;
    }
    return true;
}

static bool find_day(const struct cron *c, const struct time_zone *zone, struct local_time *m,
                     bool *moved)
{
    while (!day_fits(c, m)) {
        if (!*moved) *m = moment_on(zone, m->date, 0);
        *moved = true;
        int64_t before_s = m->unix_s;
        *m =
            moment_on(zone, (struct date){m->date.year, m->date.month, m->date.day + 1}, of_day(m));
        go_on(zone, m, before_s);
        /* In zones that change their clocks at midnight, the step may land an hour before or after midnight. */
        if (m->hour > 12)
            *m = moment_at(zone, m->unix_s + (24 - (int64_t)m->hour) * HOUR_S);
        else if (m->hour)
            *m = moment_at(zone, m->unix_s - (int64_t)m->hour * HOUR_S);
        go_on(zone, m, before_s);
        if (m->date.day == 1) return false;
    }
    return true;
}

static bool find_hour(const struct cron *c, const struct time_zone *zone, struct local_time *m,
                      bool *moved)
{
    while (!has(c->hours, m->hour)) {
        if (!*moved) *m = moment_on(zone, m->date, m->hour * HOUR_S);
        *moved = true;
        *m = moment_at(zone, m->unix_s + HOUR_S);
        if (!m->hour) return false;
    }
    return true;
}

static bool find_minute(const struct cron *c, const struct time_zone *zone, struct local_time *m,
                        bool *moved)
{
    while (!has(c->minutes, m->minute)) {
        *moved = true;
        *m = moment_at(zone, m->unix_s + MINUTE_S - m->second);
        if (!m->minute) return false;
    }
    if (!m->second) return true;
    *moved = true;
    *m = moment_at(zone, m->unix_s + MINUTE_S - m->second);
    return false;
}

int64_t cron_next(const struct cron *c, const struct time_zone *zone, int64_t after_s)
{
    if (c->every_s) return after_s + c->every_s;
    /* A field that consists only of commas matches nothing. */
    if (!c->minutes || !c->hours || !c->months) return CRON_NEVER;
    struct local_time m = moment_at(zone, after_s + 1);
    int64_t last_year = m.date.year + YEARS;
    bool moved = false;
    while (m.date.year <= last_year) {
        if (!find_month(c, zone, &m, &moved) || !find_day(c, zone, &m, &moved) ||
            !find_hour(c, zone, &m, &moved) || !find_minute(c, zone, &m, &moved))
            continue;
        if (m.unix_s > after_s) return m.unix_s;
        m = moment_at(zone, m.unix_s + MINUTE_S);
    }
    return CRON_NEVER;
}
