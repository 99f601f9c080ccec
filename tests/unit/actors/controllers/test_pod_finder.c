/* Finding the pods of a selector by an index of their labels. */
#include "actors/fixture.h"

#include "actors/controllers/common/pod_finder.h"

enum { PODS = POD_FINDER_MANY_PODS + 32, APPS = 40 };

struct owner {
    struct subscriber subscriber;
    struct pod_finder finder;
    struct fixture *fixture;
};

struct search {
    struct selector *selector;
    const struct object *last;
    unsigned visited, matched;
};

static void owner_changed(struct subscriber *s, const struct change *c)
{
    if ((c->after ? c->after : c->before)->id->kind == kind_pod)
        pod_finder_changed(&container_of(s, struct owner, subscriber)->finder, c->before, c->after);
}

static void create_pod(struct fixture *s, unsigned number, unsigned app)
{
    mem_auto char *text =
        mem_printf("{'metadata':{'name':'p%u','labels':{'tier':'web','app':'a%u'}},"
                   "'spec':{'containers':[{'name':'c','image':'i'}]}}",
                   number, app);
    fixture_create(s, kind_pod, text);
}

static void owner_open(struct owner *o)
{
    *o = (struct owner){.subscriber = {.name = "test", .changed = owner_changed},
                        .fixture = fixture_open(&fixture_times)};
    pod_finder_init(&o->finder, o->fixture->world, &o->subscriber);
    world_subscribe(o->fixture->world, &o->subscriber);
    for (unsigned i = 0; i < PODS; i++) create_pod(o->fixture, i, i % APPS);
}

static void owner_close(struct owner *o)
{
    list_remove(&o->subscriber.link);
    pod_finder_clear(&o->finder);
    fixture_close(o->fixture);
}

static void visit(void *ctx, struct object *pod)
{
    struct search *s = ctx;
    if (s->last) assert_true(str_cmp(object_name(s->last), object_name(pod)) < 0);
    s->last = pod;
    s->visited++;
    s->matched += selector_matches(s->selector, object_labels(pod));
}

/* Checks the result against a scan, and returns how many pods were visited in vain. */
static unsigned check_search(struct owner *o, const char *selector)
{
    struct search found = {0};
    assert_int_equal(selector_parse(str_of(selector), &found.selector, NULL), 0);
    struct search scanned = found;
    struct pod_search *search = pod_search_begin(&o->finder, istr_of("default"), found.selector);
    while (!pod_search_step(search, visit, &found)) continue;
    pod_search_end(&search);
    for (struct actor *a = world_first(o->fixture->world, kind_pod, NULL); a;
         a = world_next(a, NULL))
        visit(&scanned, a->object);
    assert_int_equal(found.matched, scanned.matched);
    selector_free(found.selector);
    return found.visited - found.matched;
}

static void scan_until_indexed(struct owner *o)
{
    for (unsigned i = 0; i < POD_FINDER_SCANS; i++) assert_true(check_search(o, "app=a1") > 0);
    assert_int_equal(check_search(o, "app=a1"), 0);
}

static void the_index_follows_random_changes(void **state)
{
    (void)state;
    struct owner o;
    owner_open(&o);
    scan_until_indexed(&o);
    struct fixture *s = o.fixture;
    for (unsigned i = 0; i < 400; i++) {
        unsigned number = fixture_random64(s) % PODS, app = fixture_random64(s) % APPS;
        mem_auto char *name = mem_printf("p%u", number), *value = mem_printf("'a%u'", app);
        mem_auto char *selector = mem_printf("tier=web,app=a%u", i % APPS);
        if (!fixture_has(s, kind_pod, name))
            create_pod(s, number, app);
        else if (i % 4)
            assert_int_equal(fixture_edit(s, kind_pod, name, "metadata.labels.app", value).http,
                             200);
        else
            fixture_delete(s, kind_pod, name);
        assert_int_equal(check_search(&o, selector), 0);
    }
    assert_true(check_search(&o, "app in (a1,a2)") > 0);
    owner_close(&o);
}

static void an_index_that_nobody_uses_is_dropped(void **state)
{
    (void)state;
    struct owner o;
    owner_open(&o);
    scan_until_indexed(&o);
    for (unsigned i = 0; i <= PODS + POD_FINDER_MANY_PODS; i++)
        fixture_edit(o.fixture, kind_pod, "p0", "metadata.labels.app", i % 2 ? "'a1'" : "'a2'");
    assert_int_equal(o.finder.namespaces.count, 0);
    scan_until_indexed(&o);
    owner_close(&o);
}

static void assert_selected(struct fixture *s, const struct kind *budgets, const char *name,
                            int64_t pods)
{
    fixture_advance(s, 2000);
    assert_int_equal(fixture_status(fixture_get(s, budgets, name), "expectedPods"), pods);
}

static void disruption_budgets_find_their_pods_in_the_index(void **state)
{
    (void)state;
    struct owner o;
    owner_open(&o);
    struct fixture *s = o.fixture;
    const struct kind *budgets = kind_by_key(STR("poddisruptionbudgets.policy"));
    for (unsigned i = 0; i < 12; i++) {
        mem_auto char *text = mem_printf("{'metadata':{'name':'b%u'},'spec':{'minAvailable':1,"
                                         "'selector':{'matchLabels':{'app':'a%u'}}}}",
                                         i, i);
        fixture_create(s, budgets, text);
    }
    assert_selected(s, budgets, "b11", PODS / APPS);
    create_pod(s, PODS, 20);
    fixture_edit(s, budgets, "b11", "spec.selector.matchLabels.app", "'a20'");
    assert_selected(s, budgets, "b11", PODS / APPS + 1);
    owner_close(&o);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_index_follows_random_changes),
        cmocka_unit_test(an_index_that_nobody_uses_is_dropped),
        cmocka_unit_test(disruption_budgets_find_their_pods_in_the_index),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
