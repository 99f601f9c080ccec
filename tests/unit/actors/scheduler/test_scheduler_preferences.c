/* The preferences that apply only without legacy behavior: images, and spreading by Service. */
#include "actors/scheduler_fixture.h"

#define ROOM "'cpu':'4','memory':'8Gi','pods':'110'"

static void set_legacy(struct sched_fixture *p, const char *value)
{
    mem_auto char *labels = mem_printf("{'logship.io/legacy-behavior':'%s'}", value);
    fixture_edit(p->fixture, kind_namespace, "kube-system", "metadata.labels", labels);
}

static void set_images(struct sched_fixture *p, const char *node, const char *images)
{
    mem_auto char *status = mem_printf(
        "{'conditions':[{'type':'Ready','status':'True'}],'allocatable':{" ROOM "},'images':[%s]}",
        images);
    fixture_set_status(p->fixture, kind_node, node, status);
}

static const char *place(struct sched_fixture *p, const char *metadata, const char *image)
{
    static unsigned count;
    mem_auto char *name = mem_printf("p%u", count++);
    mem_auto char *text =
        mem_printf("{'metadata':{'name':'%s'%s},'spec':{'containers':[{'name':'c','image':'%s'}]}}",
                   name, metadata, image);
    fixture_create(p->fixture, kind_pod, text);
    sched_advance(p, 20);
    return sched_node_of(p, name);
}

/* Opens a cluster in which load alone would send every pod to `idle`. */
static struct sched_fixture open_idle_and_busy(const char *cpu)
{
    struct sched_fixture p = sched_open();
    sched_create_node(&p, "idle", ROOM, NULL, NULL);
    sched_create_node(&p, "busy", ROOM, NULL, NULL);
    sched_create_cpu_pod(&p, "load", cpu, "'nodeName':'busy'");
    return p;
}

static void a_large_image_outweighs_some_load(void **state)
{
    (void)state;
    static const char images[] =
        "{'names':['r:5/big:latest','big@sha256:1','big@sha256:1'],"
        "'sizeBytes':1000000000},{'names':['mid:1'],'sizeBytes':200000000}";
    struct sched_fixture p = open_idle_and_busy("2");
    set_images(&p, "busy", images);
    assert_string_equal(place(&p, "", "r:5/big"), "idle");
    set_legacy(&p, "disabled");
    assert_string_equal(place(&p, "", "r:5/big"), "busy");
    assert_string_equal(place(&p, "", "r:5/big:2"), "idle");
    assert_string_equal(place(&p, "", "mid:1"), "idle");
    sched_fail_over(&p);
    assert_string_equal(place(&p, "", "big@sha256:1"), "busy");
    set_images(&p, "idle", images);
    assert_string_equal(place(&p, "", "r:5/big"), "idle");
    set_images(&p, "idle", "");
    assert_string_equal(place(&p, "", "r:5/big"), "busy");
    fixture_edit(p.fixture, kind_node, "busy", "spec.unschedulable", "true");
    assert_string_equal(place(&p, "", "r:5/big"), "idle");
    fixture_delete(p.fixture, kind_node, "busy");
    assert_int_equal(p.scheduler->placer.images.images.count, 0);
    sched_close(&p);
}

static void ownerless_pods_of_a_service_are_spread(void **state)
{
    (void)state;
    static const char web[] = ",'labels':{'app':'web'}",
                      other[] = ",'labels':{'app':'web','a':'b'}";
    struct sched_fixture p = open_idle_and_busy("3");
    fixture_create(
        p.fixture, kind_service,
        "{'metadata':{'name':'web'},'spec':{'selector':{'app':'web'},'clusterIP':'None'}}");
    for (int i = 0; i < 2; i++) assert_string_equal(place(&p, web, "i"), "idle");
    set_legacy(&p, "disabled");
    assert_string_equal(place(&p, ",'labels':{'app':'db'}", "i"), "idle");
    assert_string_equal(place(&p, other, "i"), "busy");
    fixture_edit(p.fixture, kind_node, "busy", "metadata.labels",
                 "{'topology.kubernetes.io/zone':'b'}");
    assert_string_equal(place(&p, web, "i"), "busy");
    assert_string_equal(place(&p, web, "i"), "idle");
    sched_fail_over(&p);
    assert_string_equal(place(&p, web, "i"), "busy");
    assert_string_equal(place(&p, web, "i"), "idle");
    fixture_edit(p.fixture, kind_service, "web", "spec.selector", "{'a':'b'}");
    assert_string_equal(place(&p, web, "i"), "idle");
    fixture_delete(p.fixture, kind_service, "web");
    assert_int_equal(p.scheduler->placer.services.by_uid.count, 0);
    sched_close(&p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_large_image_outweighs_some_load),
        cmocka_unit_test(ownerless_pods_of_a_service_are_spread),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
