/* What a DRA driver reports about the health of its devices. */
#include "dra.pb-c.h"
#include "node/cri/grpc_message.h"
#include "node/dra/health_table.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { HEALTHY = 1, UNHEALTHY = 2 };

/* Returns whether the report is a change. */
static bool report(struct health_table *t, const char *device, int health, const char *message,
                   int64_t timeout_s, uint64_t now_ms)
{
    Dra__DeviceName name = DRA__DEVICE_NAME__INIT;
    Dra__DeviceHealth one = DRA__DEVICE_HEALTH__INIT, *all = &one;
    Dra__HealthResponse response = DRA__HEALTH_RESPONSE__INIT;
    buf_auto struct buf packed = BUF_INIT;
    bool changed = false;
    name.pool = (char *)"p", name.name = (char *)device;
    one.device = &name, one.health = health, one.timeout_s = timeout_s;
    one.message = (ProtobufCBinaryData){strlen(message), (uint8_t *)message};
    response.devices = &all, response.n_devices = 1;
    grpc_message_pack(&response, &packed);
    assert_true(health_table_update(t, buf_str(&packed), now_ms, &changed));
    return changed;
}

static void a_report_is_valid_until_its_timeout(void **state)
{
    (void)state;
    struct health_table t = {0};
    struct device_health found;
    assert_true(report(&t, "a", HEALTHY, "", 0, 0));
    assert_true(report(&t, "b", UNHEALTHY, "hot", INT64_MAX, 0));
    assert_false(report(&t, "a", HEALTHY, "", -1, 10000));
    assert_false(health_table_expire(&t, 39999));
    assert_true(health_table_find(&t, "p", "a", &found));
    assert_string_equal(found.health, "Healthy");
    assert_true(health_table_expire(&t, 40000));
    assert_false(health_table_find(&t, "p", "a", &found));
    assert_true(health_table_find(&t, "p", "b", &found));
    assert_string_equal(found.health, "Unhealthy");
    assert_true(report(&t, "b", UNHEALTHY, "hotter", 1, 40000));
    assert_true(health_table_expire(&t, UINT64_MAX));
}

static void odd_reports_yield_a_valid_status(void **state)
{
    (void)state;
    struct health_table t = {0};
    struct device_health found;
    buf_auto struct buf text = BUF_INIT;
    for (int i = 0; i < HEALTH_MESSAGE_MAX; i++) buf_puts(&text, "°");
    assert_true(report(&t, "a", 7, text.data, 0, 0));
    assert_true(health_table_find(&t, "p", "a", &found));
    assert_string_equal(found.health, "Unknown");
    assert_true(str_is_utf8(str_of(found.message)) && str_ends(str_of(found.message), "°..."));
    assert_true(report(&t, "a", HEALTHY, "\xff", 0, 0));
    assert_true(health_table_find(&t, "p", "a", &found));
    assert_true(str_is_utf8(str_of(found.message)));
    assert_false(health_table_update(&t, STR("\x0a\x7f"), 0, &(bool){false}));
    assert_true(health_table_expire(&t, UINT64_MAX));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_report_is_valid_until_its_timeout),
        cmocka_unit_test(odd_reports_yield_a_valid_status),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
