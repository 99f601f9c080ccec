/* The smaller controllers reach the same results when their work is spread over many turns. */
#include "actors/account_tokens.h"

#include "actors/controllers/numbered_objects.h"

#define ROLE(labels, rest)                                                                         \
    "clusterroles.rbac.authorization.k8s.io {'metadata':{'name':'r#','labels':{" labels "}}," rest \
    "}"
#define AGGREGATE(selector)                                                                        \
    OBJECT("clusterroles.rbac.authorization.k8s.io", "all#",                                       \
           ",'aggregationRule':{'clusterRoleSelectors':[" selector "]}")

static void create_many(struct fixture *s, const char *object, unsigned count)
{
    for (unsigned i = 0; i < count; i++)
        system_send(s->system, command_for(COMMAND_CREATE, object, i));
    settle(s);
}

static void send_unchecked(struct fixture *s, enum command_op op, const char *object,
                           unsigned number)
{
    struct command *c = command_for(op, object, number);
    c->done = NULL;
    system_send(s->system, c);
    fixture_turn(s);
}

/* Events are left out, because a new leader repeats warnings. */
static const struct kind *kind_written_after(struct fixture *s, uint64_t revision)
{
    for (unsigned i = 0; i < kind_count(); i++)
        if (kind_at(i) != kind_event && world_changed(s->world, kind_at(i)) > revision)
            return kind_at(i);
    return NULL;
}

static void change_randomly(struct fixture *s)
{
    static const char *const objects[] = {
        AGENT,
        KUBELET,
        PROXY,
        GATEWAY,
        ROUTE,
        ROUTE,
        VOLUME,
        CLAIM(""),
        USER("n#"),
        USER("n1"),
        CRD,
        SERVICE(",'type':'LoadBalancer'"),
        QUOTA("1#"),
        OBJECT("serviceaccounts", "a#", ""),
        ("secrets {'metadata':{'name':'t#','annotations':{'" TOKEN_ACCOUNT
         "':'a#'}},'type':'" TOKEN_TYPE "'}"),
        ROLE("'to':'a'", "'rules':[{'verbs':['a#']}]"),
        ROLE("'to':'b'", "'rules':[{'verbs':['b#']}]"),
        AGGREGATE("{'matchLabels':{'to':'a'}}"),
        AGGREGATE("{'matchExpressions':[{'key':'to','operator':'Exists'}]}"),
    };
    static const enum command_op ops[] = {COMMAND_CREATE, COMMAND_CREATE, COMMAND_UPDATE,
                                          COMMAND_DELETE};
    const char *object = objects[fixture_random64(s) % COUNT_OF(objects)];
    enum command_op op = ops[fixture_random64(s) % COUNT_OF(ops)];
    /* An update from the template would undo a binding. */
    if (op == COMMAND_UPDATE && str_starts(str_of(object), "persistentvolume")) return;
    send_unchecked(s, op, object, (unsigned)(fixture_random64(s) % 6));
}

static void a_new_leader_agrees_with_the_indexes(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 12; seed++) {
        struct fixture *s = open_fixture();
        create_many(s, POOL("198.18.0.0/31"), 1);
        create_many(s, NODE, 6);
        s->seed = seed;
        s->has_short_turns = seed % 2;
        for (unsigned round = 0; round < 4; round++) {
            fixture_fail_over(s);
            for (unsigned i = 0; i < 150; i++) change_randomly(s);
            for (unsigned i = 0; i < 12; i++) settle(s);
            uint64_t revision = s->world->revision;
            fixture_fail_over(s);
            settle(s);
            const struct kind *written = kind_written_after(s, revision);
            if (written)
                fail_msg("seed %u, round %u: the new leader wrote %s", seed, round, written->key);
        }
        fixture_close(s);
    }
}

static bool is_ready(struct fixture *s, const char *node)
{
    return status_condition_is_true(fixture_get(s, kind_node, node)->status, "Ready");
}

static void catching_up_does_not_count_against_nodes(void **state)
{
    (void)state;
    struct controller_times times = fixture_times;
    times.node_grace_ms = 1000;
    struct fixture *s = fixture_open_as(&times, &(struct system_options){.catch_up_objects = 1});
    buf_auto struct buf names = BUF_INIT;
    create_many(s, NODE, 300);
    fixture_fail_over(s);
    controllers_node_heartbeat(s->controllers, istr_of("n99"), s->now_ms);
    fixture_advance(s, 3800); /* The nodes are delivered in the first three seconds. */
    assert_int_equal(controllers_awaited_nodes(s->controllers, &names), 299);
    assert_non_null(world_get(s->world, kind_lease, istr_of("kube-node-lease"), STR("n99")));
    assert_true(is_ready(s, "n0") && is_ready(s, "n99"));
    fixture_advance(s, 600);
    assert_false(is_ready(s, "n0") || is_ready(s, "n99"));
    fixture_close(s);
}

static void create_pod_later(struct fixture *s, unsigned number, struct outcome *out)
{
    struct command *c = command_for(COMMAND_CREATE, POD(""), number);
    c->done = fixture_record;
    c->data = out;
    system_send(s->system, c);
    assert_false(out->done);
}

static void a_large_namespace_is_counted_in_steps(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    create_many(s, POD(""), 5000);
    s->has_short_turns = true;
    send_unchecked(s, COMMAND_CREATE, QUOTA("4999"), 0);
    struct outcome abandoned = {0}, fits = {0}, exceeds = {0};
    create_pod_later(s, 5000, &abandoned);
    fixture_fail_over(s);
    assert_int_equal(abandoned.http, 503);
    create_pod_later(s, 5000, &fits);
    create_pod_later(s, 5001, &exceeds);
    send_unchecked(s, COMMAND_DELETE, POD(""), 0);   /* This pod has been counted. */
    send_unchecked(s, COMMAND_DELETE, POD(""), 999); /* This one has not. */
    settle(s);
    assert_true(mp_is(status_path(fixture_get(s, kind_quota, "q")->status, "used.pods"), "4999"));
    assert_int_equal(fits.http, 201);
    assert_int_equal(exceeds.http, 403);
    fixture_close(s);
}

static void a_large_namespace_is_emptied_in_steps(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    create_many(s, NAMESPACE, 1);
    create_many(s, HELD("configmaps", "ns0"), 700);
    create_many(s, "secrets {'metadata':{'name':'s#','namespace':'ns0'}}", 700);
    s->has_short_turns = true;
    send_unchecked(s, COMMAND_DELETE, NAMESPACE, 0);
    fixture_advance(s, 3000);
    struct mp remaining = status_condition(fixture_get(s, kind_namespace, "ns0")->status,
                                           "NamespaceContentRemaining");
    assert_true(mp_is(mp_get(remaining, "message"),
                      "Some resources are remaining: configmaps. has 700 resource instances"));
    fixture_close(s);
}

static void a_new_leader_deletes_all_pods_of_a_missing_node(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    create_many(s, POD(",'nodeName':'missing'"), 1200);
    fixture_fail_over(s);
    fixture_advance(s, fixture_times.gone_node_ms + 1000);
    assert_int_equal(world_count(s->world, kind_pod), 0);
    fixture_close(s);
}

static void a_quota_is_counted_without_its_controller(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    create_many(s, POD(""), 3000);
    controllers_stop(s->controllers);
    for (int dry_run = 0; dry_run < 2; dry_run++) {
        send_unchecked(s, COMMAND_CREATE, QUOTA("3000"), 0);
        struct command *c = command_for(COMMAND_CREATE, POD(""), 3000);
        c->dry_run = dry_run;
        assert_int_equal(fixture_send(s, c).http, 403);
        send_unchecked(s, COMMAND_DELETE, QUOTA("3000"), 0);
    }
    fixture_close(s);
}

static void a_missing_node_is_forgotten_with_its_volume(void **state)
{
    (void)state;
    static const char released[] =
        "persistentvolumes {'metadata':{'name':'v#','annotations':{'logship.io/node':'n0',"
        "'pv.kubernetes.io/provisioned-by':'logship.io/local-path'}},"
        "'spec':{'local':{'path':'pvc-#'},'persistentVolumeReclaimPolicy':'Delete',"
        "'claimRef':{'namespace':'default','name':'c','uid':'u'}}}";
    struct fixture *s = fixture_open(&fixture_times);
    for (unsigned absence = 0; absence < 2; absence++) {
        create_many(s, NODE, 1);
        send_unchecked(s, COMMAND_DELETE, NODE, 0);
        create_many(s, released, 1);
        assert_true(fixture_has(s, kind_pv, "v0"));
        fixture_advance(s, fixture_times.gone_node_ms + 16000);
        assert_false(fixture_has(s, kind_pv, "v0"));
    }
    fixture_close(s);
}

static void a_claim_is_bound_when_its_volume_is_replaced(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    create_many(s, VOLUME, 1);
    fixture_edit(s, kind_pv, "v0", "metadata.finalizers", "['a.example/b']");
    settle(s);
    fixture_delete(s, kind_pv, "v0");
    fixture_create(s, kind_pvc,
                   "{'metadata':{'name':'c'},'spec':{'volumeName':'v0','storageClassName':'',"
                   "'accessModes':['ReadWriteMany'],'resources':{'requests':{'storage':'1Gi'}}}}");
    settle(s);
    fixture_edit(s, kind_pv, "v0", "metadata.finalizers", "[]");
    create_many(s, VOLUME, 1);
    assert_true(mp_is(status_path(fixture_get(s, kind_pvc, "c")->status, "phase"), "Bound"));
    fixture_close(s);
}

static void nodes_are_awaited_before_they_are_delivered(void **state)
{
    (void)state;
    struct fixture *s =
        fixture_open_as(&fixture_times, &(struct system_options){.catch_up_objects = 1});
    create_many(s, NODE, 3);
    fixture_fail_over(s);
    controllers_node_heartbeat(s->controllers, istr_of("n1"), s->now_ms);
    for (unsigned turn = 0; turn < 5; turn++) {
        buf_auto struct buf names = BUF_INIT;
        assert_int_equal(controllers_awaited_nodes(s->controllers, &names), 2);
        assert_string_equal(names.data, "n0, n2");
        fixture_turn(s);
    }
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_leader_agrees_with_the_indexes),
        cmocka_unit_test(catching_up_does_not_count_against_nodes),
        cmocka_unit_test(a_large_namespace_is_counted_in_steps),
        cmocka_unit_test(a_large_namespace_is_emptied_in_steps),
        cmocka_unit_test(a_new_leader_deletes_all_pods_of_a_missing_node),
        cmocka_unit_test(a_quota_is_counted_without_its_controller),
        cmocka_unit_test(a_missing_node_is_forgotten_with_its_volume),
        cmocka_unit_test(a_claim_is_bound_when_its_volume_is_replaced),
        cmocka_unit_test(nodes_are_awaited_before_they_are_delivered),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
