/* Random pods with random rules about each other, on nodes that change: every choice of the placer
 * is compared with a plain search through all nodes by Kubernetes' definitions, and so are the
 * victims of preemption. */
#include "actors/scheduler/topology/topology_reference.h"

enum { NODES = 24, KINDS = 30, STEPS = 500 };

struct pod_kind {
    struct doc *body;
    istr ns;
};

struct yard {
    struct placer placer;
    struct preemption preemption;
    struct ref_world w;
    struct pod_kind kinds[KINDS];
    uint64_t seed;
    uint64_t order; /* of the last pod */
    unsigned placed, refused, helped;
};

static unsigned pick(struct yard *y, unsigned n)
{
    y->seed = y->seed * 6364136223846793005ULL + 1442695040888963407ULL;
    return (unsigned)((y->seed ^ y->seed >> 33) >> 16) % n;
}

static const char *one_of(struct yard *y, const char *const *texts, unsigned count)
{
    return texts[pick(y, count)];
}
#define ONE_OF(y, ...)                                                                             \
    one_of(y, (const char *const[]){__VA_ARGS__},                                                  \
           sizeof(const char *const[]){__VA_ARGS__} / sizeof(const char *))

/* --- pods --- */

static void add_term(struct yard *y, struct buf *b)
{
    buf_printf(b, "'topologyKey':'%s'", ONE_OF(y, "host", "host", "zone", "rack"));
    const char *selector =
        ONE_OF(y, "", "{}", "{'matchLabels':{'app':'a'}}", "{'matchLabels':{'app':'b'}}",
               "{'matchLabels':{'app':'a','tier':'x'}}",
               "{'matchExpressions':[{'key':'app','operator':'In','values':['a','c']}]}",
               "{'matchExpressions':[{'key':'tier','operator':'NotIn','values':['y']}]}",
               "{'matchExpressions':[{'key':'app','operator':'Exists'}]}");
    if (!*selector) return;
    buf_printf(b, ",'labelSelector':%s", selector);
    buf_puts(b, ONE_OF(y, "", "", "", ",'matchLabelKeys':['rev']"));
}

static void add_affinity_term(struct yard *y, struct buf *b)
{
    buf_putc(b, '{');
    add_term(y, b);
    buf_puts(b,
             ONE_OF(y, "", "", "", ",'namespaces':['one','two']", ",'namespaceSelector':{}",
                    ",'namespaceSelector':{'matchLabels':{'team':'red'}}",
                    ",'namespaces':['one'],'namespaceSelector':{'matchLabels':{'team':'blue'}}"));
    if (strstr(b->data, "'labelSelector'") && pick(y, 8) == 0)
        buf_puts(b, ",'mismatchLabelKeys':['other']");
    buf_putc(b, '}');
}

static void add_terms(struct yard *y, struct buf *b, const char *field, unsigned most,
                      bool preferred)
{
    buf_printf(b, "'%s':[", field);
    for (unsigned n = most ? pick(y, most + 1) : 0, i = 0; i < n; i++) {
        if (i) buf_putc(b, ',');
        if (preferred) buf_printf(b, "{'weight':%u,'podAffinityTerm':", 1 + pick(y, 100));
        add_affinity_term(y, b);
        if (preferred) buf_putc(b, '}');
    }
    buf_putc(b, ']');
}

static void add_affinity(struct yard *y, struct buf *b)
{
    bool near = pick(y, 4) == 0, apart = pick(y, 3) == 0, likes = pick(y, 3) == 0;
    buf_puts(b, "'affinity':{'podAffinity':{");
    add_terms(y, b, "requiredDuringSchedulingIgnoredDuringExecution", near ? 2 : 0, false);
    buf_putc(b, ',');
    add_terms(y, b, "preferredDuringSchedulingIgnoredDuringExecution", likes ? 2 : 0, true);
    buf_puts(b, "},'podAntiAffinity':{");
    add_terms(y, b, "requiredDuringSchedulingIgnoredDuringExecution", apart ? 2 : 0, false);
    buf_putc(b, ',');
    add_terms(y, b, "preferredDuringSchedulingIgnoredDuringExecution", likes ? 2 : 0, true);
    buf_puts(b, "}},");
}

static void add_spread(struct yard *y, struct buf *b)
{
    buf_puts(b, "'topologySpreadConstraints':[");
    for (unsigned n = pick(y, 4), i = 0; i < n; i++) {
        bool hard = pick(y, 2);
        buf_printf(b, "%s{'maxSkew':%u,'whenUnsatisfiable':'%s',", i ? "," : "", 1 + pick(y, 3),
                   hard ? "DoNotSchedule" : "ScheduleAnyway");
        add_term(y, b);
        if (hard && pick(y, 3) == 0) buf_printf(b, ",'minDomains':%u", 1 + pick(y, 5));
        buf_puts(b, ONE_OF(y, "", "", ",'nodeAffinityPolicy':'Ignore'"));
        buf_puts(b, ONE_OF(y, "", "", ",'nodeTaintsPolicy':'Honor'"));
        buf_putc(b, '}');
    }
    buf_puts(b, "],");
}

static struct pod_kind random_kind(struct yard *y)
{
    buf_auto struct buf b = BUF_INIT;
    buf_printf(
        &b, "{'metadata':{'labels':{%s%s%s%s}", ONE_OF(y, "'app':'a'", "'app':'b'", "'app':'c'"),
        ONE_OF(y, "", ",'tier':'x'", ",'tier':'y'"), ONE_OF(y, "", ",'rev':'1'", ",'rev':'2'"),
        ONE_OF(y, "", ",'other':'1'", ",'other':'2'"));
    if (pick(y, 2))
        buf_printf(&b, ",'ownerReferences':[{'uid':'%u','controller':true}]", pick(y, 4));
    buf_puts(&b, "},'spec':{");
    if (pick(y, 3)) add_affinity(y, &b);
    if (pick(y, 3) == 0) add_spread(y, &b);
    buf_puts(&b, ONE_OF(y, "", "", "", "'nodeSelector':{'disk':'ssd'},"));
    buf_puts(&b, ONE_OF(y, "", "", "", "'tolerations':[{'key':'k','operator':'Exists'}],"));
    buf_printf(&b, "'priority':%u,'containers':[{'resources':{'requests':{'cpu':'%um'}}}]}}",
               pick(y, 3), 100 * pick(y, 3));
    return (struct pod_kind){fixture_doc(b.data), istr_of(ONE_OF(y, "one", "one", "two", "three"))};
}

/* --- the world --- */

static void set_node(struct yard *y, int n)
{
    mem_auto char *name = mem_printf("node-%d", n);
    buf_auto struct buf b = BUF_INIT;
    buf_printf(&b, "{'metadata':{'labels':{'disk':'%s'", pick(y, 2) ? "ssd" : "hdd");
    if (pick(y, 12)) buf_printf(&b, ",'host':'%s'", pick(y, 12) ? name : "shared");
    if (pick(y, 12)) buf_printf(&b, ",'zone':'z%u'", pick(y, 3));
    if (pick(y, 3)) buf_printf(&b, ",'topology.kubernetes.io/zone':'z%u'", pick(y, 3));
    if (pick(y, 6)) buf_printf(&b, ",'rack':'r%u'", pick(y, 8));
    buf_printf(&b, "}},'spec':{%s}}",
               ONE_OF(y, "", "", "", "", "'unschedulable':true",
                      "'taints':[{'key':'k','effect':'NoSchedule'}]",
                      "'taints':[{'key':'p','effect':'PreferNoSchedule'}]"));
    struct object *node = object_new(
        ident_new(kind_node, NULL, str_of(name)), fixture_doc(b.data),
        fixture_doc("{'conditions':[{'type':'Ready','status':'True'}],'allocatable':{'cpu':'4',"
                    "'memory':'8Gi','pods':'12'}}"));
    placer_put_node(&y->placer, node);
    object_unref(y->w.nodes[n]);
    y->w.nodes[n] = node;
}

static void drop_node(struct yard *y, int n)
{
    if (!y->w.nodes[n]) return;
    placer_drop_node(&y->placer, istr_get(object_name(y->w.nodes[n])));
    object_unref(y->w.nodes[n]);
    y->w.nodes[n] = NULL;
}

static void set_namespace(struct yard *y, int n)
{
    static const char *const names[REF_NAMESPACES] = {"one", "two", "three", "four"};
    mem_auto char *body =
        mem_printf("{'metadata':{'labels':{%s}}}", ONE_OF(y, "", "'team':'red'", "'team':'blue'"));
    struct object *ns =
        object_new(ident_new(kind_namespace, NULL, str_of(names[n])), fixture_doc(body), NULL);
    placer_put_namespace(&y->placer, istr_of(names[n]), ns);
    object_unref(y->w.namespaces[n]);
    y->w.namespaces[n] = ns;
    memset(y->w.matches, 0, REF_MATCHES * sizeof *y->w.matches);
}

static istr node_name(int n)
{
    mem_auto char *name = mem_printf("node-%d", n);
    return istr_of(name);
}

/* --- steps --- */

static struct resident resident_of(struct yard *y, const struct ref_pod *p)
{
    return (struct resident){.order = p->order,
                             .pod = placer_view(&y->placer, p->ns, p->body),
                             .state = p->leaving ? RESIDENT_TERMINATING : RESIDENT_RUNNING};
}

static void place(struct yard *y, const struct pod_kind *kind)
{
    const struct pod_view *pod = placer_view(&y->placer, kind->ns, kind->body);
    int64_t best = placer_best(&y->placer, pod),
            wanted = ref_best(&y->w, &y->placer, kind->body, kind->ns);
    const struct node_row *rows = y->placer.nodes.rows;
    if (best != wanted)
        fail_msg("a pod of kind %d goes to %s, not to %s", (int)(kind - y->kinds),
                 best < 0 ? "none" : rows[best].name, wanted < 0 ? "none" : rows[wanted].name);
    assert_int_equal(shared_choice(&y->placer, pod), wanted);
    y->placed += best >= 0;
    y->refused += best < 0;
    if (best < 0 || y->w.pod_count == REF_PODS) return;
    int node = atoi(rows[best].name + strlen("node-"));
    struct ref_pod *placed = &y->w.pods[y->w.pod_count++];
    *placed = ref_pod_of(kind->body, kind->ns);
    placed->node = node;
    placed->order = ++y->order;
    struct resident one = resident_of(y, placed);
    preemption_add(&y->preemption, rows[best].name, &one);
}

static void remove_pod(struct yard *y, unsigned i)
{
    struct ref_pod *p = &y->w.pods[i];
    struct resident like = resident_of(y, p);
    if (p->leaving) placer_leave(&y->placer, node_name(p->node), like.pod, -1);
    preemption_remove(&y->preemption, node_name(p->node), &like);
    *p = y->w.pods[--y->w.pod_count];
}

static void end_pod(struct yard *y, unsigned i)
{
    struct ref_pod *p = &y->w.pods[i];
    if (p->leaving) return;
    struct resident like = resident_of(y, p);
    p->leaving = true;
    struct resident now = resident_of(y, p);
    placer_leave(&y->placer, node_name(p->node), now.pod, 1);
    preemption_update(&y->preemption, node_name(p->node), &like, &now);
}

/* --- victims --- */

enum { AWAY = -2 }; /* the node of a pod that is thought away */

static bool fits_on(struct yard *y, const struct pod_kind *kind, int n)
{
    struct ref_pod asking = ref_pod_of(kind->body, kind->ns);
    struct ref_answer answer;
    const struct pod_view *pod = placer_view(&y->placer, kind->ns, kind->body);
    int64_t cpu = pod->requests.amount[RESOURCE_CPU], pods = 1;
    for (unsigned i = 0; i < y->w.pod_count; i++) {
        if (y->w.pods[i].node != n) continue;
        struct resident r = resident_of(y, &y->w.pods[i]);
        cpu += r.pod->requests.amount[RESOURCE_CPU];
        pods++;
    }
    ref_answer(&y->w, &asking, &answer);
    return answer.allowed[n] && cpu <= 4000 && pods <= 12;
}

/* Lets the pods of a node stay that can, in the order of their importance. The others are AWAY. */
static void put_back(struct yard *y, const struct pod_kind *kind, int n)
{
    for (int priority = 2; priority >= 0; priority--)
        for (uint64_t order = 1; order <= y->order; order++)
            for (unsigned i = 0; i < y->w.pod_count; i++) {
                struct ref_pod *p = &y->w.pods[i];
                if (p->order != order || p->node != AWAY || p->leaving) continue;
                if (resident_of(y, p).pod->priority != priority) continue;
                p->node = n;
                if (!fits_on(y, kind, n)) p->node = AWAY;
            }
}

static void check_victims(struct yard *y, const struct pod_kind *kind, int n)
{
    const struct pod_view *pod = placer_view(&y->placer, kind->ns, kind->body);
    int64_t row = node_table_index(&y->placer.nodes, node_name(n));
    if (!y->w.nodes[n] || !fit_allowed(&y->placer.nodes.rows[row], pod)) return;
    struct preemption_input in = preemption_input_for(&y->preemption, pod);
    struct victims *v = &y->preemption.victims;
    struct victims_cost cost = victims_choose(&in, (uint32_t)row, pod, v);
    unsigned below = 0;
    for (unsigned i = 0; i < y->w.pod_count; i++) {
        struct ref_pod *p = &y->w.pods[i];
        if (p->node != n || resident_of(y, p).pod->priority >= pod->priority) continue;
        p->node = AWAY;
        below++;
    }
    bool fits = below && fits_on(y, kind, n);
    assert_int_equal(cost.violations_and_highest != NO_ROOM, fits);
    if (fits) put_back(y, kind, n);
    const struct node_residents on = residents_on(&y->preemption.residents, (uint32_t)row);
    for (unsigned i = 0; i < y->w.pod_count; i++) {
        struct ref_pod *p = &y->w.pods[i];
        for (uint32_t k = v->first; fits && k < on.count; k++)
            if (on.at[k].order == p->order) assert_int_equal(v->goes[k], p->node == AWAY);
        if (p->node == AWAY) p->node = n;
    }
    y->helped += fits;
}

static void step(struct yard *y)
{
    unsigned what = pick(y, 40), pods = y->w.pod_count;
    if (what < 4)
        check_victims(y, &y->kinds[pick(y, KINDS)], (int)pick(y, NODES));
    else if (what < 24)
        place(y, &y->kinds[pick(y, KINDS)]);
    else if (what < 32 && pods)
        remove_pod(y, pick(y, pods));
    else if (what < 35 && pods)
        end_pod(y, pick(y, pods));
    else if (what < 38)
        set_node(y, (int)pick(y, NODES));
    else if (what < 39)
        drop_node(y, (int)pick(y, NODES));
    else
        set_namespace(y, (int)pick(y, REF_NAMESPACES));
}

/* Returns how often preemption would help. */
static unsigned run(enum scoring_strategy strategy, uint64_t seed, uint32_t few_domains_max,
                    uint32_t steps_max)
{
    print_message("%s allocated, seed %llu, up to %u wide domains, up to %u steps\n",
                  strategy == MOST_ALLOCATED ? "most" : "least", (unsigned long long)seed,
                  few_domains_max, steps_max);
    struct yard *y = mem_new(struct yard);
    y->seed = seed;
    y->w.matches = mem_zalloc(REF_MATCHES * sizeof *y->w.matches);
    placer_init(&y->placer);
    y->placer.strategy = strategy;
    preemption_init(&y->preemption, &y->placer);
    y->placer.topology.few_domains_max = few_domains_max;
    y->placer.topology.steps_max = steps_max;
    for (int i = 0; i < KINDS; i++) y->kinds[i] = random_kind(y);
    for (int i = 0; i < NODES - 3; i++) set_node(y, i);
    for (int i = 0; i < STEPS; i++) step(y);
    assert_true(y->placed > STEPS / 8 && y->refused > 0);
    unsigned helped = y->helped;
    preemption_clear(&y->preemption);
    placer_free(&y->placer);
    for (int i = 0; i < KINDS; i++) doc_unref(y->kinds[i].body);
    for (int i = 0; i < REF_NODES; i++) object_unref(y->w.nodes[i]);
    for (int i = 0; i < REF_NAMESPACES; i++) object_unref(y->w.namespaces[i]);
    mem_free(y->w.matches);
    mem_free(y);
    return helped;
}

static void choices_follow_the_definitions(void **state)
{
    (void)state;
    const char *given = getenv("SEED");
    uint64_t seed = given ? strtoull(given, NULL, 10) : 1;
    for (enum scoring_strategy s = LEAST_ALLOCATED; s <= MOST_ALLOCATED; s++) {
        unsigned helped = run(s, seed, FEW_DOMAINS_MAX, STEPS_MAX);
        helped += run(s, seed + 1, 0, STEPS_MAX);
        helped += run(s, seed + 2, 0, 0);
        helped += run(s, seed + 3, 4, 2);
        assert_true(helped > 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(choices_follow_the_definitions),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
