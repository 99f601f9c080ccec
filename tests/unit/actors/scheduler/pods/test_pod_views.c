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

static void assert_same_view(const struct pod_view *a, const struct pod_view *b)
{
    assert_true(digest_equal(&a->shape, &b->shape) && digest_equal(&a->rule_group, &b->rule_group));
    assert_true(mp_same(a->labels, b->labels) && mp_same(a->selector, b->selector));
    assert_int_equal(!a->rules, !b->rules);
    if (a->rules && b->rules) assert_true(digest_equal(&a->rules->peers->id, &b->rules->peers->id));
}

#define APART(more)                                                                                \
    "'affinity':{'podAntiAffinity':{'requiredDuringSchedulingIgnoredDuringExecution':"             \
    "[{'topologyKey':'zone','labelSelector':{}" more "}]}}"

static void a_derived_view_equals_one_that_is_read(void **state)
{
    (void)state;
    static const char *const labels[] = {"", LABELS, "'labels':{'app':'db','zone':'a'}"};
    static const char *const specs[] = {SPEC, APART(""), APART(",'matchLabelKeys':['app']"),
                                        APART(",'mismatchLabelKeys':['app']")};
    enum { N = COUNT_OF(labels) };
    struct pod_views views;
    pod_views_init(&views);
    for (size_t i = 0; i < COUNT_OF(specs) * N * N; i++) {
        struct doc *first = body_of(labels[i % N], specs[i / N / N]),
                   *second = body_of(labels[i / N % N], specs[i / N / N]);
        struct pod_source source = pod_source_of(NULL, second);
        struct pod_view read = {0};
        pod_view_read(&read, &source, NULL);
        pod_views_get(&views, NULL, first);
        const struct pod_view *derived = pod_views_get(&views, NULL, second);
        doc_unref(first);
        pod_views_sweep(&views, views.all.cap);
        assert_same_view(derived, &read);
        pod_view_free(&read);
        doc_unref(second);
        pod_views_sweep(&views, views.all.cap);
        assert_int_equal(views.all.count + views.originals.count, 0);
    }
    pod_views_free(&views);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_equivalent_pods_share_a_view),
        cmocka_unit_test(a_new_table_does_not_use_the_views_of_an_earlier_one),
        cmocka_unit_test(a_derived_view_equals_one_that_is_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
