/* Which nodes `logship up` asks for while it waits. */
#include "setup/local/cluster_wait.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static void only_awaited_nodes_are_listed(void **state)
{
    (void)state;
    buf_auto struct buf few = BUF_INIT, many = BUF_INIT, more = BUF_INIT;
    awaited_nodes_put_path(&(struct cluster_settings){.nodes = 2, .sim_nodes = 100}, &few);
    assert_string_equal(few.data, "/api/v1/nodes");
    awaited_nodes_put_path(&(struct cluster_settings){.nodes = 2, .sim_nodes = 101}, &many);
    assert_non_null(strstr(many.data, "(sim-0,sim-1,"));
    assert_non_null(strstr(many.data, ",sim-99,n1,n2)"));
    awaited_nodes_put_path(&(struct cluster_settings){.nodes = 2, .sim_nodes = 100000}, &more);
    assert_string_equal(more.data, many.data);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(only_awaited_nodes_are_listed)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
