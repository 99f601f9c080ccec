/* A write that waits for a busy object gives up its flow control seat, unless it holds much memory. */
#include "api/auth/held_request.h"
#include "api/write/contention.h"

static bool keeps_seat(const struct object *base, int body_size)
{
    mem_auto char *body = mem_printf("%0*d", body_size, 0);
    struct request *r = hold_with("PUT", CONFIGMAPS "/busy", AS_ANN, body);
    struct flow_client client = flow_client_of(STR("ann"), false);
    struct contender c = {0};
    assert_int_equal(flow_enter(api->flows, &client, FLOW_WRITE, &r->seat, 0), FLOW_SEATED);
    assert_true(contender_retry(&c, r, base, &(struct result){.http = 409}, proceed));
    bool is_seated = r->seat.flow != NULL;
    contender_leave(&c);
    return is_seated;
}

static void only_a_large_write_keeps_its_seat(void **state)
{
    (void)state;
    const struct object *base = create(kind_configmap, "default", "busy", "{}");
    assert_false(keeps_seat(base, 16 * 1024));
    assert_true(keeps_seat(base, 16 * 1024 + 1));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(only_a_large_write_keeps_its_seat, held_setup,
                                        held_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
