/* The routes by which a node tries to reach a master, and the file in which it keeps their addresses. */
#include "node/link/master_routes.h"

#include "base/files.h"
#include "base/mem.h"
#include "proto/codec/json.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

static const struct known_masters known = {.count = 3,
                                           .api = {"a:6443", "b:6443", "c:6443"},
                                           .node = {"a:7100", "b:7100", "c:7100"},
                                           .shared_count = 1,
                                           .shared = {"lb:443"}};

static void assert_routes(const struct known_masters *masters, struct route_history history,
                          const char *address, const char *expected)
{
    struct master_routes routes;
    buf_auto struct buf text = BUF_INIT;
    master_routes_plan(masters, &history, address, &routes);
    for (unsigned i = 0; i < routes.count; i++)
        buf_printf(&text, "%s%s", i ? " " : "",
                   routes.at[i].relay[0] ? routes.at[i].relay : "direct");
    assert_string_equal(text.data, expected);
}

static void relays_are_tried_until_the_direct_route_has_worked(void **state)
{
    (void)state;
    assert_routes(&known, (struct route_history){0}, "b:7100", "direct");
    assert_routes(&known, (struct route_history){.failures = 1}, "b:7100", "direct lb:443 b:6443");
    assert_routes(&known, (struct route_history){.relay = "c:6443"}, "b:7100",
                  "direct c:6443 lb:443 b:6443");
    assert_routes(&known, (struct route_history){.direct_works = true, .failures = 2}, "b:7100",
                  "direct");
    assert_routes(&known, (struct route_history){.direct_works = true, .failures = 3}, "b:7100",
                  "direct lb:443 b:6443");
    assert_routes(&known, (struct route_history){.failures = 2}, "new:7100",
                  "direct lb:443 c:6443");
    assert_routes(NULL, (struct route_history){.failures = 9}, "b:7100", "direct");
}

static void every_plan_starts_directly_and_repeats_no_route(void **state)
{
    (void)state;
    const char *given = getenv("SEED");
    unsigned seed = given ? (unsigned)strtoul(given, NULL, 10) : 1;
    for (int round = 0; round < 1000; round++) {
        struct known_masters masters = known;
        struct route_history history = {.failures = (unsigned)rand_r(&seed) % 7};
        struct master_routes routes;
        masters.shared_count = (unsigned)rand_r(&seed) % (KNOWN_SHARED_MAX + 1);
        for (unsigned i = 0; i < masters.shared_count; i++)
            snprintf(masters.shared[i], sizeof *masters.shared, "%c:6443", 'a' + rand_r(&seed) % 8);
        if (rand_r(&seed) % 2)
            snprintf(history.relay, sizeof history.relay, "%c:6443", 'a' + rand_r(&seed) % 8);
        master_routes_plan(&masters, &history, known.node[round % 3], &routes);
        assert_in_range(routes.count, history.failures || history.relay[0] ? 2 : 1, ROUTES_MAX);
        assert_string_equal(routes.at[0].relay, "");
        if (history.relay[0]) assert_string_equal(routes.at[1].relay, history.relay);
        for (unsigned i = 0; i < routes.count; i++)
            for (unsigned k = 0; k < i; k++)
                assert_string_not_equal(routes.at[i].relay, routes.at[k].relay);
    }
}

static void assert_saved(const char *file, const char *cluster, const char *joined_at,
                         const char *expected)
{
    buf_auto struct buf answer = BUF_INIT, text = BUF_INIT;
    mem_auto char *json = mem_printf(
        "{\"masters\":[{\"api\":\"a:6443\",\"node\":\"a:7100\"}],\"address\":\"%s\"}", cluster);
    assert_int_equal(json_parse(json, strlen(json), &answer, NULL), 0);
    assert_int_equal(join_save_masters(mp_read_buf(&answer), joined_at, file, NULL), 0);
    assert_int_equal(files_read_all(file, &text, NULL), 0);
    assert_true(str_is(buf_str(&text), expected));
}

static void the_address_of_the_join_outlives_updates_from_the_masters(void **state)
{
    (void)state;
    char file[] = "/tmp/logship-masters-XXXXXX";
    struct known_masters loaded;
    struct error err = {0};
    close(mkstemp(file));
    assert_saved(file, "", "lb:443", "a:6443 a:7100\nlb:443 joined\n");
    assert_saved(file, "old:6443", NULL, "a:6443 a:7100\nold:6443 cluster\nlb:443 joined\n");
    assert_saved(file, "new:6443", NULL, "a:6443 a:7100\nnew:6443 cluster\nlb:443 joined\n");
    assert_int_equal(known_masters_load(&loaded, file, NULL), 0);
    assert_int_equal(loaded.count, 1);
    assert_int_equal(loaded.shared_count, 2);
    assert_string_equal(loaded.shared[1], "lb:443");
    assert_saved(file, "", "a:6443", "a:6443 a:7100\n");
    struct str many = STR("a:1 a:2\r\nb:1 joined\r\nc:1 joined\r\nd:1 joined\r\ne:1 joined\r\n");
    assert_int_equal(files_update(file, many, 0644, NULL), 0);
    assert_int_equal(known_masters_load(&loaded, file, &err), E_INVALID);
    assert_non_null(strstr(err.text, "at most 3 lines"));
    unlink(file);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(relays_are_tried_until_the_direct_route_has_worked),
        cmocka_unit_test(every_plan_starts_directly_and_repeats_no_route),
        cmocka_unit_test(the_address_of_the_join_outlives_updates_from_the_masters),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
