/* The kernel answers for announced addresses. */
#include "node/network/namespaces.h"

#include "node/network/announce/neighbours.h"

static bool lists(const char *const *command, const char *text)
{
    struct buf buf_auto out = BUF_INIT;
    struct error err = {0};
    if (exec_run(command, NULL, &out, &err)) fail_msg("%s", err.text);
    return out.len && strstr(out.data, text);
}

static void neighbours_learn_who_has_an_announced_address(void **state)
{
    (void)state;
    static const struct {
        struct ip ip;
        const char *text, *family;
    } cases[] = {{{4, {192, 0, 2, 77}}, "192.0.2.77", "-4"},
                 {{16, {0x20, 0x01, 0x0d, 0xb8, [15] = 0x77}}, "2001:db8::77", "-6"}};
    struct machine m = {0};
    struct error err = {0};
    if (!machine_open(&m)) skip();
    for (unsigned i = 0; i < 2; i++) {
        const char *text = cases[i].text, *family = cases[i].family;
        if (neighbours_answer(cases[i].ip, "eth0", "services", &err)) fail_msg("%s", err.text);
        if (neighbours_answer(cases[i].ip, "eth0", "services", &err)) fail_msg("%s", err.text);
        int fd = client_open(&m, OUTSIDER, SOCK_DGRAM, text, 9);
        place_enter(&m, OUTSIDER);
        bool known = false;
        for (unsigned tries = 0; !known && tries < 300; tries++) {
            (void)send(fd, "x", 1, 0);
            poll(NULL, 0, 10);
            known = lists(EXEC("ip", family, "neigh", "show", text), "lladdr");
        }
        place_enter(&m, NODE);
        close(fd);
        assert_true(known);
        neighbours_stop(cases[i].ip, "eth0", "services");
        assert_false(lists(EXEC("ip", family, "neigh", "show", "proxy"), text));
        assert_false(lists(EXEC("ip", family, "route", "show", "proto", "77"), text));
    }
    assert_int_equal(neighbours_answer(cases[0].ip, "eth0", "services", &err), 0);
    neighbours_stop_all("services");
    assert_false(lists(EXEC("ip", "route", "show", "proto", "77"), "192.0.2.77"));
    machine_close(&m);
}

/* The routes of cluster IPs have the same device and protocol as those of announced addresses. */
static void stopping_all_announcements_keeps_the_routes_of_cluster_ips(void **state)
{
    (void)state;
    static const char *const cases[][3] = {{"-4", "192.0.2.77", "10.96.0.1"},
                                           {"-6", "2001:db8::77", "fd96::1"}};
    static const struct ip announced[] = {{4, {192, 0, 2, 77}},
                                          {16, {0x20, 0x01, 0x0d, 0xb8, [15] = 0x77}}};
    struct machine m = {0};
    if (!machine_open(&m)) skip();
    for (unsigned i = 0; i < 2; i++) {
        const char *const *add = EXEC("ip", "route", "add", cases[i][2], "dev", "services", "proto",
                                      "77", "metric", "183763200");
        const char *const *show = EXEC("ip", cases[i][0], "route", "show", "proto", "77");
        assert_int_equal(exec_run(add, NULL, NULL, NULL), 0);
        assert_int_equal(neighbours_answer(announced[i], "eth0", "services", NULL), 0);
        neighbours_stop_all("services");
        assert_false(lists(show, cases[i][1]));
        assert_true(lists(show, cases[i][2]));
    }
    machine_close(&m);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(neighbours_learn_who_has_an_announced_address),
        cmocka_unit_test(stopping_all_announcements_keeps_the_routes_of_cluster_ips),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
