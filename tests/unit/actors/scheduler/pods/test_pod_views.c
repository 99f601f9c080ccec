/* Pods share a view exactly if everything that it depends on is equal. A view outlives its first body. */
#include "actors/scheduler_fixture.h"

static struct doc *body_of(const char *metadata, const char *spec)
{
    mem_auto char *text = mem_printf("{'metadata':{%s},'spec':{%s}}", metadata, spec);
    return fixture_doc(text);
}

#define LABELS "'labels':{'app':'web'}"
#define SPEC   "'nodeSelector':{'disk':'ssd'}"

static void only_equivalent_pods_share_a_view(void **state)
{
    (void)state;
    struct pod_views views;
    pod_views_init(&views);
    istr ns = istr_of("one");
    struct doc *first = body_of(LABELS ",'annotations':{'n':'1'}", SPEC),
               *second = body_of(LABELS ",'annotations':{'n':'2'}", SPEC);
    struct doc *others[] = {
        body_of("'labels':{'app':'db'}", SPEC), body_of(LABELS, SPEC ",'priority':1"),
        body_of(LABELS ",'ownerReferences':[{'uid':'1','controller':true}]", SPEC)};
    const struct pod_view *view = pod_views_get(&views, ns, first);
    assert_ptr_equal(pod_views_get(&views, ns, second), view);
    assert_ptr_not_equal(pod_views_get(&views, istr_of("two"), first), view);
    for (size_t i = 0; i < COUNT_OF(others); i++) {
        assert_ptr_not_equal(pod_views_get(&views, ns, others[i]), view);
        doc_unref(others[i]);
    }
    doc_unref(first);
    pod_views_sweep(&views, views.all.cap);
    assert_int_equal(views.all.count, 1);
    assert_true(mp_is(mp_get(view->labels, "app"), "web"));
    assert_true(mp_is(mp_get(view->selector, "disk"), "ssd"));
    pod_views_free(&views);
    doc_unref(second);
}

/* A master that leads again starts a new scheduler. */
static void a_new_table_does_not_use_the_views_of_an_earlier_one(void **state)
{
    (void)state;
    struct doc *gpu = body_of("", "'containers':[{'resources':{'requests':{'a.io/gpu':'2'}}}]"),
               *fpga = body_of("", "'containers':[{'resources':{'requests':{'a.io/fpga':'3'}}}]");
    for (unsigned term = 0; term < 2; term++) {
        struct pod_views views;
        pod_views_init(&views);
        if (term) pod_views_get(&views, NULL, fpga);
        const struct pod_view *view = pod_views_get(&views, NULL, gpu);
        assert_int_equal(extended_get(&view->extended, extended_id(STR("a.io/gpu"))), 2);
        assert_int_equal(views.all.count, 1 + term);
        pod_views_free(&views);
    }
    doc_unref(gpu);
    doc_unref(fpga);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_equivalent_pods_share_a_view),
        cmocka_unit_test(a_new_table_does_not_use_the_views_of_an_earlier_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
