#include "terminal/local_time.h"

#include "base/clock.h"
#include "base/files.h"
#include "proto/scalar/moment.h"
#include "proto/scalar/time_zone.h"
#include "proto/scalar/timefmt.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

/* Loads a POSIX TZ rule such as "CET-1CEST,M3.5.0,M10.5.0/3". The time zone parser accepts such rules only at the end
 * of a TZif file, so this builds a minimal file around the rule. */
static bool zone_of_rule(const char *rule, struct time_zone **out)
{
    enum { HEADER = 44, TYPE = 6 };
    char head[HEADER] = "TZif2";
    head[39] = 1; /* The number of local time types. */
    head[43] = 1; /* The number of bytes of zone abbreviations. */
    static const char type_and_name[TYPE + 1];
    buf_auto struct buf file = BUF_INIT;
    for (int i = 0; i < 2; i++) {
        buf_append(&file, head, sizeof head);
        buf_append(&file, type_and_name, sizeof type_and_name);
    }
    buf_printf(&file, "\n%s\n", rule);
    return time_zone_parse(buf_str(&file), out, NULL) == 0;
}

bool zone_of_variable(const char *value, struct time_zone **out)
{
    if (value[0] == ':') value++;
    *out = NULL;
    if (!*value || strcmp(value, "UTC0") == 0) return true;
    return time_zone_load(str_of(value), out, NULL) == 0 || zone_of_rule(value, out);
}

struct time_zone *local_zone(void)
{
    struct time_zone *zone = NULL;
    buf_auto struct buf file = BUF_INIT;
    const char *variable = getenv("TZ");
    if (variable) {
        zone_of_variable(variable, &zone);
        return zone;
    }
    /* As in the C library, a missing or invalid file means UTC. */
    if (files_read_all("/etc/localtime", &file, NULL) ||
        time_zone_parse(buf_str(&file), &zone, NULL))
        return NULL;
    return zone;
}

void put_local_time(const struct time_zone *zone, int64_t unix_s, struct buf *out)
{
    char text[TIME_TEXT];
    int32_t offset = time_zone_offset(zone, unix_s), minutes = abs(offset) / 60;
    time_format_s(unix_s + offset, text);
    text[strcspn(text, "Z")] = '\0';
    buf_puts(out, text);
    if (!offset)
        buf_putc(out, 'Z');
    else
        buf_printf(out, "%c%02d:%02d", offset < 0 ? '-' : '+', minutes / 60, minutes % 60);
}

void put_zone_name(const struct time_zone *zone, int64_t unix_s, struct buf *out)
{
    struct tm local;
    int32_t offset = time_zone_offset(zone, unix_s), minutes = abs(offset) / 60;
    /* Only the C library keeps the abbreviations. It reads $TZ as local_zone does. */
    if (zone && localtime_r(&(time_t){unix_s}, &local) && local.tm_gmtoff == offset &&
        isalpha((unsigned char)local.tm_zone[0]))
        buf_puts(out, local.tm_zone);
    else if (offset)
        buf_printf(out, "UTC%c%02d:%02d", offset < 0 ? '-' : '+', minutes / 60, minutes % 60);
    else
        buf_puts(out, "UTC");
}

void put_local_text(const struct time_zone *zone, struct str time, struct buf *out)
{
    int64_t us;
    if (!time_parse(time, &us)) {
        buf_append(out, time.p ? time.p : "", time.n);
        return;
    }
    put_local_time(zone, (us - (us % 1000000 + 1000000) % 1000000) / 1000000, out);
}

/* A time may be enclosed in single quotes, and followed by a comma or colon. */
void put_local_sentence(const struct time_zone *zone, struct str text, struct buf *out)
{
    struct str word;
    for (bool first = true; str_split(&text, ' ', &word); first = false) {
        size_t begin = word.n && word.p[0] == '\'', end = word.n;
        while (end > begin && strchr("',:", word.p[end - 1])) end--;
        if (!first) buf_putc(out, ' ');
        buf_append(out, word.p, begin);
        put_local_text(zone, (struct str){word.p + begin, end - begin}, out);
        buf_append(out, word.p + end, word.n - end);
    }
}

int parse_local_moment(const struct time_zone *zone, int64_t now_ms, const char *text,
                       struct moment *out, struct error *err)
{
    char name[MOMENT_ZONE];
    struct str rest = str_of(text);
    struct time_zone *named = NULL;
    if (!moment_cut_zone(&rest, name))
        return error_set(err, E_INVALID, "the time zone's name is too long: %s", text);
    int rc = name[0] ? time_zone_load(str_of(name), &named, err) : 0;
    if (!rc) rc = moment_parse(rest, name[0] ? named : zone, now_ms, out, err);
    time_zone_free(named);
    return rc;
}

int put_moment(const struct time_zone *zone, int64_t now_ms, const char *text, struct buf *out,
               struct error *err)
{
    char time[TIME_TEXT];
    struct moment m = {0};
    int rc = parse_local_moment(zone, now_ms, text, &m, err);
    if (rc) return rc;
    if (m.is_revision) {
        buf_printf(out, "%" PRIu64, m.revision);
        return 0;
    }
    if (m.last_ms == m.first_ms) time_format_ms(m.first_ms, time);
    /* A time without a fraction stands for the whole second. */
    else
        time_format_s(m.first_ms / 1000, time);
    buf_puts(out, time);
    return 0;
}

void note_utc(const char *verb, const char *option, const char *moment)
{
    buf_auto struct buf utc = BUF_INIT, local = BUF_INIT;
    int64_t now_ms = clock_wall_s() * 1000;
    if (!moment) return;
    struct time_zone *zone = local_zone();
    bool read = put_moment(NULL, now_ms, moment, &utc, NULL) == 0 &&
                put_moment(zone, now_ms, moment, &local, NULL) == 0;
    time_zone_free(zone);
    if (read && strcmp(utc.data, local.data) != 0)
        fprintf(stderr, "logship %s: --%s %s is read as UTC. For your local time, write %s\n", verb,
                option, moment, local.data);
}
