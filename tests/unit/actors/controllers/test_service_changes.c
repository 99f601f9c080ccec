/* Endpoints, EndpointSlices and disruption budgets follow random changes, also when their work is interrupted. */
#include "actors/selected_pods.h"

#include "proto/object/pod.h"

static const char service[] = "{'metadata':{'name':'web'},'spec':{'selector':{'app':'web'},"
                              "'ports':[{'port':80,'targetPort':'web'}]}}";

static unsigned random_below(struct fixture *s, size_t limit)
{
    return (unsigned)((fixture_random64(s) >> 16) % limit);
}

static void change_pods(struct fixture *s, unsigned size)
{
    unsigned what = random_below(s, 7), first = random_below(s, size);
    unsigned count = 1 + random_below(s, random_below(s, 6) ? 3 : size / 3);
    for (unsigned n = first; n < first + count; n++) {
        mem_auto char *name = mem_printf("p%u", n);
        if (what < 2) selected_remove(s, n);
        if (what == 1 || what == 2) selected_add(s, n, "web", n % 9 ? 80 : 81);
        if (what == 3) selected_set_ready(s, n, random_below(s, 2));
        if (what < 4 || n > first + 2 || !fixture_has(s, kind_pod, name)) continue;
        if (what == 4)
            fixture_delete(s, kind_pod, name);
        else
            fixture_edit(s, kind_pod, name, "metadata.labels.app", what == 5 ? "'db'" : "'web'");
    }
}

static void damage_slice(struct fixture *s)
{
    struct actor *first = world_first(s->world, kind_endpointslice, NULL), *a = first;
    if (!a) return;
    for (unsigned n = random_below(s, world_count(s->world, a->kind)); n; n--)
        a = world_next(a, NULL);
    bool copies = random_below(s, 2);
    struct command *c =
        fixture_command_on(copies ? COMMAND_UPDATE : COMMAND_DELETE, a->kind, a->name);
    if (copies) c->body = doc_ref(first->object->body);
    system_send(s->system, c);
}

static void change_something(struct fixture *s, unsigned size)
{
    static const struct {
        const char *path, *values[2];
    } edits[] = {
        {"spec.selector", {"{'app':'web'}", "{'tier':'all'}"}},
        {"spec.ports", {"[{'port':80,'targetPort':'web'}]", "[{'port':90}]"}},
        {"spec.trafficDistribution", {"'PreferClose'", "'PreferSameNode'"}},
        {"metadata.labels", {"{'a':'b'}", "{}"}},
    };
    unsigned what = random_below(s, 24), side = random_below(s, 2);
    if (what < COUNT_OF(edits)) {
        fixture_edit(s, kind_service, "web", edits[what].path, edits[what].values[side]);
    } else if (what == 4) {
        fixture_edit(s, kind_service, "web", "spec.selector", side ? "{}" : "{'app':'db'}");
        fixture_advance(s, random_below(s, 400));
        fixture_edit(s, kind_service, "web", "spec.selector", "{'app':'web'}");
    } else if (what == 5) {
        fixture_edit(s, kind_node, "n1", "metadata.labels",
                     side ? "{'topology.kubernetes.io/zone':'east'}" : "{}");
    } else if (what < 8) {
        damage_slice(s);
    } else {
        change_pods(s, size);
    }
}

static const struct object *pod_of(struct fixture *s, struct mp endpoint)
{
    struct uid uid;
    assert_true(uid_parse(mp_str(mp_path(endpoint, "targetRef.uid")), &uid));
    const struct actor *a = world_by_uid(s->world, &uid);
    assert_non_null(a);
    return a->object;
}

static void check_against_pods(struct fixture *s)
{
    bool takes_all =
        mp_is(doc_path(fixture_get(s, kind_service, "web")->body, "spec.selector.tier"), "all");
    struct map missing = {0};
    unsigned ready = 0, active = 0, listed_ready = 0, listed_unready = 0;
    for (struct actor *a = world_first(s->world, kind_pod, NULL); a; a = world_next(a, NULL)) {
        if (!takes_all && !mp_is(mp_get(object_labels(a->object), "app"), "web")) continue;
        map_put(&missing, a->name, a->name_len, a);
        active += !a->object->deleted_s;
        ready += !a->object->deleted_s && pod_is_ready(a->object);
    }
    for (struct actor *a = world_first(s->world, kind_endpointslice, NULL); a;
         a = world_next(a, NULL)) {
        struct mp endpoints = doc_path(a->object->body, "endpoints");
        assert_in_range(endpoints.count, active > 0, 100);
        for (struct mp_iter it = mp_items(endpoints); mp_iter_next(&it);) {
            const struct object *pod = pod_of(s, it.value);
            assert_non_null(map_del(&missing, pod->id->name, pod->id->name_len));
            assert_int_equal(mp_bool(mp_path(it.value, "conditions.ready"), false),
                             !pod->deleted_s && pod_is_ready(pod));
        }
    }
    assert_int_equal(missing.count, 0);
    map_free(&missing);
    struct mp subsets = doc_path(fixture_get(s, kind_endpoints, "web")->body, "subsets");
    for (struct mp_iter it = mp_items(subsets); mp_iter_next(&it);) {
        listed_unready += mp_get(it.value, "notReadyAddresses").count;
        for (struct mp_iter a = mp_items(mp_get(it.value, "addresses")); mp_iter_next(&a);
             listed_ready++)
            assert_true(pod_is_ready(pod_of(s, a.value)));
    }
    assert_int_equal(listed_ready, ready < 1000 ? ready : 1000);
    assert_int_equal(listed_ready + listed_unready, active < 1000 ? active : 1000);
}

static void follow_changes(unsigned size, unsigned rounds, bool has_short_turns)
{
    struct fixture *s = selected_open_with(size);
    s->has_short_turns = has_short_turns;
    fixture_create(s, kind_service, service);
    fixture_create(s, kind_by_key(STR("poddisruptionbudgets.policy")),
                   "{'metadata':{'name':'b'},'spec':{'minAvailable':1,"
                   "'selector':{'matchLabels':{'app':'web'}}}}");
    for (unsigned round = 1; round <= rounds; round++) {
        for (unsigned n = random_below(s, 6); n < 6; n++) {
            change_something(s, size);
            fixture_advance(s, random_below(s, 150));
        }
        selected_settle(s);
        check_against_pods(s);
        if (round % 3 == 0) selected_assert_quiet_failover(s);
    }
    fixture_delete(s, kind_service, "web");
    selected_settle(s);
    assert_int_equal(world_count(s->world, kind_endpointslice), 0);
    fixture_free(s);
}

static void services_follow_random_changes(void **state)
{
    (void)state;
    for (unsigned is_short = 0; is_short < 2; is_short++) {
        follow_changes(36, 60, is_short);
        follow_changes(300, 30, is_short);
        follow_changes(1100, 12, is_short);
    }
}

static void no_endpoint_is_missing_while_slices_are_replaced(void **state)
{
    (void)state;
    struct fixture *s = selected_open_with(500);
    fixture_create(s, kind_service, service);
    selected_settle(s);
    s->has_short_turns = true;
    fixture_edit(s, kind_service, "web", "spec.ports", "[{'port':90}]");
    for (unsigned turn = 0; turn < 200; turn++) {
        fixture_turn(s);
        assert_true(world_count(s->world, kind_endpointslice) >= 5);
    }
    /* The clock stood still, so no pause has delayed the writes. */
    for (struct actor *a = world_first(s->world, kind_endpointslice, NULL); a;
         a = world_next(a, NULL))
        assert_int_equal(mp_i64(mp_get(mp_at(doc_path(a->object->body, "ports"), 0), "port"), 0),
                         90);
    fixture_free(s);
}

static void refused_slices_do_not_hold_back_the_others(void **state)
{
    (void)state;
    const struct kind *quotas = kind_by_key(STR("resourcequotas"));
    struct fixture *s = selected_open_with(500);
    fixture_create(s, quotas,
                   "{'metadata':{'name':'q'},'spec':{'hard':"
                   "{'count/endpointslices.discovery.k8s.io':'1'}}}");
    selected_settle(s);
    s->has_short_turns = true;
    fixture_create(s, kind_service, service);
    selected_settle(s);
    assert_int_equal(world_count(s->world, kind_endpointslice), 1);
    fixture_advance(s, 20000); /* The delay between retries grows meanwhile. */
    selected_set_ready(s, 0, false);
    fixture_advance(s, 500);
    const struct object *slice = world_first(s->world, kind_endpointslice, NULL)->object;
    struct mp first = mp_at(doc_path(slice->body, "endpoints"), 0);
    assert_false(mp_bool(mp_path(first, "conditions.ready"), true));
    fixture_delete(s, quotas, "q");
    s->now_ms += 70000;
    selected_settle(s);
    check_against_pods(s);
    fixture_free(s);
}

static void a_budget_follows_random_changes_of_deployments(void **state)
{
    (void)state;
    const struct kind *budgets = kind_by_key(STR("poddisruptionbudgets.policy"));
    struct fixture *s = selected_open();
    unsigned replicas[30] = {0};
    fixture_create(s, budgets,
                   "{'metadata':{'name':'b'},'spec':{'maxUnavailable':1,'selector':{}}}");
    for (unsigned round = 1, sum = 0; round <= 90; round++) {
        unsigned n = random_below(s, COUNT_OF(replicas)), next = random_below(s, 4);
        mem_auto char *name = mem_printf("d%u", n);
        mem_auto char *text = mem_printf(
            "{'metadata':{'name':'%s'},'spec':{'replicas':%u,'selector':{'matchLabels':{'a':'%s'}},"
            "'strategy':{'type':'RollingUpdate','rollingUpdate':{'maxSurge':1,'maxUnavailable':0}},"
            "'template':{'metadata':{'labels':{'a':'%s'}},'spec':{'containers':"
            "[{'name':'c','image':'i%u'}]}}}}",
            name, next, name, name, random_below(s, 2));
        s->has_short_turns = round % 2;
        if (next)
            fixture_send(s, fixture_command(replicas[n] ? COMMAND_UPDATE : COMMAND_CREATE,
                                            kind_deployment, text));
        else
            fixture_delete(s, kind_deployment, name);
        sum = sum + next - replicas[n];
        replicas[n] = next;
        if (round % 15 == 0) fixture_fail_over(s);
        selected_settle(s);
        assert_int_equal(fixture_status(fixture_get(s, budgets, "b"), "expectedPods"), sum);
    }
    fixture_free(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(services_follow_random_changes),
        cmocka_unit_test(no_endpoint_is_missing_while_slices_are_replaced),
        cmocka_unit_test(refused_slices_do_not_hold_back_the_others),
        cmocka_unit_test(a_budget_follows_random_changes_of_deployments),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
