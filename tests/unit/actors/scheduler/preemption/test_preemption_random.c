/* Random pods of random priorities on a few nodes; each eviction is checked by a plain count. */
#include "actors/scheduler_fixture.h"

enum { NODES = 5, CPU = 6, PODS = 40, STEPS = 150, PRIORITIES = 4 };

struct watcher {
    struct subscriber subscriber;
    struct sched_fixture *p;
    unsigned evicted, nominated;
    uint32_t freed; /* nodes that lost a pod in this log entry: the scheduler did not know it yet */
};

static int cpu_of(const struct object *pod)
{
    struct mp container = mp_at(doc_path(pod->body, "spec.containers"), 0);
    return (int)resource_count(mp_path(container, "resources.requests.cpu"));
}

static int64_t priority_of(const struct object *pod)
{
    return mp_i64(doc_path(pod->body, "spec.priority"), 0);
}

static bool is_on(const struct object *pod, const char *node)
{
    return pod->node && strcmp(pod->node, node) == 0;
}

static bool comes_to(const struct object *pod, const char *node)
{
    return !pod->node && mp_is(status_path(pod->status, "nominatedNodeName"), node);
}

enum { ENDING = 1, COMING = 2 };

/* What is free on a node beside the pods that run there, and these others. */
static int free_on(struct watcher *w, const char *node, int others, const struct object *but)
{
    int left = CPU;
    for (struct actor *a = world_first(w->p->fixture->world, kind_pod, NULL); a;
         a = world_next(a, NULL)) {
        const struct object *pod = a->object;
        bool there = is_on(pod, node) && (!pod->deleted_s || others & ENDING);
        if (pod != but && (there || (others & COMING && comes_to(pod, node)))) left -= cpu_of(pod);
    }
    return left;
}

static const struct object *created_by(struct watcher *w, uint64_t revision)
{
    struct uid uid = world_uid(w->p->fixture->world, revision);
    struct actor *a = world_by_uid(w->p->fixture->world, &uid);
    return a ? a->object : NULL;
}

static void check_eviction(struct watcher *w, const struct change *c)
{
    const struct object *preemptor = created_by(w, c->txn->cause);
    assert_non_null(preemptor);
    if (priority_of(c->after) >= priority_of(preemptor))
        fail_msg("%s was evicted for %s", c->after->id->name, preemptor->id->name);
    for (int i = 0; i < NODES; i++) {
        char node[16];
        snprintf(node, sizeof node, "n%d", i);
        if (!(w->freed & 1U << i) &&
            free_on(w, node, ENDING | COMING, preemptor) >= cpu_of(preemptor))
            fail_msg("%s was evicted for %s, but there is room on %s", c->after->id->name,
                     preemptor->id->name, node);
    }
    w->evicted++;
}

static void watcher_changed(struct subscriber *s, const struct change *c)
{
    struct watcher *w = container_of(s, struct watcher, subscriber);
    if (!c->after && c->before->node) w->freed |= 1U << (c->before->node[1] - '0');
    if (!c->after || c->after->id->kind != kind_pod) return;
    struct str node = mp_str(status_path(c->after->status, "nominatedNodeName"));
    if (c->type == EVENT_DELETING && str_is(c->txn->user, "system:kube-scheduler")) {
        check_eviction(w, c);
    } else if (c->type == EVENT_UNSCHEDULABLE && node.n) {
        if (free_on(w, istr_get(node), COMING, NULL) < 0)
            fail_msg("too little goes for %s", c->after->id->name);
        w->nominated++;
    } else if (c->type == EVENT_BOUND && free_on(w, c->after->node, ENDING, NULL) < 0) {
        fail_msg("%s has too many pods", c->after->node);
    }
}

static void watcher_entry_done(struct subscriber *s)
{
    container_of(s, struct watcher, subscriber)->freed = 0;
}

/* Nobody waits who could have a node: beside all pods that may not be evicted for it. */
static void check_rest(struct watcher *w)
{
    struct world *world = w->p->fixture->world;
    for (struct actor *a = world_first(world, kind_pod, NULL); a; a = world_next(a, NULL)) {
        for (int i = 0; !a->object->node && i < NODES; i++) {
            char node[16];
            int left = CPU;
            snprintf(node, sizeof node, "n%d", i);
            for (struct actor *b = world_first(world, kind_pod, NULL); b; b = world_next(b, NULL))
                if (is_on(b->object, node) && priority_of(b->object) >= priority_of(a->object))
                    left -= cpu_of(b->object);
            if (left >= cpu_of(a->object)) fail_msg("%s should be on %s", a->name, node);
        }
    }
}

static unsigned pick(struct watcher *w, unsigned n)
{
    return (unsigned)((fixture_random64(w->p->fixture) >> 16) % n);
}

/* The nodes end one of `of` deleted pods. */
static void let_some_end(struct watcher *w, unsigned of)
{
    struct fixture *s = w->p->fixture;
    for (struct actor *a = world_first(s->world, kind_pod, NULL), *next; a; a = next) {
        next = world_next(a, NULL);
        if (!a->object->deleted_s || pick(w, of)) continue;
        fixture_send(s, fixture_command_on(COMMAND_CONFIRM_GONE, kind_pod, a->name));
    }
}

static void step(struct watcher *w)
{
    char name[16], class[16], cpu[4];
    snprintf(name, sizeof name, "p%u", pick(w, PODS));
    snprintf(cpu, sizeof cpu, "%u", 1 + pick(w, 4));
    snprintf(class, sizeof class, "c%u", pick(w, PRIORITIES));
    mem_auto char *spec = mem_printf("'priorityClassName':'%s'", class);
    if (!fixture_has(w->p->fixture, kind_pod, name))
        sched_create_cpu_pod(w->p, name, cpu, spec);
    else if (pick(w, 4) == 0)
        fixture_delete(w->p->fixture, kind_pod, name);
    if (pick(w, 2)) let_some_end(w, 2);
    sched_advance(w->p, pick(w, 3) ? 20 : 1500);
}

static void run(uint64_t seed)
{
    struct sched_fixture p = sched_open();
    struct watcher w = {.subscriber = {.name = "watcher",
                                       .changed = watcher_changed,
                                       .entry_done = watcher_entry_done},
                        .p = &p};
    char text[100];
    for (int i = 0; i < PRIORITIES; i++) {
        snprintf(text, sizeof text, "{'metadata':{'name':'c%d'},'value':%d}", i, i * 10 - 10);
        fixture_create(p.fixture, kind_priorityclass, text);
    }
    for (int i = 0; i < NODES; i++) {
        snprintf(text, sizeof text, "n%d", i);
        sched_create_node(&p, text, "'cpu':'6','pods':'9'", NULL, NULL);
    }
    world_subscribe(p.fixture->world, &w.subscriber);
    p.fixture->seed = seed;
    for (int i = 0; i < STEPS; i++) step(&w);
    for (int i = 0; i < 20; i++) {
        let_some_end(&w, 1);
        sched_advance(&p, 1500);
    }
    check_rest(&w);
    print_message("seed %llu: %u evicted, %u nominated\n", (unsigned long long)seed, w.evicted,
                  w.nominated);
    assert_true(w.evicted > 5 && w.nominated > 5);
    list_remove(&w.subscriber.link);
    sched_close(&p);
}

static void every_eviction_is_right(void **state)
{
    (void)state;
    const char *given = getenv("SEED");
    for (uint64_t seed = 1; !given && seed <= 3; seed++) run(seed);
    if (given) run(strtoull(given, NULL, 10));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_eviction_is_right),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
