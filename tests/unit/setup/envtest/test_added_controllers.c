/* The list of controllers that tests add to the API server for envtest. */
#include "actors/admission/plugins/switches.h"
#include "actors/controllers/common/selection.h"
#include "base/mem.h"
#include "setup/envtest/added_controllers.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void a_list_adds_only_what_it_names(void **state)
{
    (void)state;
    enum { NS = ADMIT_ONLY_EMPTY_NAMESPACE, QUOTA = ADMIT_QUOTA_AT_ONCE, NODE = ADMIT_READY_NODE };
    static const char *const names[] = {"namespace", "garbagecollector", "pvc-protection",
                                        "replicaset", "scheduler"};
    static const struct {
        const char *text, *added; /* `added` has an x for each of `names` that runs. */
        unsigned nodes, disabled;
    } rows[] = {
        {"", "-----", 0, NS | QUOTA | NODE},
        {"garbage-collector-controller,", "-x---", 0, NS | QUOTA | NODE},
        {"cleanup", "xxx--", 0, QUOTA | NODE},
        {"cleanup,-namespace,resourcequota", "-xx--", 0, NS | NODE},
        {"*", "xxxxx", ENVTEST_NODES_DEFAULT, 0},
        {"-cleanup,*,-nodes", "---xx", 0, NS | NODE},
        {"nodes=1000,kube-scheduler", "----x", 1000, NS | QUOTA},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        buf_auto struct buf problem = BUF_INIT;
        struct envtest_controllers c;
        assert_true(envtest_controllers_parse(rows[i].text, false, &c, &problem));
        for (size_t k = 0; k < COUNT_OF(names); k++)
            if (selection_adds(c.selection, names[k]) != (rows[i].added[k] == 'x'))
                fail_msg("%s: %s", rows[i].text, names[k]);
        assert_int_equal(c.nodes, rows[i].nodes);
        assert_int_equal(c.disabled_rules, rows[i].disabled);
    }
}

static void a_mistake_is_named_with_its_fix(void **state)
{
    (void)state;
    static const char *const rows[][3] = {
        {"true", "no controller 'true'", "*, cleanup, nodes, nodes=N, nodelifecycle, scheduler"},
        {"cleanup, job", "no controller ' job'", "comma-separated"},
        {"*,-nodes=2", "no controller '-nodes=2'", "nodes=N"},
        {"-", "no controller '-'", "scheduler"},
        {"-*", "no controller '-*'", "scheduler"},
        {"nodes=0", "'0' is not a number", "-nodes"},
        {"nodes=1001", "'1001' is not a number", "1 to 1000"},
        {"nodes=", "'' is not a number", "1 to 1000"},
        {"csrsigning", "no CA key", "remove it"},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        buf_auto struct buf problem = BUF_INIT;
        struct envtest_controllers c;
        assert_false(envtest_controllers_parse(rows[i][0], false, &c, &problem));
        if (!strstr(problem.data, rows[i][1]) || !strstr(problem.data, rows[i][2]))
            fail_msg("%s: %s", rows[i][0], problem.data);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_list_adds_only_what_it_names),
        cmocka_unit_test(a_mistake_is_named_with_its_fix),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
