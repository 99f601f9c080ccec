/* Which cgroup driver a node takes, by what its runtime answers and what --cgroup-driver says. */
#include "node/runtime/cgroup_driver.h"

#include "node/grpc_server.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define CONFIG(options)                                                                            \
    "{\"containerd\":{\"defaultRuntimeName\":\"a\",\"runtimes\":{\"a\":{\"options\":" options "}," \
    "\"b\":{\"options\":{\"SystemdCgroup\":true}}}}}"

static const struct driver_case {
    const char *answer; /* to RuntimeConfig, as on the wire; NULL: it is not implemented */
    size_t length;
    const char *config, *option;
    const char *result; /* a driver, or a part of the error */
} driver_cases[] = {
    {"\x0a\x00", 2, NULL, NULL, "systemd"}, /* the number of systemd is 0, which is not sent */
    {"\x0a\x02\x08\x01", 4, NULL, NULL, "cgroupfs"},
    {"\x0a\x00", 2, NULL, "systemd", "systemd"},
    {"\x0a\x02\x08\x01", 4, NULL, "systemd", "but --cgroup-driver says systemd"},
    {"", 0, NULL, NULL, "cgroupfs"},
    {"", 0, NULL, "systemd", "systemd"},
    {"\x0a", 1, NULL, NULL, "cannot determine its cgroup driver"},
    {NULL, 0, CONFIG("{\"SystemdCgroup\":true}"), NULL, "systemd"},
    {NULL, 0, CONFIG("{\"SystemdCgroup\":false}"), "systemd", "but --cgroup-driver says systemd"},
    {NULL, 0, CONFIG("null"), NULL, "cgroupfs"},
    {NULL, 0, CONFIG("null"), "systemd", "systemd"},
    {NULL, 0, "[1]", NULL, "cgroupfs"},
    {NULL, 0, "{", NULL, "cgroupfs"},
};
static const struct driver_case *_Atomic driver_case;

static void runtime_answers(struct grpc_server *s)
{
    const struct driver_case *c = driver_case;
    bool asks_config = strstr(s->headers, "/runtime.v1.RuntimeService/RuntimeConfig\n");
    s->headers_only = asks_config && !c->answer;
    s->status = s->headers_only ? "12" : "0";
    if (asks_config) {
        grpc_server_answer(s, c->answer ? c->answer : "", c->length);
        return;
    }
    Cri__Entry entry = CRI__ENTRY__INIT, *info[] = {&entry};
    Cri__StatusResponse status = CRI__STATUS_RESPONSE__INIT;
    uint8_t bytes[512];
    entry.key = "config", entry.value = (char *)c->config;
    status.info = info, status.n_info = 1;
    grpc_server_answer(s, bytes, protobuf_c_message_pack(&status.base, bytes));
}

static void the_runtime_decides_and_the_option_fills_in(void **state)
{
    (void)state;
    struct grpc_server server = {.choose = runtime_answers};
    grpc_server_start(&server, false);
    struct cri *cri = cri_new(server.address);
    for (size_t i = 0; i < COUNT_OF(driver_cases); i++) {
        struct error err = {0};
        bool systemd = false;
        driver_case = &driver_cases[i];
        int rc = cgroup_driver_find(cri, driver_cases[i].option, &systemd, &err);
        const char *got = rc < 0 ? err.text : systemd ? "systemd" : "cgroupfs";
        bool refusal = strchr(driver_cases[i].result, ' ');
        if (refusal != (rc < 0) || !strstr(got, driver_cases[i].result))
            fail_msg("case %zu: %s", i, got);
    }
    cri_free(cri);
    grpc_server_end(&server);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_runtime_decides_and_the_option_fills_in),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
