/* Time zones: the same offsets as the C library, which is asked through the environment. */
#include "proto/scalar/time_zone.h"

#include "base/files.h"
#include "base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include <cmocka.h>

static struct time_zone *load(const char *name)
{
    struct time_zone *z = NULL;
    struct error err = {0};
    if (time_zone_load(str_of(name), &z, &err)) fail_msg("%s", err.text);
    return z;
}

static uint64_t random64(uint64_t *seed)
{
    *seed = *seed * 6364136223846793005ULL + 1442695040888963407ULL;
    return *seed ^ *seed >> 33;
}

static void compare(const char *name, uint64_t *seed)
{
    struct time_zone *z = load(name);
    setenv("TZ", name, 1);
    tzset();
    for (int i = 0; i < 2000; i++) {
        time_t at = (time_t)(random64(seed) % 6000000000); /* until 2160 */
        struct tm tm;
        localtime_r(&at, &tm);
        if (time_zone_offset(z, at) != tm.tm_gmtoff)
            fail_msg("%s at %lld: %d, not %ld", name, (long long)at, time_zone_offset(z, at),
                     tm.tm_gmtoff);
    }
    time_zone_free(z);
}

/* Zones with summer time in either half of the year, with changes at midnight, by half an hour,
 * during Ramadan, with negative summer time, and without any change. */
static void offsets_are_those_of_the_c_library(void **state)
{
    (void)state;
    static const char *const names[] = {"Europe/Berlin",
                                        "America/New_York",
                                        "Australia/Lord_Howe",
                                        "Africa/Casablanca",
                                        "Europe/Dublin",
                                        "America/Sao_Paulo",
                                        "Asia/Kolkata",
                                        "Pacific/Apia",
                                        "Asia/Gaza",
                                        "America/Scoresbysund",
                                        "Etc/GMT-14",
                                        "Antarctica/Troll",
                                        "America/Argentina/Ushuaia",
                                        "America/Nuuk",
                                        "Chile/EasterIsland",
                                        "CET"};
    const char *given = getenv("SEED");
    uint64_t seed = given ? strtoull(given, NULL, 10) : 1;
    print_message("seed %llu\n", (unsigned long long)seed);
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) compare(names[i], &seed);
}

/* "CET-1CEST,M3.5.0,M10.5.0/3" and its like, from a file without any listed change. */
static void put_file(const char *rule, struct buf *out)
{
    static const char header[44] = "TZif2", type[7] = {0};
    for (int version = 1; version <= 2; version++) {
        buf_append(out, header, sizeof header);
        out->data[out->len - 44 + 20 + 4 * 4 + 3] = 1; /* one type */
        out->data[out->len - 44 + 20 + 4 * 5 + 3] = 1; /* its name: one byte */
        buf_append(out, type, sizeof type);
    }
    buf_printf(out, "\n%s\n", rule);
}

static void rules_are_read_in_every_form(void **state)
{
    (void)state;
    static const char *const rules[] = {"UTC0",
                                        "EST5EDT,M3.2.0,M11.1.0",
                                        "CET-1CEST,M3.5.0,M10.5.0/3",
                                        "<+1030>-10:30<+11>-11,M10.1.0,M4.1.0",
                                        "IST-1GMT0,M10.5.0,M3.5.0/1",
                                        "<-02>2<-01>,M3.5.0/-1,M10.5.0/0",
                                        "AAA3BBB,J60/0,J300",
                                        "AAA3BBB,59/0:30:10,299/25"};
    uint64_t seed = 7;
    for (size_t i = 0; i < sizeof rules / sizeof *rules; i++) {
        struct buf buf_auto file = BUF_INIT;
        struct time_zone *z = NULL;
        put_file(rules[i], &file);
        assert_int_equal(time_zone_parse((struct str){file.data, file.len}, &z, NULL), 0);
        setenv("TZ", rules[i], 1);
        tzset();
        for (int k = 0; k < 2000; k++) {
            time_t at = (time_t)(random64(&seed) % 6000000000);
            struct tm tm;
            localtime_r(&at, &tm);
            if (time_zone_offset(z, at) != tm.tm_gmtoff)
                fail_msg("%s at %lld: %d, not %ld", rules[i], (long long)at,
                         time_zone_offset(z, at), tm.tm_gmtoff);
        }
        time_zone_free(z);
    }
}

static void bad_names_and_files_are_refused(void **state)
{
    (void)state;
    static const char *const names[] = {"",
                                        "Mars/Olympus",
                                        "../../../etc/passwd",
                                        "/etc/localtime",
                                        "Europe//Berlin",
                                        "..",
                                        "Europe/",
                                        "a name",
                                        "Europe",
                                        "Europe/Berlin\n",
                                        "-x/y"};
    struct time_zone *z = NULL;
    struct error err = {0};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        mem_auto char *message = mem_printf("unknown time zone %s", names[i]);
        assert_int_equal(time_zone_load(str_of(names[i]), &z, &err), E_NOTFOUND);
        assert_string_equal(err.text, message);
    }
    assert_int_equal(time_zone_load(STR("UTC\0x"), &z, &err), E_NOTFOUND);
    assert_int_equal(time_zone_load(STR("zone.tab"), &z, &err), E_CORRUPT);
    struct buf buf_auto file = BUF_INIT;
    assert_int_equal(files_read_all("/usr/share/zoneinfo/Europe/Berlin", &file, NULL), 0);
    for (size_t n = 0; n < file.len; n++)
        assert_int_equal(time_zone_parse((struct str){file.data, n}, &z, NULL), E_CORRUPT);
}

/* In New York clocks show 02:30 never on 2012-03-11, and 01:30 twice on 2012-11-04. */
static void local_times_are_found_as_go_finds_them(void **state)
{
    (void)state;
    struct time_zone *z = load("America/New_York");
    assert_int_equal(time_zone_to_unix(z, 1331415000), 1331415000 + 5 * 3600); /* 21:30 before */
    assert_int_equal(time_zone_to_unix(z, 1331433000), 1331433000 + 4 * 3600); /* 02:30 */
    assert_int_equal(time_zone_to_unix(z, 1331436600), 1331436600 + 4 * 3600); /* 03:30 */
    assert_int_equal(time_zone_to_unix(z, 1351992600), 1351992600 + 4 * 3600); /* 01:30 */
    assert_int_equal(time_zone_to_unix(NULL, 1331433000), 1331433000);
    time_zone_free(z);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(offsets_are_those_of_the_c_library),
        cmocka_unit_test(rules_are_read_in_every_form),
        cmocka_unit_test(bad_names_and_files_are_refused),
        cmocka_unit_test(local_times_are_found_as_go_finds_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
