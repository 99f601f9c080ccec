/* The rules for the first frame of a connection, and for the name in a master's certificate. */
#include "raft/wire/frame_text.h"

#include "raft/transport/peers_internal.h"
#include "raft/transport/server_order.h"

static int read_hello(struct str frame, struct error *err)
{
    struct hello h;
    return hello_read(&h, frame.p, frame.n, err);
}

static void each_field_of_a_hello_is_validated(void **state)
{
    (void)state;
    static const struct frame_case cases[] = {
        {"['logship-master' 4 'c' 1 <z32> <z4039>]", NULL},
        {"['logship-master' 4 'c' 1 <z32> <z4040>]", "not a handshake"},
        {"['logship-master' 4 'c' 1 <z32> <>] 0", "not a handshake"},
        {"['logship-master' 4 'c' 1 <z32> <> 0]", "not a handshake"},
        {"['logship-node' 4 'c' 1 <z32> <>]", "not a handshake"},
        {"['logship-master' 4 <z63> 1 <z32> <>]", NULL},
        {"['logship-master' 4 <z64> 1 <z32> <>]", "invalid fields"},
        {"['logship-master' 4 'c' 0 <z32> <>]", "invalid fields"},
        {"['logship-master' 4 'c' 1 <z31> <>]", "invalid fields"},
        {"['logship-master' 4 'c' 1 <z32> '']", "invalid fields"}};
    struct error err;
    check_frames(read_hello, cases, COUNT_OF(cases));
    assert_error(read_hello(frame_of("['logship-master' 3 'c' 1 <z32> <>]"), &err), E_UNSUPPORTED,
                 "version 3, but this master uses 4");
}

static void lists_of_masters_are_compared_unless_one_comes_from_the_log(void **state)
{
    (void)state;
    for (uint64_t a = 0; a < 3; a++)
        for (uint64_t b = 0; b < 3; b++) {
            const struct hello own = {.configuration.lane = {a}},
                               theirs = {.id = 2, .configuration.lane = {b}};
            assert_int_equal(hello_check(&own, &theirs, 2, NULL), a + b == 3 ? E_CONFLICT : 0);
        }
}

static void only_the_name_of_a_master_certifies_an_id(void **state)
{
    (void)state;
    static const char *const names[] = {"logship-master-12", "logship-master_12",
                                        "logship-worker-12", "logship-master-12x",
                                        "logship-master"};
    for (size_t i = 0; i < COUNT_OF(names); i++) {
        struct tls_peer peer = {0};
        snprintf(peer.common_name, sizeof peer.common_name, "%s", names[i]);
        assert_int_equal(hello_certified_id(&peer), i ? 0 : 12);
    }
}

static void the_order_of_up_to_seven_masters_is_explained(void **state)
{
    (void)state;
    const struct quorum_server own[] = {{1, "a"}, {2, "b"}, {3, "c"}, {4, "d"},
                                        {5, "e"}, {6, "f"}, {7, "g"}, {8, "h"}};
    struct quorum_server theirs[8];
    struct error err;
    memcpy(theirs, own, sizeof own);
    theirs[5].address = "g";
    theirs[6].address = "f";
    for (unsigned n = 7; n <= 8; n++) {
        const struct digest digest = hello_configuration(theirs, n);
        assert_error(server_order_explain(own, n, &digest, &err), E_DENIED,
                     n == 7 ? "number 6 is g, here it is f" : "different master addresses");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_field_of_a_hello_is_validated),
        cmocka_unit_test(lists_of_masters_are_compared_unless_one_comes_from_the_log),
        cmocka_unit_test(only_the_name_of_a_master_certifies_an_id),
        cmocka_unit_test(the_order_of_up_to_seven_masters_is_explained),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
