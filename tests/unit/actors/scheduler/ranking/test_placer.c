/* The placer: spreads pods over nodes and zones, prefers the least loaded node, at a cost that does
 * not grow with the number of nodes. */
#include "actors/scheduler_fixture.h"

#include "actors/scheduler/ranking/explain.h"

static struct placer *field_open(unsigned nodes, unsigned zones)
{
    struct placer *p = mem_new(struct placer);
    placer_init(p);
    for (unsigned i = 0; i < nodes; i++) {
        mem_auto char *name = mem_printf("node-%u", i);
        mem_auto char *labels =
            zones ? mem_printf("'topology.kubernetes.io/zone':'z%u'", i % zones) : mem_strdup("");
        mem_auto char *body = mem_printf("{'metadata':{'labels':{%s}},'spec':{}}", labels);
        struct object *node =
            object_new(ident_new(kind_node, NULL, str_of(name)), fixture_doc(body),
                       fixture_doc("{'conditions':[{'type':'Ready','status':'True'}],"
                                   "'allocatable':{'cpu':'64','memory':'64Gi','pods':'200'}}"));
        placer_put_node(p, node);
        object_unref(node);
    }
    return p;
}

static void field_close(struct placer *p)
{
    placer_free(p);
    mem_free(p);
}

static struct doc *member(unsigned owner, const char *cpu)
{
    mem_auto char *text = mem_printf(
        "{'metadata':{'ownerReferences':[{'uid':'%u','controller':true}]},'spec':{'containers':"
        "[{'resources':{'requests':{'cpu':'%s'}}}]}}",
        owner, cpu);
    return fixture_doc(text);
}

static int64_t place_one(struct placer *p, struct doc *pod)
{
    const struct pod_view *view = placer_view(p, NULL, pod);
    int64_t index = placer_best(p, view);
    if (index >= 0) placer_use(p, p->nodes.rows[index].name, view, 1);
    return index;
}

/* Small owners, large owners, and all between: never two on a node while another has none. */
static void pods_of_one_owner_are_spread_over_the_nodes(void **state)
{
    (void)state;
    struct placer *p = field_open(50, 0);
    struct doc *busy = member(9, "40");
    for (unsigned i = 0; i < 45; i++)
        placer_use(p, p->nodes.rows[i].name, placer_view(p, NULL, busy), 1);
    struct doc *pod = member(1, "100m");
    uint64_t owner = placer_view(p, NULL, pod)->owner;
    for (unsigned n = 0; n < 220; n++) {
        assert_true(place_one(p, pod) >= 0);
        for (uint32_t i = 0; i < 50; i++) {
            uint32_t here = spread_count(&p->spread, owner, i);
            assert_in_range(here, n / 50, n / 50 + 1);
        }
    }
    doc_unref(busy);
    doc_unref(pod);
    field_close(p);
}

static void the_least_loaded_node_is_taken_first(void **state)
{
    (void)state;
    struct placer *p = field_open(3, 0);
    struct doc *big = fixture_doc("{'metadata':{},'spec':{'containers':[{'resources':{'requests':"
                                  "{'cpu':'8'}}}]}}");
    struct doc *small = fixture_doc("{'metadata':{},'spec':{'containers':[{'resources':{'requests':"
                                    "{'cpu':'1'}}}]}}");
    int64_t a = place_one(p, big), b = place_one(p, big), c = place_one(p, small);
    assert_true(a != b && b != c && a != c);
    for (int i = 0; i < 4; i++) assert_int_equal(place_one(p, small), c);
    doc_unref(big);
    doc_unref(small);
    field_close(p);
}

static void pods_of_one_owner_are_spread_over_the_zones(void **state)
{
    (void)state;
    for (unsigned size = 6; size <= 60; size += 54) {
        struct placer *p = field_open(90, 3);
        struct doc *pod = member(1, "100m");
        for (unsigned n = 0; n < size; n++) place_one(p, pod);
        for (uint32_t zone = 1; zone <= 3; zone++)
            assert_int_equal(spread_in_zone(&p->spread, placer_view(p, NULL, pod)->owner, zone),
                             size / 3);
        doc_unref(pod);
        field_close(p);
    }
}

/* How many nodes have a pod of this owner. */
static unsigned nodes_in_use(struct placer *p, struct doc *pod)
{
    uint64_t owner = placer_view(p, NULL, pod)->owner;
    unsigned used = 0;
    for (uint32_t i = 0; i < p->nodes.count; i++) used += spread_count(&p->spread, owner, i) > 0;
    return used;
}

/* Small and large owners: the next node is taken when the last one has no more room, and the work
 * does not grow with the nodes. */
static void most_allocated_fills_one_node_after_another(void **state)
{
    (void)state;
    enum { NODES = 90, ON_ONE = 64 };
    struct placer *p = field_open(NODES, 3);
    p->strategy = MOST_ALLOCATED;
    struct doc *few = member(1, "1"), *many = member(2, "1");
    for (unsigned n = 0; n < 8; n++) place_one(p, few);
    assert_int_equal(nodes_in_use(p, few), 1);
    for (unsigned n = 1; n <= 20 * ON_ONE; n++) {
        assert_true(place_one(p, many) >= 0);
        assert_int_equal(nodes_in_use(p, many), (8 + n + ON_ONE - 1) / ON_ONE);
    }
    assert_in_range(p->work, NODES, 2 * NODES + 21 * ON_ONE);
    doc_unref(few);
    doc_unref(many);
    field_close(p);
}

/* After the first look at all nodes, placing looks only at nodes that changed. */
static void a_placement_does_not_look_at_every_node(void **state)
{
    (void)state;
    enum { NODES = 2000, PODS = 3000 };
    struct placer *p = field_open(NODES, 4);
    struct doc *pods[4];
    for (unsigned i = 0; i < 4; i++) pods[i] = member(i, "10m");
    for (unsigned i = 0; i < PODS; i++) assert_true(place_one(p, pods[i % 4]) >= 0);
    /* One ranking that all share, one more for each large owner, and the changes that the four take
     * in. */
    assert_in_range(p->work, NODES, 5 * NODES + 4 * PODS);
    for (unsigned i = 0; i < 4; i++) doc_unref(pods[i]);
    field_close(p);
}

static void a_thousand_small_owners_share_one_ranking(void **state)
{
    (void)state;
    enum { NODES = 500, OWNERS = 300 };
    struct placer *p = field_open(NODES, 0);
    for (unsigned round = 0; round < 3; round++)
        for (unsigned i = 0; i < OWNERS; i++) {
            struct doc *pod = member(i, "10m");
            assert_true(place_one(p, pod) >= 0);
            doc_unref(pod);
        }
    assert_int_equal(p->ranking_count, 1);
    assert_in_range(p->work, NODES, NODES + 3 * OWNERS);
    field_close(p);
}

static void rankings_are_bounded_and_rebuilt_on_demand(void **state)
{
    (void)state;
    struct placer *p = field_open(20, 0);
    for (unsigned round = 0; round < 2; round++)
        for (unsigned i = 1; i <= 2 * RANKINGS_MAX; i++) {
            mem_auto char *cpu = mem_printf("%um", i);
            struct doc *pod = member(1, cpu);
            const struct pod_view *view = placer_view(p, NULL, pod);
            int64_t index = placer_best(p, view);
            assert_true(index >= 0);
            assert_in_range(p->ranking_count, 1, RANKINGS_MAX);
            doc_unref(pod);
        }
    field_close(p);
}

static void a_changed_node_is_known_to_help(void **state)
{
    (void)state;
    struct placer *p = field_open(10, 0);
    struct doc *huge = member(1, "60"), *tiny = member(2, "5");
    for (unsigned i = 0; i < 10; i++) place_one(p, huge);
    const struct pod_view *view = placer_view(p, NULL, huge);
    assert_int_equal(placer_best(p, view), -1);
    uint64_t since = p->nodes.sequence;
    assert_false(placer_may_fit_now(p, view, since));
    placer_use(p, p->nodes.rows[3].name, placer_view(p, NULL, tiny), 1);
    placer_use(p, p->nodes.rows[3].name, placer_view(p, NULL, tiny), -1);
    assert_false(placer_may_fit_now(p, view, since));
    placer_use(p, p->nodes.rows[7].name, view, -1);
    assert_true(placer_may_fit_now(p, view, since));
    assert_int_equal(placer_best(p, view), 7);
    doc_unref(huge);
    doc_unref(tiny);
    field_close(p);
}

static struct doc *pod_for_node(unsigned node)
{
    mem_auto char *text = mem_printf(
        "{'metadata':{},'spec':{'containers':[{'resources':{'requests':{'cpu':'40'}}}],'affinity':"
        "{'nodeAffinity':{'requiredDuringSchedulingIgnoredDuringExecution':{'nodeSelectorTerms':"
        "[{'matchFields':[{'key':'metadata.name','operator':'In','values':['node-%u']}]}]}}}}}",
        node);
    return fixture_doc(text);
}

static void assert_explained(struct placer *p, struct doc *pod, const char *message)
{
    buf_auto struct buf why = BUF_INIT;
    assert_int_equal(placer_best(p, placer_view(p, NULL, pod)), -1);
    placer_explain(p, placer_view(p, NULL, pod), &why);
    assert_string_equal(why.data, message);
}

/* A daemon set's pods: each is made for one node, so all of them differ. */
static void a_pod_for_one_node_costs_one_look(void **state)
{
    (void)state;
    enum { NODES = 500 };
    struct placer *p = field_open(NODES, 2);
    for (unsigned i = 0; i < NODES; i++) {
        struct doc *pod = pod_for_node(i);
        int64_t index = place_one(p, pod);
        assert_true(index >= 0);
        mem_auto char *name = mem_printf("node-%u", i);
        assert_string_equal(p->nodes.rows[index].name, name);
        doc_unref(pod);
    }
    assert_int_equal(p->work, NODES);
    assert_int_equal(p->ranking_count, 0);
    struct doc *second = pod_for_node(7), *nowhere = pod_for_node(NODES);
    assert_explained(p, second,
                     "0/500 nodes are available: 1 Insufficient cpu, "
                     "499 node(s) didn't satisfy plugin(s) [NodeAffinity].");
    assert_explained(p, nowhere,
                     "0/500 nodes are available: "
                     "500 node(s) didn't satisfy plugin(s) [NodeAffinity].");
    doc_unref(second);
    doc_unref(nowhere);
    field_close(p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pods_of_one_owner_are_spread_over_the_nodes),
        cmocka_unit_test(the_least_loaded_node_is_taken_first),
        cmocka_unit_test(pods_of_one_owner_are_spread_over_the_zones),
        cmocka_unit_test(most_allocated_fills_one_node_after_another),
        cmocka_unit_test(a_placement_does_not_look_at_every_node),
        cmocka_unit_test(a_thousand_small_owners_share_one_ranking),
        cmocka_unit_test(rankings_are_bounded_and_rebuilt_on_demand),
        cmocka_unit_test(a_changed_node_is_known_to_help),
        cmocka_unit_test(a_pod_for_one_node_costs_one_look),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
