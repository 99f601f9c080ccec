/* Random changes of a cluster; after each the scheduler's indexes are audited. A second master
 * follows the same log, is restored from a keyframe now and then, and must choose the same nodes.
 * What both choose is compared with a plain search by Kubernetes' definitions. */
#include "actors/follower.h"
#include "actors/scheduler/topology/topology_reference.h"
#include "proto/object/edit.h"

enum { STEPS = 160, NODES = 12, PODS = 60 };

struct chaos {
    struct sched_fixture sched;
    struct follower follower;
    unsigned restored, behind, lost, refused;
    size_t placed; /* summed over the steps */
    struct ref_world world;
};

/* --- the changes --- */

static unsigned pick(struct chaos *c, unsigned n)
{
    return (unsigned)((fixture_random64(c->sched.fixture) >> 16) % n);
}

static void ignore(struct command *c, const struct result *r)
{
    struct chaos *chaos = c->data;
    chaos->refused += r->http >= 400;
}

static void needs(struct chaos *c, struct command *command)
{
    command->done = ignore;
    command->data = c;
    system_send(c->sched.fixture->system, command);
}

#define ABOUT(key, app) "'topologyKey':'" key "','labelSelector':{'matchLabels':{'app':'" app "'}}"
#define ZONE            "topology.kubernetes.io/zone"
#define REQUIRED        "'requiredDuringSchedulingIgnoredDuringExecution'"
#define PREFERRED       "'preferredDuringSchedulingIgnoredDuringExecution'"

static void pod_comes(struct chaos *c)
{
    static const char *const wishes[] = {
        "'affinity':{'podAntiAffinity':{" REQUIRED ":[{" ABOUT("host", "1") "}]}},",
        "'affinity':{'podAntiAffinity':{" REQUIRED ":[{" ABOUT(ZONE, "2") "}]}},",
        "'affinity':{'podAffinity':{" REQUIRED ":[{" ABOUT(ZONE, "0") "}]}},",
        ("'affinity':{'podAffinity':{" PREFERRED
         ":[{'weight':7,'podAffinityTerm':{" ABOUT("host", "0") "}}]}},"),
        ("'topologySpreadConstraints':[{'maxSkew':1,'whenUnsatisfiable':'DoNotSchedule'," ABOUT(
            "host", "1") "}],"),
        ("'topologySpreadConstraints':[{'maxSkew':1,'whenUnsatisfiable':'ScheduleAnyway'," ABOUT(
            ZONE, "1") "}],"),
        "",
        "'nodeSelector':{'disk':'ssd'},",
        "'priorityClassName':'seven',",
        "'tolerations':[{'key':'k','operator':'Exists'}],",
        ("'affinity':{'nodeAffinity':{'preferredDuringSchedulingIgnoredDuringExecution':[{'weight':"
         "9,"
         "'preference':{'matchExpressions':[{'key':'disk','operator':'Exists'}]}}]}},"),
        "'nodeName':'n3',"};
    static const char *const cpu[] = {"0", "100m", "1", "2500m"};
    char owner[200] = "", ports[100] = "";
    unsigned uid = pick(c, 5);
    if (uid)
        snprintf(owner, sizeof owner,
                 ",'ownerReferences':[{'apiVersion':'v1','kind':'Foo','name':'x','uid':'%u',"
                 "'controller':true}]",
                 uid);
    if (pick(c, 4) == 0)
        snprintf(ports, sizeof ports, ",'ports':[{'containerPort':80,'hostPort':%u}]",
                 8000 + pick(c, 3));
    mem_auto char *text = mem_printf(
        "{'metadata':{'name':'p%u','labels':{'app':'%u'}%s},'spec':{%s'containers':[{'name':'c','"
        "image':'i',"
        "'resources':{'requests':{'cpu':'%s','example.com/x%u':'1'}}%s}]}}",
        pick(c, PODS), pick(c, 3), owner, wishes[pick(c, sizeof wishes / sizeof wishes[0])],
        cpu[pick(c, 4)], pick(c, 3), ports);
    struct command *command = fixture_command(COMMAND_CREATE, kind_pod, text);
    if (pick(c, 2)) command->api_version = "v1"; /* of a client: it may be placed at once */
    needs(c, command);
}

static void pod_alters(struct chaos *c)
{
    char name[16];
    snprintf(name, sizeof name, "p%u", pick(c, PODS));
    struct object *o = fixture_get(c->sched.fixture, kind_pod, name);
    if (!o) return;
    struct command *command =
        fixture_command_on(pick(c, 2) ? COMMAND_STATUS : COMMAND_UPDATE, kind_pod, name);
    if (command->op == COMMAND_STATUS) {
        command->status = fixture_doc(pick(c, 2) ? "{'phase':'Failed'}" : "{'phase':'Running'}");
    } else {
        buf_auto struct buf v = BUF_INIT, all = BUF_INIT;
        bool adopted = pick(c, 2);
        fixture_json(adopted ? "[{'uid':'3','controller':true}]" : "[{'operator':'Exists'}]", &v);
        edit_put(&all, doc_root(o->body), adopted ? "metadata.ownerReferences" : "spec.tolerations",
                 (struct str){v.data, v.len});
        command->body = doc_from_buf(&all);
    }
    needs(c, command);
}

static void budget_comes_or_alters(struct chaos *c)
{
    static const struct kind *kind;
    if (!kind) kind = kind_by_key(STR("poddisruptionbudgets.policy"));
    char name[16];
    snprintf(name, sizeof name, "b%u", pick(c, 3));
    if (fixture_get(c->sched.fixture, kind, name)) {
        struct command *command =
            fixture_command_on(pick(c, 3) ? COMMAND_STATUS : COMMAND_DELETE, kind, name);
        if (command->op == COMMAND_STATUS)
            command->status =
                fixture_doc(pick(c, 2) ? "{'disruptionsAllowed':0}" : "{'disruptionsAllowed':2}");
        needs(c, command);
        return;
    }
    mem_auto char *text = mem_printf("{'metadata':{'name':'%s'},'spec':{'minAvailable':%u,"
                                     "'selector':{'matchLabels':{'app':'%u'}}}}",
                                     name, pick(c, 3), pick(c, 3));
    needs(c, fixture_command(COMMAND_CREATE, kind, text));
}

static void goes(struct chaos *c, const struct kind *kind, const char *letter, unsigned of)
{
    char name[16];
    snprintf(name, sizeof name, "%s%u", letter, pick(c, of));
    struct command *command = fixture_command_on(COMMAND_DELETE, kind, name);
    command->grace_s = pick(c, 3) ? 0 : -1;
    needs(c, command);
}

static void node_comes_or_alters(struct chaos *c)
{
    static const char *const specs[] = {"",
                                        "",
                                        "",
                                        "'unschedulable':true",
                                        "'taints':[{'key':'k','value':'v','effect':'NoSchedule'}]",
                                        "'taints':[{'key':'p','effect':'PreferNoSchedule'}]"};
    static const char *const labels[] = {"'disk':'ssd'", "'topology.kubernetes.io/zone':'a'",
                                         "'topology.kubernetes.io/zone':'b'",
                                         "'disk':'hdd','topology.kubernetes.io/zone':'b'"};
    char name[16];
    snprintf(name, sizeof name, "n%u", pick(c, NODES));
    bool there = fixture_get(c->sched.fixture, kind_node, name) != NULL;
    mem_auto char *text =
        mem_printf("{'metadata':{'name':'%s','labels':{'host':'%s',%s}},'spec':{%s},'status':{'"
                   "conditions':[{'type':"
                   "'Ready','status':'%s'}],'allocatable':{'cpu':'%u','memory':'8Gi','pods':'%u',"
                   "'example.com/x1':'4'}}}",
                   name, name, labels[pick(c, 4)], specs[pick(c, 6)], pick(c, 8) ? "True" : "False",
                   2 + pick(c, 5), 3 + pick(c, 10));
    enum command_op op = !there ? COMMAND_CREATE : pick(c, 2) ? COMMAND_UPDATE : COMMAND_STATUS;
    struct command *command = fixture_command(op, kind_node, text);
    if (op == COMMAND_UPDATE) {
        doc_unref(command->status);
        command->status = NULL;
    } else if (op == COMMAND_STATUS) {
        doc_unref(command->body);
        command->body = NULL;
    }
    needs(c, command);
}

static void leadership_is_lost(struct chaos *c)
{
    struct fixture *s = c->sched.fixture;
    bool written = s->flying && pick(c, 2);
    int status = written || pick(c, 2) ? E_UNKNOWN : E_NOTLEADER;
    bool before = pick(c, 2);
    bool flying = s->flying;
    s->flying = false;
    if (before) system_lead(s->system, false);
    if (flying) system_proposed(s->system, status);
    if (!before) system_lead(s->system, false);
    if (written) {
        uint64_t n = s->proposed.len;
        buf_append(&s->log, &n, sizeof n);
        buf_append(&s->log, s->proposed.data, n);
        mem_auto char *entry = mem_copy(s->proposed.data, n);
        system_committed(s->system, ++s->index, (struct str){entry, n});
    }
    audit(c->sched.scheduler, s->world);
    system_lead(s->system, true);
    c->lost++;
}

/* --- the definitions --- */

static int node_number(struct ref_world *w, istr name)
{
    for (int n = 0; n < REF_NODES && w->nodes[n]; n++)
        if (str_is(object_name(w->nodes[n]), name)) return n;
    return -1;
}

static void read_pod(struct ref_world *w, struct doc *body, istr ns, istr node, bool leaving)
{
    struct ref_pod *p = &w->pods[w->pod_count++];
    assert_true(w->pod_count <= REF_PODS);
    *p = ref_pod_of(body, ns);
    p->node = node_number(w, node);
    p->leaving = leaving;
}

static void read_world(struct ref_world *w, struct scheduler *s, struct world *from)
{
    struct ref_match *matches = w->matches;
    memset(matches, 0, REF_MATCHES * sizeof *matches);
    *w = (struct ref_world){.matches = matches};
    unsigned n = 0;
    for (struct actor *a = world_first(from, kind_node, NULL); a; a = world_next(a, NULL))
        w->nodes[n++] = a->object;
    for (struct actor *a = world_first(from, kind_pod, NULL); a; a = world_next(a, NULL))
        if (a->object->node && !pod_is_finished(a->object))
            read_pod(w, a->object->body, a->ns, a->object->node, a->object->deleted_s != 0);
    struct pending *p;
    for (size_t i = 0; (p = map_next(&s->queue.by_uid, &i));)
        if (p->assumed || p->nominated)
            read_pod(w, p->body, p->ns, p->assumed ? p->assumed : p->nominated, false);
}

/* Both masters choose what the definitions say. */
static void compare_choices(struct chaos *c, struct scheduler *s, struct world *from)
{
    unsigned some = 6;
    read_world(&c->world, s, from);
    for (struct actor *a = world_first(from, kind_pod, NULL); a && some; a = world_next(a, NULL)) {
        struct doc *body = a->object->body;
        if (pick(c, 4)) continue;
        int64_t best = placer_best(&s->placer, placer_view(&s->placer, a->ns, body));
        int64_t wanted = ref_best(&c->world, &s->placer, body, a->ns);
        if (best != wanted) fail_msg("a pod like %s goes elsewhere", a->name);
        some--;
    }
}

static void step(struct chaos *c)
{
    struct fixture *s = c->sched.fixture;
    s->slow = true;
    for (unsigned n = 1 + pick(c, 4); n; n--) {
        unsigned what = pick(c, 22);
        if (what < 8)
            pod_comes(c);
        else if (what < 11)
            pod_alters(c);
        else if (what < 14)
            goes(c, kind_pod, "p", PODS);
        else if (what < 19)
            node_comes_or_alters(c);
        else if (what < 20)
            goes(c, kind_node, "n", NODES);
        else
            budget_comes_or_alters(c);
    }
    fixture_advance(s, 10);
    audit(c->sched.scheduler, s->world);
    if (pick(c, 25) == 0) leadership_is_lost(c);
    fixture_commit(s);
    audit(c->sched.scheduler, s->world);
    s->slow = pick(c, 2);
    sched_advance(&c->sched, pick(c, 4) ? 20 : 1500);
    if (s->slow) fixture_commit(s);
    follower_feed(&c->follower, s);
    if (pick(c, 20) == 0) {
        follower_restore(&c->follower);
        c->restored++;
    }
    c->placed += world_count(s->world, kind_pod) - scheduler_pending(c->sched.scheduler);
    follower_compare(&c->follower, c->sched.scheduler);
    compare_choices(c, c->sched.scheduler, s->world);
    if (follower_is_behind(&c->follower))
        c->behind++;
    else
        compare_choices(c, c->follower.scheduler, c->follower.world);
}

static void chaos(uint64_t seed)
{
    print_message("seed %llu\n", (unsigned long long)seed);
    struct chaos *c = mem_new(struct chaos);
    c->sched = sched_open();
    fixture_create(c->sched.fixture, kind_priorityclass, "{'metadata':{'name':'seven'},'value':7}");
    c->sched.fixture->seed = seed;
    c->world.matches = mem_zalloc(REF_MATCHES * sizeof *c->world.matches);
    follower_open(&c->follower, c->sched.fixture);
    c->follower.pods_a_step = 3;
    /* Immediate placement is rare while other pods wait, so some seeds need more steps to cover it. */
    for (unsigned i = 0; i < STEPS * (c->sched.scheduler->at_once.count ? 1u : 4u); i++) {
        step(c);
        if (i % 10 == 0 && !follower_is_behind(&c->follower))
            audit(c->follower.scheduler, c->follower.world);
    }
    c->sched.fixture->slow = false;
    sched_advance(&c->sched, 3000);
    follower_feed(&c->follower, c->sched.fixture);
    while (world_catch_up(c->follower.world, 1)) {
    }
    audit(c->follower.scheduler, c->follower.world);
    follower_compare(&c->follower, c->sched.scheduler);
    assert_true(c->restored > 0 && c->behind > 0 && c->lost > 0 && c->placed > STEPS);
    assert_true(c->sched.scheduler->at_once.count > 0);
    follower_close(&c->follower);
    sched_close(&c->sched);
    mem_free(c->world.matches);
    mem_free(c);
}

static void random_changes_keep_the_indexes_correct(void **state)
{
    (void)state;
    chaos(1);
}

static void more_random_changes_keep_the_indexes_correct(void **state)
{
    (void)state;
    const char *given = getenv("SEED");
    chaos(given ? strtoull(given, NULL, 10) : 20231114);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(random_changes_keep_the_indexes_correct),
        cmocka_unit_test(more_random_changes_keep_the_indexes_correct),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
