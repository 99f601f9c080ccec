/* What a master says about another one that has its masters in another order. */
#include "base/error.h"
#include "raft/transport/peers_internal.h"
#include "raft/transport/server_order.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

static const char *const addresses[] = {"a:1", "b:1", "c:1", "d:1", "e:1", "f:1", "g:1", "h:1"};

static void list_fill(struct quorum_server *list, unsigned count)
{
    for (unsigned i = 0; i < count; i++) list[i] = (struct quorum_server){i + 1, addresses[i]};
}

static void the_first_difference_is_named(void **state)
{
    (void)state;
    struct quorum_server own[3], theirs[3];
    struct error err = {0};
    list_fill(own, 3);
    list_fill(theirs, 3);
    theirs[1].address = "c:1";
    theirs[2].address = "b:1";
    struct digest d = hello_configuration(theirs, 3);
    assert_int_equal(server_order_explain(own, 3, &d, &err), E_DENIED);
    assert_non_null(strstr(err.text, "--peer number 2 is c:1, here it is b:1"));
    theirs[0].address = "z:1";
    d = hello_configuration(theirs, 3);
    assert_int_equal(server_order_explain(own, 3, &d, &err), E_DENIED);
    assert_non_null(strstr(err.text, "different master addresses"));
}

/* Any order of up to seven masters is found; more are not searched. */
static void every_order_is_found(void **state)
{
    (void)state;
    srand(12);
    for (unsigned round = 0; round < 60; round++) {
        struct quorum_server own[8], theirs[8];
        unsigned count = 2 + (unsigned)rand() % 7, first = 0;
        list_fill(own, count);
        list_fill(theirs, count);
        for (unsigned i = count - 1; i > 0; i--) {
            unsigned other = (unsigned)rand() % (i + 1);
            const char *kept = theirs[i].address;
            theirs[i].address = theirs[other].address;
            theirs[other].address = kept;
        }
        while (first < count && own[first].address == theirs[first].address) first++;
        if (first == count) continue;
        struct error err = {0};
        struct digest d = hello_configuration(theirs, count);
        server_order_explain(own, count, &d, &err);
        char wanted[64];
        snprintf(wanted, sizeof wanted, "number %u is %s, here it is %s", first + 1,
                 theirs[first].address, own[first].address);
        assert_non_null(strstr(err.text, count > 7 ? "different master addresses" : wanted));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_first_difference_is_named),
        cmocka_unit_test(every_order_is_found),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
