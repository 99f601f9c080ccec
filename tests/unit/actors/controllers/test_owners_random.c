/* Compares the incremental indexes of owners and their dependents with a recomputation after random changes. */
#include "actors/controllers/deployment_fixture.h"

#include "actors/controllers/common/object_body.h"
#include "actors/controllers/common/pod_rank.h"
#include "actors/controllers/common/pods.h"
#include "kube/selector/selector.h"
#include "proto/scalar/timefmt.h"

static unsigned pick(struct fixture *s, size_t count)
{
    return (unsigned)((fixture_random64(s) >> 20) % count);
}

static const char *pick_name(struct fixture *s, const struct kind *kind)
{
    struct actor *a = world_first(s->world, kind, NULL);
    if (!a) return NULL;
    for (unsigned n = pick(s, world_count(s->world, kind)); n; n--) a = world_next(a, NULL);
    return istr_of(a->name);
}

/* The next three functions free `text`. */
static void edit_any(struct fixture *s, const struct kind *kind, const char *path, char *text)
{
    const char *name = pick_name(s, kind);
    if (name) fixture_edit(s, kind, name, path, text);
    mem_free(text);
}

static void report_any(struct fixture *s, const struct kind *kind, char *text)
{
    const char *name = pick_name(s, kind);
    struct command *c = fixture_command_on(COMMAND_STATUS, kind, name ? name : "none");
    c->status = fixture_doc(text);
    fixture_send(s, c);
    mem_free(text);
}

static void create(struct fixture *s, const struct kind *kind, char *text)
{
    fixture_try_create(s, kind, text);
    mem_free(text);
}

static void delete_any(struct fixture *s, const struct kind *kind)
{
    static const enum propagation ways[] = {PROPAGATION_BACKGROUND, PROPAGATION_FOREGROUND,
                                            PROPAGATION_ORPHAN};
    const char *name = pick_name(s, kind);
    struct command *c = fixture_command_on(COMMAND_DELETE, kind, name ? name : "none");
    c->propagation = ways[pick(s, COUNT_OF(ways))];
    fixture_send(s, c);
}

static void report_pod(struct fixture *s)
{
    char since[TIME_TEXT];
    time_format_s(s->wall_ms / 1000 - pick(s, 3) * 1000L, since);
    const char *phase = pick(s, 8) ? "Running" : "Failed";
    report_any(s, kind_pod,
               mem_printf("{'phase':'%s','conditions':[{'type':'Ready','status':'%s','"
                          "lastTransitionTime':'%s'}]}",
                          phase, pick(s, 3) ? "True" : "False", since));
}

static void change_sets(struct fixture *s)
{
    unsigned app = pick(s, 3), n = pick(s, 50);
    switch (pick(s, 9)) {
    case 0:
        create(s, kind_replicaset,
               mem_printf("{'metadata':{'name':'r%u'},'spec':{'replicas':%u,'selector':{'"
                          "matchExpressions':[{'key':'app',"
                          "'operator':'In','values':['a%u','a2']}]},'template':{'metadata':{'"
                          "labels':{'app':'a%u'}},'spec':{}}}}",
                          app, n, app, app));
        break;
    case 1:
        create(s, kind_pod,
               mem_printf("{'metadata':{'name':'p%u','labels':{'app':'a%u'}}}", n, app));
        break;
    case 2:
        edit_any(s, kind_pod, "metadata.labels", mem_printf("{'app':'a%u'}", n % 4));
        break;
    case 3:
        edit_any(s, kind_replicaset, "spec.replicas", mem_printf("%u", n));
        break;
    case 4:
        edit_any(s, kind_replicaset, "spec.minReadySeconds",
                 mem_printf("%u", app == 2 ? 1500 : app));
        break;
    case 5:
        delete_any(s, n % 2 ? kind_pod : kind_replicaset);
        break;
    default:
        report_pod(s);
    }
}

static void change_workloads(struct fixture *s)
{
    unsigned n = pick(s, 5);
    switch (pick(s, 8)) {
    case 0:
        if (!web(s))
            deploy(s, "one", n % 2 ? "'revisionHistoryLimit':2" : "'strategy':{'type':'Recreate'}");
        create(
            s, kind_cronjob,
            mem_strdup(
                "{'metadata':{'name':'c'},'spec':{'schedule':'* * * * *',"
                "'successfulJobsHistoryLimit':1,'jobTemplate':{'spec':{'managedBy':'a.b/c'}}}}"));
        break;
    case 1:
        edit_any(s, kind_deployment, "spec.replicas", mem_printf("%u", n));
        break;
    case 2:
        if (n < 2) delete_any(s, n ? kind_deployment : kind_cronjob);
        break;
    case 3:
        s->wall_ms += 60000;
        break;
    case 4:
        report_any(s, kind_job, mem_strdup("{'conditions':[{'type':'Complete','status':'True'}]}"));
        break;
    case 5:
        delete_any(s, kind_job);
        break;
    default:
        edit_any(s, kind_deployment, "spec.template.metadata.annotations",
                 mem_printf("{'restart':'%u'}", n));
    }
}

static void check_set(struct fixture *s, const struct object *set)
{
    struct selector *selector;
    int64_t active = 0, available = 0, left_s;
    int64_t min_s = mp_i64(doc_path(set->body, "spec.minReadySeconds"), 0);
    assert_int_equal(selector_from_doc(doc_path(set->body, "spec.selector"), &selector, NULL), 0);
    for (struct actor *a = world_first(s->world, kind_pod, NULL); a; a = world_next(a, NULL)) {
        const struct object *pod = a->object;
        bool owned = body_has_owner(pod->body, set);
        if (!pod_is_active(pod) || (!owned && body_controller(pod->body).type != MP_END)) continue;
        assert_int_equal(selector_matches(selector, object_labels(pod)), owned);
        active += owned;
        available += owned && pod_is_available(pod, min_s, s->wall_ms / 1000, &left_s);
    }
    selector_free(selector);
    assert_int_equal(active, mp_i64(doc_path(set->body, "spec.replicas"), 1));
    assert_int_equal(active, fixture_status(set, "replicas"));
    assert_int_equal(available, fixture_status(set, "availableReplicas"));
}

static void check_kind(struct fixture *s, const struct kind *kind)
{
    for (struct actor *a = world_first(s->world, kind, NULL); a; a = world_next(a, NULL)) {
        struct uid owner;
        assert_int_equal(a->object->deleted_s, 0);
        if (body_controller_uid(a->object->body, &owner))
            assert_non_null(world_by_uid(s->world, &owner));
        if (kind == kind_replicaset) check_set(s, a->object);
    }
}

/* The wall clock stands still, so that nothing new becomes due. */
static void settle(struct fixture *s)
{
    for (int i = 0; i < 40; i++) {
        s->now_ms += 200;
        fixture_settle(s);
    }
}

static void run(uint64_t seed)
{
    const struct kind *kinds[] = {kind_pod, kind_replicaset, kind_deployment, kind_job,
                                  kind_cronjob};
    struct fixture *s = fixture_open_as(NULL, &(struct system_options){.catch_up_objects = 8});
    s->seed = seed;
    s->has_short_turns = seed % 2;
    for (int round = 0; round < 4; round++) {
        for (int i = 0; i < 60; i++) {
            (pick(s, 3) ? change_sets : change_workloads)(s);
            fixture_advance(s, pick(s, 8) * 10UL);
            if (!pick(s, 50)) fixture_fail_over(s);
        }
        s->now_ms += 2000000; /* Timers that were set before the wall clock jumped must expire. */
        settle(s);
        uint64_t revision = s->world->revision;
        for (size_t i = 0; i < COUNT_OF(kinds); i++) check_kind(s, kinds[i]);
        fixture_fail_over(s);
        settle(s);
        for (size_t i = 0; i < COUNT_OF(kinds); i++)
            assert_in_range(world_changed(s->world, kinds[i]), 0, revision);
    }
    fixture_close(s);
}

static void a_new_leader_finds_nothing_to_correct(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 8; seed++) run(seed);
}

struct ranker {
    struct subscriber subscriber;
    struct pod_ranking ranking;
};

static void ranker_changed(struct subscriber *sub, const struct change *c)
{
    struct pod_ranking *r = &container_of(sub, struct ranker, subscriber)->ranking;
    if (change_object(c)->id->kind != kind_pod) return;
    if (c->after)
        pod_ranking_put(r, c->after);
    else
        pod_ranking_remove(r, c->before);
}

static void the_incremental_ranking_equals_a_sort(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    struct ranker r = {.subscriber.changed = ranker_changed};
    struct object *pods[300];
    size_t count = 0;
    world_subscribe(s->world, &r.subscriber);
    for (size_t i = 0; i < COUNT_OF(pods); i++) {
        create(s, kind_pod, mem_printf("{'metadata':{'name':'p%zu'}}", i));
        struct command *c = fixture_command_on(i % 4 ? COMMAND_BIND : COMMAND_DELETE, kind_pod,
                                               pick_name(s, kind_pod));
        c->node = istr_of((char[]){(char)('a' + pick(s, 20)), 0});
        c->grace_s = 0;
        fixture_send(s, c);
        report_pod(s);
    }
    list_remove(&r.subscriber.link);
    for (struct actor *a = world_first(s->world, kind_pod, NULL); a; a = world_next(a, NULL))
        pods[count++] = a->object;
    pods_rank(pods, count);
    for (size_t i = 0; i < count; i++) assert_ptr_equal(pod_ranking_take(&r.ranking), pods[i]);
    assert_null(pod_ranking_take(&r.ranking));
    for (size_t i = 0; i < count; i++) pod_ranking_remove(&r.ranking, pods[i]);
    assert_int_equal(r.ranking.taken + r.ranking.nodes.count, 0);
    pod_ranking_clear(&r.ranking);
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_leader_finds_nothing_to_correct),
        cmocka_unit_test(the_incremental_ranking_equals_a_sort),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
