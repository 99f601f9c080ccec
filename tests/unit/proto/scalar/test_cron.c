/* Schedules of cron jobs: the times and messages are those of robfig/cron, which Kubernetes uses. */
#include "proto/scalar/cron.h"
#include "proto/scalar/timefmt.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

static struct cron parsed(const char *text)
{
    struct cron c;
    struct error err = {0};
    if (cron_parse(str_of(text), &c, &err)) fail_msg("%s: %s", text, err.text);
    return c;
}

static void schedules_are_due_when_kubernetes_says(void **state)
{
    (void)state;
    static const struct {
        const char *text, *zone, *after, *due[3];
    } cases[] = {
        {"*/15 * * * *", "UTC", "2024-02-10T10:07:59Z", {"02-10T10:15", "02-10T10:30"}},
        {"10/20 9-11 * * *", "UTC", "2024-02-10T10:40:00Z", {"02-10T10:50", "02-10T11:10"}},
        {"* * * * *", "UTC", "2024-12-31T23:59:00Z", {"01-01T00:00", "01-01T00:01"}},
        {"30 6-16/4 * * 1-5", "UTC", "2024-02-10T10:07:00Z", {"02-12T06:30", "02-12T10:30"}},
        {"0 0 29 Feb ?", "UTC", "2024-02-10T10:07:00Z", {"02-29T00:00", "02-29T00:00"}},
        {"@monthly", "UTC", "2024-02-10T10:07:00Z", {"03-01T00:00", "04-01T00:00"}},
        {"@weekly", "UTC", "2024-02-10T10:07:00Z", {"02-11T00:00", "02-18T00:00"}},
        {"@every 1h30m", "UTC", "2024-02-10T10:07:00Z", {"02-10T11:37", "02-10T13:07"}},
        /* Either of the day fields, or both if one has a star. */
        {"0 0 13 * fri", "UTC", "2024-02-10T10:07:00Z", {"02-13T00:00", "02-16T00:00"}},
        {"0 0 13 * *", "UTC", "2024-02-10T10:07:00Z", {"02-13T00:00", "03-13T00:00"}},
        /* Clocks skip 02:30 on March 31, and show it twice on October 27. */
        {"30 2 * * *", "Europe/Berlin", "2024-03-30T23:00:00Z", {"04-01T00:30", "04-02T00:30"}},
        {"30 2 * * *",
         "Europe/Berlin",
         "2024-10-26T22:00:00Z",
         {"10-27T00:30", "10-27T01:30", "10-28T01:30"}},
        {"0 * * * *", "Europe/Berlin", "2024-03-31T00:00:00Z", {"03-31T01:00", "03-31T02:00"}},
        /* November 4 has no midnight. */
        {"0 0 * * *", "America/Sao_Paulo", "2018-11-03T12:00:00Z", {"11-05T02:00", "11-06T02:00"}},
        /* In Samoa, December 29 was followed by December 31. */
        {"0 0 30 12 *", "Pacific/Apia", "2011-12-01T00:00:00Z", {"12-29T10:00", "12-29T10:00"}},
        {"30 4 31 12 *", "Pacific/Apia", "2011-12-01T00:00:00Z", {"12-30T14:30"}},
        {"0 0 * * *", "Asia/Kolkata", "2024-01-01T00:00:00Z", {"01-01T18:30", "01-02T18:30"}},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct cron c = parsed(cases[i].text);
        struct time_zone *zone = NULL;
        int64_t us;
        assert_int_equal(time_zone_load(str_of(cases[i].zone), &zone, NULL), 0);
        assert_true(time_parse(str_of(cases[i].after), &us));
        int64_t at = us / 1000000;
        for (size_t k = 0; k < 3 && cases[i].due[k]; k++) {
            char due[TIME_TEXT];
            at = cron_next(&c, zone, at);
            time_format_s(at, due);
            due[16] = '\0';
            assert_string_equal(due + 5, cases[i].due[k]);
            assert_int_equal(at % 60, 0);
        }
        time_zone_free(zone);
    }
}

static void impossible_dates_are_never_due(void **state)
{
    (void)state;
    static const char *const texts[] = {"0 0 30 2 *", "0 0 31 apr,jun ?", ", * * * *", "* , * * *"};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        struct cron c = parsed(texts[i]);
        assert_true(cron_next(&c, NULL, 1700000000) == CRON_NEVER);
    }
}

static void refusals_have_messages_of_kubernetes(void **state)
{
    (void)state;
    static const struct {
        const char *text, *message;
    } cases[] = {
        {"", "empty spec string"},
        {"* * * *", "expected exactly 5 fields, found 4: [* * * *]"},
        {" 0  0 * * * * ", "expected exactly 5 fields, found 6: [0 0 * * * *]"},
        {"60 * * * *", "end of range (60) above maximum (59): 60"},
        {"* * 0 * *", "beginning of range (0) below minimum (1): 0"},
        {"* * * 5-3 *", "beginning of range (5) beyond end of range (3): 5-3"},
        {"*/0 * * * *", "step of range should be a positive number: */0"},
        {"1-2-3 * * * *", "too many hyphens: 1-2-3"},
        {"1/2/3 * * * *", "too many slashes: 1/2/3"},
        {"*/-2 * * * *", "negative number (-2) not allowed: -2"},
        {"* * * * monday",
         "failed to parse int from monday: strconv.Atoi: parsing \"monday\": invalid syntax"},
        {"99999999999999999999 * * * *",
         "failed to parse int from 99999999999999999999: strconv.Atoi: parsing "
         "\"99999999999999999999\": value out of range"},
        {"@reboot", "unrecognized descriptor: @reboot"},
        {"@every 5", "failed to parse duration @every 5: time: missing unit in duration \"5\""},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct cron c;
        struct error err = {0};
        assert_int_equal(cron_parse(str_of(cases[i].text), &c, &err), E_INVALID);
        assert_string_equal(err.text, cases[i].message);
    }
}

static unsigned draw(uint64_t *seed, unsigned below)
{
    *seed = *seed * 6364136223846793005ULL + 1442695040888963407ULL;
    return (unsigned)((*seed >> 33) % below);
}

/* The first minute whose fields fit, found by trying each. */
static int64_t next_by_trial(const unsigned *step, int64_t at)
{
    for (at = at / 60 * 60 + 60;; at += 60) {
        unsigned minute = (unsigned)(at / 60 % 60), hour = (unsigned)(at / 3600 % 24);
        unsigned weekday = (unsigned)((at / 86400 + 4) % 7);
        if (minute % step[0] == 0 && hour % step[1] == 0 && weekday % step[2] == 0) return at;
    }
}

static void random_schedules_are_due_at_the_first_minute_that_fits(void **state)
{
    (void)state;
    const char *given = getenv("SEED");
    uint64_t seed = given ? strtoull(given, NULL, 10) : 1;
    print_message("seed %llu\n", (unsigned long long)seed);
    for (int i = 0; i < 500; i++) {
        unsigned step[] = {1 + draw(&seed, 59), 1 + draw(&seed, 23), 1 + draw(&seed, 6)};
        char text[64];
        snprintf(text, sizeof text, "*/%u */%u * * */%u", step[0], step[1], step[2]);
        struct cron c = parsed(text);
        int64_t at = draw(&seed, UINT32_MAX);
        int64_t due = cron_next(&c, NULL, at);
        if (due != next_by_trial(step, at))
            fail_msg("\"%s\" after %lld: %lld", text, (long long)at, (long long)due);
        assert_true(cron_next(&c, NULL, due - 1) == due);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(schedules_are_due_when_kubernetes_says),
        cmocka_unit_test(impossible_dates_are_never_due),
        cmocka_unit_test(refusals_have_messages_of_kubernetes),
        cmocka_unit_test(random_schedules_are_due_at_the_first_minute_that_fits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
