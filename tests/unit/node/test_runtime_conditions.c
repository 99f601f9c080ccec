/* Which conditions of a container runtime keep a node from running pods. */
#include "node/runtime/runtime_internal.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

struct condition {
    const char *type;
    bool holds;
    const char *reason, *message;
};

static void check(const struct condition *list, size_t count, bool holds, const char *why,
                  const char *advice)
{
    struct buf buf_auto said = BUF_INIT, advised = BUF_INIT;
    Cri__Condition items[4], *pointers[4];
    Cri__Conditions status = CRI__CONDITIONS__INIT;
    for (size_t i = 0; i < count; i++) {
        cri__condition__init(&items[i]);
        items[i].type = (char *)list[i].type;
        items[i].status = list[i].holds;
        items[i].reason = (char *)list[i].reason;
        items[i].message = (char *)list[i].message;
        pointers[i] = &items[i];
    }
    status.conditions = pointers;
    status.n_conditions = count;
    assert_int_equal(runtime_conditions_hold(&status, &said, &advised), holds);
    assert_string_equal(said.len ? said.data : "", why);
    assert_string_equal(advised.len ? advised.data : "", advice);
}

static void warnings_of_the_runtime_do_not_stop_pods(void **state)
{
    (void)state;
    const struct condition list[] = {
        {"RuntimeReady", true, "", ""},
        {"NetworkReady", true, "", ""},
        {"ContainerdHasNoDeprecationWarnings", false, "ContainerdHasDeprecationWarnings",
         "{\"io.containerd.deprecation/cri-registry-mirrors\":\"use config_path\"}"},
        {"Future", false, "", "a word"},
    };
    check(list, 2, true, "", "");
    check(list, 4, true, "",
          "ContainerdHasDeprecationWarnings: "
          "{\"io.containerd.deprecation/cri-registry-mirrors\":\"use config_path\"}; "
          "Future: a word");
}

static void runtime_and_network_must_be_ready(void **state)
{
    (void)state;
    const struct condition list[] = {
        {"ContainerdHasNoDeprecationWarnings", false, "R", "old"},
        {"RuntimeReady", false, "Starting", "wait"},
        {"NetworkReady", false, "NetworkPluginNotReady", "no CNI configuration"},
    };
    check(list, 2, false, "container runtime not ready: Starting: wait", "R: old");
    check(list, 3, false,
          "container runtime not ready: Starting: wait; "
          "container runtime network not ready: NetworkPluginNotReady: no CNI configuration",
          "R: old");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(warnings_of_the_runtime_do_not_stop_pods),
        cmocka_unit_test(runtime_and_network_must_be_ready),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
