/* The CEL functions that extract parts of timestamps (in UTC or a given time zone) and of durations. */
#include "kube/cel/function.h"
#include "proto/scalar/date.h"
#include "proto/scalar/time_zone.h"

enum { DAY = 86400, ZONE_WORK = 10000 /* Work steps charged for loading a time zone. */ };

/* Parses a UTC offset, such as "02:00" or "-08:00", into seconds. */
static bool read_offset(struct str s, int64_t *out)
{
    uint64_t hours, minutes;
    bool minus = s.n && s.p[0] == '-';
    if (s.n && (minus || s.p[0] == '+')) s = (struct str){s.p + 1, s.n - 1};
    const char *colon = s.n ? memchr(s.p, ':', s.n) : NULL;
    if (!colon) return false;
    struct str head = {s.p, (size_t)(colon - s.p)}, tail = {colon + 1, s.n - head.n - 1};
    if (!str_to_u64(head, &hours) || !str_to_u64(tail, &minutes) || hours > 23 || minutes > 59)
        return false;
    *out = (int64_t)(hours * 3600 + minutes * 60) * (minus ? -1 : 1);
    return true;
}

static void free_zone(void *zone)
{
    time_zone_free(zone);
}

/* Loads a time zone, or reuses the one that was loaded last. Returns NULL if there is no such zone. */
static const struct time_zone *find_zone(struct cel_run *run, struct str name)
{
    struct time_zone *zone;
    if (run->zone && str_eq(run->zone_name, name)) return run->zone;
    if (!cel_charge_work(run, ZONE_WORK) || time_zone_load(name, &zone, NULL)) return NULL;
    arena_on_free(run->memory, zone, free_zone);
    run->zone_name = cel_copy_text(run, name).s;
    return run->zone = zone;
}

/* Converts the timestamp in args[0] to local seconds in the time zone or offset that the optional args[1] names.
 * Returns false and sets *wrong if the zone is unknown. */
static bool local_seconds(struct cel_run *run, const struct cel_value *args, unsigned count,
                          int64_t *out, struct cel_value *wrong)
{
    int64_t offset = 0;
    if (count > 1 && !str_is(args[1].s, "UTC") && args[1].s.n && !read_offset(args[1].s, &offset)) {
        const struct time_zone *zone = find_zone(run, args[1].s);
        if (!zone) {
            *wrong = cel_fail(run, "unknown time zone %.*s",
                              (int)(args[1].s.n < 60 ? args[1].s.n : 60), args[1].s.p);
            return false;
        }
        offset = time_zone_offset(zone, args[0].time.unix_s);
    }
    *out = args[0].time.unix_s + offset;
    return true;
}

static int64_t day_of(int64_t seconds)
{
    return seconds / DAY - (seconds % DAY < 0);
}

enum part { YEAR, MONTH, DATE, DAY_OF_MONTH, DAY_OF_WEEK, DAY_OF_YEAR, HOURS, MINUTES, SECONDS };

static struct cel_value time_part(struct cel_run *run, const struct cel_value *args, unsigned count,
                                  enum part part)
{
    struct cel_value wrong;
    int64_t local;
    if (!local_seconds(run, args, count, &local, &wrong)) return wrong;
    int64_t days = day_of(local), second = local - days * DAY;
    struct date d = date_from_days(days);
    const int64_t parts[] = {
        [YEAR] = d.year,
        [MONTH] = d.month - 1,
        [DATE] = d.day,
        [DAY_OF_MONTH] = d.day - 1,
        [DAY_OF_WEEK] = ((days + 4) % 7 + 7) % 7, /* 1970-01-01 was a Thursday. */
        [DAY_OF_YEAR] = days - date_to_days((struct date){d.year, 1, 1}),
        [HOURS] = second / 3600,
        [MINUTES] = second / 60 % 60,
        [SECONDS] = second % 60,
    };
    return cel_int(parts[part]);
}

#define TIME_PART(name, part)                                                                      \
    static struct cel_value name(CEL_CALL)                                                         \
    {                                                                                              \
        return time_part(run, args, count, part);                                                  \
    }
TIME_PART(time_year, YEAR)
TIME_PART(time_month, MONTH)
TIME_PART(time_date, DATE)
TIME_PART(time_day_of_month, DAY_OF_MONTH)
TIME_PART(time_day_of_week, DAY_OF_WEEK)
TIME_PART(time_day_of_year, DAY_OF_YEAR)
TIME_PART(time_hours, HOURS)
TIME_PART(time_minutes, MINUTES)
TIME_PART(time_seconds, SECONDS)

static struct cel_value time_milliseconds(CEL_CALL)
{
    return cel_int(args[0].time.ns / 1000000);
}

static struct cel_value duration_hours(CEL_CALL)
{
    return cel_int(args[0].i / 3600000000000);
}

static struct cel_value duration_minutes(CEL_CALL)
{
    return cel_int(args[0].i / 60000000000);
}

static struct cel_value duration_seconds(CEL_CALL)
{
    return cel_int(args[0].i / 1000000000);
}

static struct cel_value duration_milliseconds(CEL_CALL)
{
    return cel_int(args[0].i / 1000000);
}

#define WITH_ZONE(called, function)                                                                \
    {.name = called, .signature = "timestamp.() int", .run = function, .cost = CEL_COST_ONE},      \
    {                                                                                              \
        .name = called, .signature = "timestamp.(string) int", .run = function,                    \
        .cost = CEL_COST_ONE                                                                       \
    }

const struct cel_function_row cel_library_time[] = {
    WITH_ZONE("getFullYear", time_year),
    WITH_ZONE("getMonth", time_month),
    WITH_ZONE("getDate", time_date),
    WITH_ZONE("getDayOfMonth", time_day_of_month),
    WITH_ZONE("getDayOfWeek", time_day_of_week),
    WITH_ZONE("getDayOfYear", time_day_of_year),
    WITH_ZONE("getHours", time_hours),
    WITH_ZONE("getMinutes", time_minutes),
    WITH_ZONE("getSeconds", time_seconds),
    WITH_ZONE("getMilliseconds", time_milliseconds),
    {.name = "getHours",
     .signature = "duration.() int",
     .run = duration_hours,
     .cost = CEL_COST_ONE},
    {.name = "getMinutes",
     .signature = "duration.() int",
     .run = duration_minutes,
     .cost = CEL_COST_ONE},
    {.name = "getSeconds",
     .signature = "duration.() int",
     .run = duration_seconds,
     .cost = CEL_COST_ONE},
    {.name = "getMilliseconds",
     .signature = "duration.() int",
     .run = duration_milliseconds,
     .cost = CEL_COST_ONE},
    {0},
};
