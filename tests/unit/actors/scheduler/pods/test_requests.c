/* What a pod requests in all, by Kubernetes' definition. */
#include "actors/scheduler_fixture.h"

#define REQUEST(cpu) "'resources':{'requests':{'cpu':'" cpu "'}}"
#define SIDECAR(cpu) "{'restartPolicy':'Always'," REQUEST(cpu) "}"
#define ONE(cpu)     "'containers':[{" REQUEST(cpu) "}]"

static void containers_and_their_forerunners_are_added_up(void **state)
{
    (void)state;
    static const struct {
        const char *spec;
        int64_t milli;
    } pods[] = {
        {ONE("1"), 1000},
        {"'containers':[{" REQUEST("1") "},{" REQUEST("500m") "},{}]", 1500},
        /* an init container counts where it needs more than the containers together */
        {ONE("1") ",'initContainers':[{" REQUEST("3") "},{" REQUEST("2") "}]", 3000},
        {ONE("4") ",'initContainers':[{" REQUEST("3") "},{" REQUEST("2") "}]", 4000},
        /* sidecars run beside the containers, and beside the init containers after them */
        {ONE("1") ",'initContainers':[" SIDECAR("2") "]", 3000},
        {ONE("1") ",'initContainers':[" SIDECAR("2") ",{" REQUEST("3") "}]", 5000},
        {ONE("1") ",'initContainers':[{" REQUEST("3") "}," SIDECAR("1") "]", 3000},
        {ONE("1") ",'initContainers':[" SIDECAR("1") ",{" REQUEST("2") "}," SIDECAR("2") "]", 4000},
        /* the request of the pod as a whole counts instead */
        {ONE("1") ",'resources':{'requests':{'cpu':'2'}}", 2000},
        {ONE("3") ",'resources':{'requests':{'cpu':'2'}}", 2000},
        {ONE("3") ",'resources':{'requests':{'memory':'2'}}", 3000},
        {ONE("1") ",'resources':{'requests':{'cpu':'2'}},'overhead':{'cpu':'250m'}", 2250},
        {ONE("1") ",'initContainers':[{" REQUEST("3") "}],'overhead':{'cpu':'250m'}", 3250},
    };
    for (unsigned i = 0; i < sizeof pods / sizeof pods[0]; i++) {
        mem_auto char *text = mem_printf("{%s}", pods[i].spec);
        struct doc *spec = fixture_doc(text);
        struct resource_row row = resource_row_of_pod(doc_root(spec), NULL);
        if (row.amount[RESOURCE_CPU] != pods[i].milli)
            fail_msg("%s: %lld", pods[i].spec, (long long)row.amount[RESOURCE_CPU]);
        doc_unref(spec);
    }
}

static void only_cpu_memory_and_huge_pages_are_requested_for_a_whole_pod(void **state)
{
    (void)state;
    struct doc *spec = fixture_doc(
        "{'containers':[{'resources':{'requests':{'hugepages-2Mi':'4Mi','example.com/gpu':'1'}}}],"
        "'resources':{'requests':{'hugepages-2Mi':'8Mi','example.com/gpu':'5'}}}");
    struct extended extended;
    resource_row_of_pod(doc_root(spec), &extended);
    assert_int_equal(extended.count, 2);
    assert_int_equal(extended_get(&extended, extended_id(STR("hugepages-2Mi"))), 8 << 20);
    assert_int_equal(extended_get(&extended, extended_id(STR("example.com/gpu"))), 1);
    extended_free(&extended);
    doc_unref(spec);
}

static void host_ports_of_sidecars_are_counted(void **state)
{
    (void)state;
    struct doc *spec = fixture_doc("{'containers':[{'ports':[{'hostPort':80}]}],'initContainers':["
                                   "{'ports':[{'hostPort':81}]},"
                                   "{'restartPolicy':'Always','ports':[{'hostPort':82}]}]}");
    struct host_ports ports = {0};
    host_ports_of_pod(doc_root(spec), &ports);
    assert_int_equal(ports.count, 2);
    assert_int_equal(ports.at[0].port + ports.at[1].port, 80 + 82);
    host_ports_free(&ports);
    doc_unref(spec);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(containers_and_their_forerunners_are_added_up),
        cmocka_unit_test(only_cpu_memory_and_huge_pages_are_requested_for_a_whole_pod),
        cmocka_unit_test(host_ports_of_sidecars_are_counted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
