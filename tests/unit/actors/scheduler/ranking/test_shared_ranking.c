/* Shared rankings: their choices equal those of a search through all nodes, so do the explanations that they produce,
 * and pods that all differ cost no pass over the nodes. */
#include "actors/scheduler/ranking/placement_reference.h"

#include "actors/scheduler/ranking/explain.h"

enum { PODS_MAX = 4096 };

struct test_cluster {
    struct placer placer;
    struct preemption preemption;
    uint64_t seed, order;
    struct placed_pod {
        struct doc *body;
        istr node;
        struct resident resident;
    } pods[PODS_MAX];
    unsigned pod_count;
};

static unsigned pick(struct test_cluster *c, unsigned n)
{
    c->seed = c->seed * 6364136223846793005ULL + 1442695040888963407ULL;
    return (unsigned)((c->seed ^ c->seed >> 33) >> 16) % n;
}
#define ONE_OF(c, ...)                                                                             \
    (const char *const[]){__VA_ARGS__}[pick(c, COUNT_OF(((const char *const[]){__VA_ARGS__})))]

static struct test_cluster *test_cluster_open(enum scoring_strategy strategy, uint64_t seed)
{
    struct test_cluster *c = mem_new(struct test_cluster);
    c->seed = seed;
    placer_init(&c->placer);
    c->placer.strategy = strategy;
    preemption_init(&c->preemption, &c->placer);
    return c;
}

static void test_cluster_close(struct test_cluster *c)
{
    preemption_clear(&c->preemption);
    placer_free(&c->placer);
    for (unsigned i = 0; i < c->pod_count; i++) doc_unref(c->pods[i].body);
    mem_free(c);
}

static void test_cluster_put_node(struct test_cluster *c, unsigned n, const char *body,
                                  const char *status)
{
    mem_auto char *name = mem_printf("node-%u", n);
    struct object *node = object_new(ident_new(kind_node, NULL, str_of(name)), fixture_doc(body),
                                     fixture_doc(status));
    placer_put_node(&c->placer, node);
    object_unref(node);
}

/* Counts a pod on a node, and takes over the reference to its body. */
static void test_cluster_bind(struct test_cluster *c, struct doc *body, int64_t node)
{
    assert_true(c->pod_count < PODS_MAX);
    struct placed_pod *pod = &c->pods[c->pod_count++];
    *pod = (struct placed_pod){
        .body = body,
        .node = c->placer.nodes.rows[node].name,
        .resident = {.order = ++c->order, .pod = placer_view(&c->placer, istr_of("a"), body)}};
    preemption_add(&c->preemption, pod->node, &pod->resident);
}

static void explain(struct test_cluster *c, const struct pod_view *pod, bool shared,
                    struct buf *out)
{
    /* A cache that is empty builds no ranking at the first request, so all nodes are examined. */
    struct shared_rankings kept = c->placer.shared;
    if (!shared) shared_rankings_init(&c->placer.shared);
    placer_explain(&c->placer, pod, out);
    if (!shared) shared_rankings_init(&c->placer.shared);
    preemption_explain(&c->preemption, pod, out);
    if (!shared) c->placer.shared = kept;
}

/* --- random clusters --- */

enum { NODES = 150, STEPS = 1500 };

static void random_node(struct test_cluster *c, unsigned n)
{
    buf_auto struct buf body = BUF_INIT, status = BUF_INIT;
    buf_printf(&body, "{'metadata':{'labels':{'host':'node-%u','pool':'p%u'", n, pick(c, 4));
    if (pick(c, 10)) buf_printf(&body, ",'topology.kubernetes.io/zone':'z%u'", pick(c, 2));
    buf_puts(&body, ONE_OF(c, "", ",'disk':'ssd'", ",'disk':''"));
    buf_printf(&body, "}},'spec':{%s}}",
               ONE_OF(c, "", "", "", "", "", "", "", "", "'unschedulable':true",
                      "'taints':[{'key':'k','value':'a','effect':'NoSchedule'}]",
                      "'taints':[{'key':'k','value':'b','effect':'NoSchedule'}]",
                      "'taints':[{'key':'k','value':'a','effect':'PreferNoSchedule'}]"));
    buf_printf(&status, "{'conditions':[{'type':'Ready','status':'%s'}],'allocatable':{",
               pick(c, 12) ? "True" : ONE_OF(c, "False", "Unknown"));
    buf_printf(&status, "%s,", ONE_OF(c, "'cpu':'2'", "'cpu':'2'", "'cpu':'1998m'", "'cpu':'5'"));
    buf_printf(&status, "'memory':'%uKi',", 4000000 + pick(c, 3));
    buf_puts(&status, ONE_OF(c, "", "", "", "'example.com/gpu':'1',", "'example.com/gpu':'4',",
                             "'example.com/gpu':'35',"));
    /* The other resources move r1 to another lane, or leave it without one. */
    for (unsigned i = pick(c, 3) ? 0 : pick(c, 2) ? 5 : 100; i > 0; i--)
        buf_printf(&status, "'example.com/r%u':'1',", i);
    buf_printf(&status, "'pods':'%s'}}", ONE_OF(c, "0", "2", "9", "9", "9", "9", "9", "9"));
    test_cluster_put_node(c, n, body.data, status.data);
}

static void random_node_term(struct test_cluster *c, struct buf *b)
{
    unsigned node = pick(c, NODES), kind = pick(c, 4);
    if (kind == 0)
        buf_printf(b,
                   "{'matchFields':[{'key':'metadata.name','operator':'%s','values':['node-%u']}]}",
                   ONE_OF(c, "In", "NotIn"), node);
    else if (kind == 1)
        buf_printf(
            b,
            "{'matchExpressions':[{'key':'host','operator':'In','values':['node-%u','node-%u']}]}",
            node, node / 2);
    else
        buf_printf(b, "{'matchExpressions':[%s]}",
                   ONE_OF(c, "", "{'key':'pool','operator':'In','values':['p0','p2','p9']}",
                          "{'key':'pool','operator':'NotIn','values':['p1']}",
                          "{'key':'disk','operator':'Exists'}",
                          "{'key':'disk','operator':'DoesNotExist'},"
                          "{'key':'pool','operator':'In','values':['p3']}"));
}

static void random_node_affinity(struct test_cluster *c, struct buf *b)
{
    bool required = pick(c, 2);
    buf_puts(b, required ? "'nodeAffinity':{'requiredDuringSchedulingIgnoredDuringExecution':{"
                           "'nodeSelectorTerms':["
                         : "'nodeAffinity':{'preferredDuringSchedulingIgnoredDuringExecution':[");
    for (unsigned i = 0, terms = 1 + pick(c, 2); i < terms; i++) {
        if (i) buf_putc(b, ',');
        if (!required) buf_printf(b, "{'weight':%u,'preference':", 1 + pick(c, 100));
        random_node_term(c, b);
        if (!required) buf_putc(b, '}');
    }
    buf_puts(b, required ? "]}}" : "]}");
}

static void random_pod_affinity(struct test_cluster *c, struct buf *b)
{
    bool required = pick(c, 4) == 0;
    buf_printf(b, "'%s':{'%sDuringSchedulingIgnoredDuringExecution':[%s",
               ONE_OF(c, "podAffinity", "podAntiAffinity", "podAntiAffinity"),
               required ? "required" : "preferred",
               required ? "" : "{'weight':50,'podAffinityTerm':");
    buf_printf(b, "{'labelSelector':{'matchLabels':{'app':'%u'}},", pick(c, 20));
    buf_printf(b, "'topologyKey':'%s'}%s]}", ONE_OF(c, "host", "host", "pool"),
               required ? "" : "}");
}

static struct doc *random_pod(struct test_cluster *c)
{
    buf_auto struct buf b = BUF_INIT;
    unsigned app = pick(c, 2) ? 0 : pick(c, 40), affinity = pick(c, 5);
    buf_printf(&b,
               "{'metadata':{'labels':{'app':'%u'},'ownerReferences':[{'uid':'%u',"
               "'controller':true}]},'spec':{'affinity':{",
               app, app);
    if (affinity == 0) random_node_affinity(c, &b);
    if (affinity == 1) random_pod_affinity(c, &b);
    buf_puts(&b, "},");
    if (pick(c, 5) == 0) {
        buf_printf(&b, "'topologySpreadConstraints':[{'maxSkew':1,'topologyKey':'%s',",
                   ONE_OF(c, "host", "topology.kubernetes.io/zone"));
        buf_printf(&b, "'whenUnsatisfiable':'%s','labelSelector':{'matchLabels':{'app':'%u'}}}],",
                   ONE_OF(c, "DoNotSchedule", "ScheduleAnyway"), app);
    }
    buf_puts(&b, ONE_OF(c, "", "", "", "", "", "'nodeSelector':{'pool':'p1'},",
                        "'nodeSelector':{'disk':''},", "'nodeSelector':{'pool':'p2','disk':'ssd'},",
                        "'nodeSelector':{'none':'x'},"));
    buf_puts(&b,
             ONE_OF(c, "", "", "'tolerations':[{'key':'k','value':'a'}],",
                    "'tolerations':[{'key':'node.kubernetes.io/unreachable','operator':'Exists'}],",
                    "'tolerations':[{'operator':'Exists'}],"));
    buf_printf(&b, "'containers':[{'ports':[%s],", pick(c, 12) ? "" : "{'hostPort':80}");
    buf_printf(&b, "'resources':{'requests':{%s",
               ONE_OF(c, "", "", "", "", "'example.com/gpu':'1',", "'example.com/gpu':'2',",
                      "'example.com/r1':'1',"));
    buf_printf(&b, "'cpu':'%um',", pick(c, 2) ? pick(c, 1200) : 1000 * pick(c, 3));
    buf_printf(&b, "'memory':'%uKi'}}}]}}", pick(c, 2) ? pick(c, 2000000) : 2000001 * pick(c, 3));
    return fixture_doc(b.data);
}

static int64_t best_of_all_nodes(struct placer *p, const struct pod_view *pod)
{
    const struct demands *d = topology_demands(&p->topology, pod);
    struct ref_rank best = {{0}};
    int64_t found = -1;
    for (uint32_t i = 0; i < p->nodes.count; i++) {
        const struct node_row *row = &p->nodes.rows[i];
        if (!fit_room(row, pod) || !fit_allowed(row, pod)) continue;
        if (d && demands_obstacle(d, i)) continue;
        struct ref_rank rank = ref_rank(p, pod, i, d ? demands_cost(d, i) : 0);
        if (found >= 0 && !ref_ranks_before(p, &rank, i, &best, (uint32_t)found)) continue;
        best = rank;
        found = i;
    }
    return found;
}

/* Returns whether the pod was placed. */
static bool place_and_compare(struct test_cluster *c, struct doc *body)
{
    const struct pod_view *pod = placer_view(&c->placer, istr_of("a"), body);
    int64_t best = best_of_all_nodes(&c->placer, pod);
    assert_int_equal(placer_best(&c->placer, pod), best);
    assert_int_equal(shared_choice(&c->placer, pod), best);
    if (best >= 0) {
        test_cluster_bind(c, body, best);
        return true;
    }
    buf_auto struct buf fast = BUF_INIT, slow = BUF_INIT;
    explain(c, pod, true, &fast);
    explain(c, pod, false, &slow);
    assert_string_equal(fast.data, slow.data);
    doc_unref(body);
    return false;
}

static void random_change(struct test_cluster *c)
{
    unsigned what = pick(c, 7), node = pick(c, NODES);
    mem_auto char *name = mem_printf("node-%u", node);
    if (what < 3) {
        random_node(c, node);
    } else if (what == 3) {
        placer_drop_node(&c->placer, istr_of(name));
    } else if (what == 4) {
        unsigned total = 4 * pick(c, 3), free = pick(c, total + 1);
        node_table_set_devices(&c->placer.nodes, istr_of(name),
                               (struct node_devices){free, total, free});
    } else if (c->pod_count) {
        struct placed_pod *pod = &c->pods[pick(c, c->pod_count)];
        preemption_remove(&c->preemption, pod->node, &pod->resident);
        doc_unref(pod->body);
        *pod = c->pods[--c->pod_count];
    }
}

static void choices_and_explanations_equal_those_of_a_search_through_all_nodes(void **state)
{
    (void)state;
    const char *given = getenv("SEED");
    for (enum scoring_strategy s = LEAST_ALLOCATED; s <= MOST_ALLOCATED; s++) {
        struct test_cluster *c =
            test_cluster_open(s, (given ? strtoull(given, NULL, 10) : 1) * 2 + s);
        unsigned placed = 0, refused = 0;
        for (unsigned i = 0; i < NODES - 30; i++) random_node(c, i);
        for (unsigned i = 0; i < STEPS; i++) {
            if (pick(c, 3) == 0)
                random_change(c);
            else
                ++*(place_and_compare(c, random_pod(c)) ? &placed : &refused);
        }
        assert_true(placed > STEPS / 10 && refused > STEPS / 10);
        test_cluster_close(c);
    }
}

/* --- the amount of work --- */

/* The nodes have three zones, a hundred pools, and three machine types whose memory varies a little. */
static void ordinary_node(struct test_cluster *c, unsigned n)
{
    mem_auto char *body = mem_printf("{'metadata':{'labels':{'host':'node-%u','pool':'p%u',"
                                     "'topology.kubernetes.io/zone':'z%u'}},'spec':{}}",
                                     n, n % 100, n % 3);
    unsigned cpus = 2U << n / 300 % 3;
    mem_auto char *status = mem_printf("{'conditions':[{'type':'Ready','status':'True'}],"
                                       "'allocatable':{'cpu':'%u','memory':'%uKi','pods':'110'}}",
                                       cpus, cpus * 4000000 + n);
    test_cluster_put_node(c, n, body, status);
}

/* Each pair of pods is an application with preferred anti-affinity by host and a spread over zones. */
static struct doc *different_pod(unsigned n, unsigned millicores, bool selects)
{
    mem_auto char *selector = mem_printf("'nodeSelector':{'pool':'p%u'},", n / 2 % 100);
    mem_auto char *peers = mem_printf("'labelSelector':{'matchLabels':{'app':'%u'}}", n / 2);
    mem_auto char *text = mem_printf(
        "{'metadata':{'labels':{'app':'%u'}},'spec':{%s'affinity':{'podAntiAffinity':{"
        "'preferredDuringSchedulingIgnoredDuringExecution':[{'weight':100,'podAffinityTerm':{%s,"
        "'topologyKey':'host'}}]}},'topologySpreadConstraints':[{%s,'maxSkew':1,'topologyKey':"
        "'topology.kubernetes.io/zone','whenUnsatisfiable':'ScheduleAnyway'}],'containers':[{"
        "'resources':{'requests':{'cpu':'%um','memory':'%uKi'}}}]}}",
        n / 2, selects ? selector : "", peers, peers, millicores, 100000 + n);
    return fixture_doc(text);
}

static void pods_that_all_differ_cost_no_pass_over_the_nodes(void **state)
{
    (void)state;
    enum { CLUSTER = 900, PODS = 3000, WORK_PER_POD = CLUSTER / 20 };
    for (enum scoring_strategy s = LEAST_ALLOCATED; s <= MOST_ALLOCATED; s++) {
        struct test_cluster *c = test_cluster_open(s, 1);
        unsigned refused = 0;
        for (unsigned i = 0; i < CLUSTER / 2; i++) ordinary_node(c, i);
        for (unsigned i = 0; i < PODS; i++) {
            if (i < CLUSTER / 2) ordinary_node(c, CLUSTER / 2 + i);
            struct doc *body = different_pod(i, 1000 + pick(c, 1000), i / 2 % 3 == 0);
            const struct pod_view *pod = placer_view(&c->placer, istr_of("a"), body);
            int64_t best = placer_best(&c->placer, pod);
            if (best >= 0) {
                test_cluster_bind(c, body, best);
                continue;
            }
            buf_auto struct buf why = BUF_INIT;
            explain(c, pod, true, &why);
            doc_unref(body);
            refused++;
        }
        assert_true(refused > PODS / 20);
        assert_in_range(c->placer.work, PODS, PODS * WORK_PER_POD);
        test_cluster_close(c);
    }
}

static void packing_gpus_costs_no_pass_over_the_nodes(void **state)
{
    (void)state;
    enum { CLUSTER = 900, PODS = 3000, WORK_PER_POD = CLUSTER / 20 };
    struct test_cluster *c = test_cluster_open(LEAST_ALLOCATED, 1);
    for (unsigned i = 0; i < CLUSTER; i++) {
        mem_auto char *status =
            mem_printf("{'conditions':[{'type':'Ready','status':'True'}],'allocatable':{"
                       "'cpu':'64','memory':'256Gi','pods':'110','a.io/gpu':'%u'}}",
                       i % 9 ? 4 + i % 2 * 4 : 0);
        test_cluster_put_node(c, i, "{}", status);
    }
    for (unsigned i = 0; i < PODS; i++) {
        unsigned millicores = pick(c, 28000), mib = pick(c, 100000), gpus = pick(c, 4);
        mem_auto char *text = mem_printf("{'spec':{'containers':[{'resources':{'requests':{"
                                         "'cpu':'%um','memory':'%uMi','a.io/gpu':'%u'}}}]}}",
                                         millicores, mib, gpus);
        struct doc *body = fixture_doc(text);
        int64_t best = placer_best(&c->placer, placer_view(&c->placer, istr_of("a"), body));
        assert_true(best >= 0);
        test_cluster_bind(c, body, best);
    }
    assert_in_range(c->placer.work, PODS, PODS * WORK_PER_POD);
    test_cluster_close(c);
}

static void rankings_that_are_built_between_changes_choose_the_same_nodes(void **state)
{
    (void)state;
    unsigned pauses = 0;
    for (uint64_t seed = 0; seed < 6; seed++) {
        struct test_cluster *c = test_cluster_open(LEAST_ALLOCATED, seed);
        c->placer.slice = 16;
        for (unsigned i = 0; i < NODES - 30; i++) random_node(c, i);
        for (unsigned i = 0; i < 100; i++) {
            struct doc *body = random_pod(c);
            const struct pod_view *pod = placer_view(&c->placer, istr_of("a"), body);
            for (; placer_try_best(&c->placer, pod) == PLACER_UNFINISHED; pauses++)
                random_change(c);
            place_and_compare(c, body);
        }
        test_cluster_close(c);
    }
    assert_true(pauses > 100);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rankings_that_are_built_between_changes_choose_the_same_nodes),
        cmocka_unit_test(choices_and_explanations_equal_those_of_a_search_through_all_nodes),
        cmocka_unit_test(pods_that_all_differ_cost_no_pass_over_the_nodes),
        cmocka_unit_test(packing_gpus_costs_no_pass_over_the_nodes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
