/* With default options, placements keep accelerators usable. */
#include "actors/scheduler_fixture.h"

#include "proto/object/accelerator.h"

#define PLAIN_NODE "'cpu':'64','memory':'256Gi','pods':'110'"
#define GPU_NODE   PLAIN_NODE ",'nvidia.com/gpu':'8'"

/* Returns the node of a new pod. All pods have the same owner, so they would be spread if there were no GPUs. */
static const char *place(struct sched_fixture *p, unsigned cpus, unsigned gib, unsigned gpus)
{
    static unsigned serial;
    mem_auto char *name = mem_printf("p%u", serial++);
    mem_auto char *text = mem_printf(
        "{'metadata':{'name':'%s','ownerReferences':[{'apiVersion':'a.io/v1','kind':'A','name':'a',"
        "'uid':'u','controller':true}]},'spec':{'containers':[{'name':'c','image':'i','resources':{"
        "'requests':{'cpu':'%u','memory':'%uGi','nvidia.com/gpu':'%u'}}}]}}",
        name, cpus, gib, gpus);
    fixture_create(p->fixture, kind_pod, text);
    sched_advance(p, 30);
    return sched_node_of(p, name);
}

static struct sched_fixture two_nodes(const char *a, const char *b)
{
    struct sched_fixture p = sched_open();
    sched_create_node(&p, "a", a, NULL, NULL);
    sched_create_node(&p, "b", b, NULL, NULL);
    return p;
}

static void accelerators_are_known_by_their_names(void **state)
{
    (void)state;
    static const char *const yes[] = {
        "nvidia.com/gpu", "nvidia.com/gpu.shared", "nvidia.com/mig-1g.5gb", "gpu.intel.com/i915",
        "google.com/tpu", "huawei.com/Ascend910",  "gpu.nvidia.com",        "core.example/gpus"};
    static const char *const no[] = {"",
                                     "s",
                                     "hugepages-2Mi",
                                     "squat.ai/fuse",
                                     "squat.ai/input",
                                     "a.io/migration",
                                     "dra.net",
                                     "compute-domain.nvidia.com",
                                     "volcano.sh/vgpu-memory",
                                     "gpu.intel.com/millicores"};
    for (size_t i = 0; i < COUNT_OF(yes); i++) assert_true(accelerator_is_named(str_of(yes[i])));
    for (size_t i = 0; i < COUNT_OF(no); i++) assert_false(accelerator_is_named(str_of(no[i])));
}

static void other_pods_use_a_gpu_node_only_when_the_rest_is_full(void **state)
{
    (void)state;
    struct sched_fixture p = two_nodes(GPU_NODE, PLAIN_NODE);
    for (unsigned i = 0; i < 4; i++) assert_string_equal(place(&p, 16, 1, 0), "b");
    assert_string_equal(place(&p, 16, 1, 0), "a");
    sched_close(&p);
}

static void other_resources_do_not_repel_pods(void **state)
{
    (void)state;
    struct sched_fixture p = two_nodes(
        PLAIN_NODE ",'squat.ai/fuse':'9','hugepages-2Mi':'1Gi','nvidia.com/gpu':'0'", PLAIN_NODE);
    const char *first = place(&p, 1, 1, 0);
    assert_string_not_equal(place(&p, 1, 1, 0), first);
    sched_close(&p);
}

static void replicas_without_gpus_are_spread_if_all_nodes_have_some(void **state)
{
    (void)state;
    struct sched_fixture p = two_nodes(GPU_NODE, GPU_NODE);
    const char *first = place(&p, 1, 1, 8);
    assert_string_not_equal(place(&p, 1, 1, 0), first);
    sched_close(&p);
}

static void other_pods_first_use_what_the_gpus_cannot(void **state)
{
    (void)state;
    struct sched_fixture p = two_nodes(GPU_NODE, GPU_NODE);
    const char *busy = place(&p, 8, 8, 6);
    sched_create_cpu_pod(&p, "plain", "4", NULL);
    sched_advance(&p, 30);
    assert_string_equal(sched_node_of(&p, "plain"), busy);
    sched_close(&p);
}

static void the_smallest_idle_node_is_used_and_then_filled(void **state)
{
    (void)state;
    struct sched_fixture p = two_nodes(GPU_NODE, PLAIN_NODE ",'nvidia.com/gpu':'4'");
    sched_create_node(&p, "c", PLAIN_NODE ",'nvidia.com/gpu':'1'", NULL, NULL);
    assert_string_equal(place(&p, 1, 1, 2), "b");
    assert_string_equal(place(&p, 1, 1, 1), "b");
    sched_close(&p);
}

static void small_requests_leave_a_whole_machine(void **state)
{
    (void)state;
    for (unsigned cpus = 0; cpus <= 8; cpus += 4) {
        struct sched_fixture p = two_nodes(GPU_NODE, GPU_NODE);
        const char *first = place(&p, cpus, 32, 1);
        for (unsigned i = 1; i < 8; i++) assert_string_equal(place(&p, cpus, 32, 1), first);
        assert_string_not_equal(place(&p, 64, 256, 8), "");
        sched_close(&p);
    }
}

static void pods_with_much_cpu_or_memory_strand_no_gpus(void **state)
{
    (void)state;
    for (unsigned memory = 0; memory < 2; memory++) {
        struct sched_fixture p = two_nodes(GPU_NODE, GPU_NODE);
        for (unsigned i = 0; i < 2; i++) place(&p, memory ? 4 : 32, memory ? 128 : 16, 1);
        for (unsigned i = 2; i < 16; i++) assert_string_not_equal(place(&p, 4, 16, 1), "");
        sched_close(&p);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(accelerators_are_known_by_their_names),
        cmocka_unit_test(other_pods_use_a_gpu_node_only_when_the_rest_is_full),
        cmocka_unit_test(other_resources_do_not_repel_pods),
        cmocka_unit_test(replicas_without_gpus_are_spread_if_all_nodes_have_some),
        cmocka_unit_test(other_pods_first_use_what_the_gpus_cannot),
        cmocka_unit_test(the_smallest_idle_node_is_used_and_then_filled),
        cmocka_unit_test(small_requests_leave_a_whole_machine),
        cmocka_unit_test(pods_with_much_cpu_or_memory_strand_no_gpus),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
