/* The gateway for nodes over real TLS links. */
#include "master/nodes/gateway_fixture.h"

static void a_node_with_a_token_joins_and_gets_its_pods_with_decrypted_secrets(void **state)
{
    struct door *d = *state;
    fixture_create(d->s, kind_secret,
                   "{'metadata':{'name':'key','namespace':'default'},'data':{'k':'c2VhbGVk'}}");
    fixture_create(d->s, kind_pod,
                   "{'metadata':{'name':'web','namespace':'default'},'spec':{'nodeName':'n1','"
                   "containers':[{'name':'a',"
                   "'image':'i','envFrom':[{'secretRef':{'name':'key'}}]}]}}");
    struct node_message m = hello("second");
    node_hello(d, &m);
    UNTIL(d, d->synced);
    assert_int_equal(d->welcomed, 1);
    assert_int_equal(d->pods, 1);
    assert_int_equal(d->secret.len, 8);
    assert_memory_equal(d->secret.data, "b3BlbmVk", 8);
    assert_non_null(fixture_get(d->s, kind_node, "n1"));
    struct object *pod = fixture_get(d->s, kind_pod, "web");
    struct doc *status = fixture_doc("{'phase':'Running'}");
    node_send(d, &(struct node_message){.type = NODE_MESSAGE_POD_STATUS,
                                        .ns = STR("default"),
                                        .name = STR("web"),
                                        .uid = pod->id->uid,
                                        .revision = pod->revision,
                                        .status = {status->own, status->len}});
    UNTIL(d, mp_is(status_path(fixture_get(d->s, kind_pod, "web")->status, "phase"), "Running"));
    doc_unref(status);
    link_close(d->link, E_CLOSED, "over");
    UNTIL(d, remotes_connected(d->remotes) == 0);
}

#define POD_WITH_KEY(name)                                                                         \
    "{'metadata':{'name':'" name "','namespace':'default'},'spec':{'nodeName':'n1','containers':[" \
    "{'name':'a','image':'i','envFrom':[{'secretRef':{'name':'key'}}]}]}}"

static void a_secret_of_many_pods_is_decrypted_once_for_each_version(void **state)
{
    struct door *d = *state;
    fixture_create(d->s, kind_secret,
                   "{'metadata':{'name':'key','namespace':'default'},'data':{'k':'c2VhbGVk'}}");
    fixture_create(d->s, kind_pod, POD_WITH_KEY("one"));
    fixture_create(d->s, kind_pod, POD_WITH_KEY("two"));
    fixture_create(d->s, kind_pod, POD_WITH_KEY("three"));
    struct node_message m = hello("first");
    node_hello(d, &m);
    UNTIL(d, d->synced);
    assert_int_equal(d->pods, 3);
    assert_int_equal(d->secret.len, 24); /* each pod got the Secret */
    assert_int_equal(d->opened, 1);
    fixture_edit(d->s, kind_secret, "key", "data", "{'k':'b3RoZXI='}");
    fixture_turn(d->s);
    UNTIL(d, d->pods == 6);
    assert_int_equal(d->opened, 2);
    link_close(d->link, E_CLOSED, "over");
    UNTIL(d, d->closed == 1);
}

static void a_secret_that_cannot_be_decrypted_is_not_taken_for_a_missing_one(void **state)
{
    struct door *d = *state;
    fixture_create(d->s, kind_secret,
                   "{'metadata':{'name':'key','namespace':'default'},'data':{'k':'c2VhbGVk'}}");
    fixture_create(d->s, kind_pod, POD_WITH_KEY("one"));
    d->other_key = true;
    struct node_message m = hello("first");
    node_hello(d, &m);
    UNTIL(d, d->synced);
    assert_int_equal(d->pods, 1);
    assert_int_equal(d->without_needs, 1);
    link_close(d->link, E_CLOSED, "over");
    UNTIL(d, d->closed == 1);
}

static void a_wrong_token_is_refused_with_the_reason(void **state)
{
    struct door *d = *state;
    static const char *const wrong[] = {"third", "", "# who may join", "firs", "first "};
    for (unsigned i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        struct node_message m = hello(wrong[i]);
        d->refused[0] = '\0';
        node_hello(d, &m);
        UNTIL(d, d->closed == i + 1);
        assert_string_equal(d->refused, "the join token is wrong");
    }
    assert_null(fixture_get(d->s, kind_node, "n1"));
}

static void no_node_joins_with_a_withdrawn_token(void **state)
{
    struct door *d = *state;
    door_write_tokens(d, "only-this-one\n");
    struct node_message m = hello("first");
    node_hello(d, &m);
    UNTIL(d, d->closed == 1);
    assert_string_equal(d->refused, "the join token is wrong");
    m = hello("only-this-one");
    node_hello(d, &m);
    UNTIL(d, d->synced == 1);
    link_close(d->link, E_CLOSED, "over");
    UNTIL(d, d->closed == 2);
}

static void clients_that_do_not_speak_the_protocol_are_disconnected(void **state)
{
    struct door *d = *state;
    struct node_message beat = {.type = NODE_MESSAGE_HEARTBEAT}, old = hello("first"),
                        bad = hello("first");
    node_hello(d, &beat);
    UNTIL(d, d->closed == 1);
    assert_string_equal(d->refused, "the first message must be the handshake");
    old.version = 99;
    node_hello(d, &old);
    UNTIL(d, d->closed == 2);
    assert_non_null(strstr(d->refused, "another version"));
    bad.name = STR("Not/A/Name");
    node_hello(d, &bad);
    UNTIL(d, d->closed == 3);
    assert_non_null(strstr(d->refused, "DNS subdomain"));
    buf_clear(&d->first);
    buf_puts(&d->first, "garbage");
    node_connect(d);
    UNTIL(d, d->closed == 4);
    assert_non_null(strstr(d->refused, "msgpack"));
}

static void a_node_must_not_send_messages_of_a_master(void **state)
{
    struct door *d = *state;
    struct node_message m = hello("first");
    node_hello(d, &m);
    UNTIL(d, d->synced == 1);
    node_send(d, &(struct node_message){.type = NODE_MESSAGE_SYNCED});
    UNTIL(d, d->closed == 1);
    assert_string_equal(d->refused, "unexpected message type from a node");
}

/* Else every `kubectl describe node` would fail from then on. */
static void a_node_that_reports_nonsense_is_refused_and_not_stored(void **state)
{
    struct door *d = *state;
    struct node_message m = hello("first");
    struct doc *bad[] = {fixture_doc("{'capacity':{'cpu':'lots'}}"),
                         fixture_doc("{'conditions':[{'type':'Ready','status':true}]}"),
                         fixture_doc("{'allocatable':{'memory':'-1'}}")};
    static const char *const fields[] = {"status.capacity", "status.conditions",
                                         "status.allocatable"};
    for (unsigned i = 0; i < 3; i++) {
        m.status = (struct str){bad[i]->own, bad[i]->len};
        node_hello(d, &m);
        UNTIL(d, d->closed == i + 1);
        assert_non_null(strstr(d->refused, fields[i]));
        doc_unref(bad[i]);
    }
    assert_null(fixture_get(d->s, kind_node, "n1"));
}

/* Else clients in Go could list no pods any more. The node must go on: it has others. */
static void an_invalid_report_on_a_pod_is_refused_alone(void **state)
{
    struct door *d = *state;
    fixture_create(d->s, kind_pod,
                   "{'metadata':{'name':'web','namespace':'default'},'spec':{'nodeName':'n1',"
                   "'containers':[{'name':'a','image':'i'}]}}");
    struct node_message m = hello("first");
    node_hello(d, &m);
    UNTIL(d, d->synced);
    static const struct {
        const char *status, *says;
    } cases[] = {
        {"{'phase':5}", "pod status of default/web refused: phase: expected a string"},
        {"{'startTime':'yesterday'}", "startTime: \"yesterday\" is not an RFC 3339 time"},
        {"{'containerStatuses':[{'name':'a','restartCount':'many'}]}", "[0].restartCount"},
        {"{'conditions':{}}", "conditions: expected a list"},
    };
    struct object *pod = fixture_get(d->s, kind_pod, "web");
    m = (struct node_message){.type = NODE_MESSAGE_POD_STATUS,
                              .ns = STR("default"),
                              .name = STR("web"),
                              .uid = pod->id->uid,
                              .revision = pod->revision};
    for (unsigned i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct doc *bad = fixture_doc(cases[i].status);
        d->said[0] = '\0';
        m.status = (struct str){bad->own, bad->len};
        node_send(d, &m);
        UNTIL(d, d->said[0]);
        if (!strstr(d->said, cases[i].says)) fail_msg("%s", d->said);
        doc_unref(bad);
    }
    struct doc *good = fixture_doc("{'phase':'Running'}");
    m.status = (struct str){good->own, good->len};
    node_send(d, &m);
    UNTIL(d, mp_is(status_path(fixture_get(d->s, kind_pod, "web")->status, "phase"), "Running"));
    assert_int_equal(d->closed, 0);
    doc_unref(good);
}

static void an_invalid_event_is_refused_alone(void **state)
{
    struct door *d = *state;
    struct node_message m = hello("first");
    node_hello(d, &m);
    UNTIL(d, d->synced);
    struct doc *bad = fixture_doc("{'involvedObject':{'namespace':'other'},'count':1}"),
               *good = fixture_doc("{'involvedObject':{'namespace':'default'},'count':1}");
    m = (struct node_message){.type = NODE_MESSAGE_EVENT,
                              .ns = STR("default"),
                              .name = STR("bad"),
                              .body = {bad->own, bad->len}};
    node_send(d, &m);
    UNTIL(d, d->said[0]);
    assert_non_null(strstr(d->said, "event of default/bad refused: involvedObject.namespace"));
    struct doc *mistyped =
        fixture_doc("{'metadata':{},'involvedObject':{'namespace':'default'},'count':'1'}");
    d->said[0] = '\0';
    m.body = (struct str){mistyped->own, mistyped->len};
    node_send(d, &m);
    UNTIL(d, d->said[0]);
    assert_non_null(strstr(d->said, "count: expected an integer"));
    doc_unref(mistyped);
    m.name = STR("good");
    m.body = (struct str){good->own, good->len};
    node_send(d, &m);
    UNTIL(d, fixture_get(d->s, kind_event, "good"));
    assert_null(fixture_get(d->s, kind_event, "bad"));
    assert_int_equal(d->closed, 0);
    doc_unref(bad);
    doc_unref(good);
}

/* Pods trust these to tell nodes that an administrator chose. */
static void a_new_node_cannot_give_itself_trusted_labels(void **state)
{
    struct door *d = *state;
    struct doc *labels =
        fixture_doc("{'metadata':{'labels':{'x.node-restriction.kubernetes.io/a':'b'}}}");
    struct node_message m = hello("first");
    m.body = (struct str){labels->own, labels->len};
    node_hello(d, &m);
    UNTIL(d, d->closed == 1);
    assert_non_null(strstr(d->refused, "is not allowed to set the following labels"));
    assert_null(fixture_get(d->s, kind_node, "n1"));
    doc_unref(labels);
}

static void only_a_new_node_is_refused_for_its_labels(void **state)
{
    struct door *d = *state;
    struct doc *labels = fixture_doc("{'metadata':{'labels':{'a b':'c'}}}");
    struct node_message m = hello("first");
    m.body = (struct str){labels->own, labels->len};
    node_hello(d, &m);
    UNTIL(d, d->closed == 1);
    assert_non_null(strstr(d->refused, "metadata.labels"));
    assert_int_equal(d->welcomed, 0);
    assert_null(fixture_get(d->s, kind_node, "n1"));
    fixture_create(d->s, kind_node, "{'metadata':{'name':'n1'}}");
    node_hello(d, &m);
    UNTIL(d, d->synced == 1);
    struct doc *bad = fixture_doc("{'capacity':{'cpu':'lots'}}");
    node_send(d, &(struct node_message){.type = NODE_MESSAGE_NODE_STATUS,
                                        .status = {bad->own, bad->len}});
    UNTIL(d, d->closed == 2);
    assert_non_null(strstr(d->refused, "status.capacity"));
    doc_unref(labels);
    doc_unref(bad);
}

static void usage_is_kept_for_the_leader(void **state)
{
    struct door *d = *state;
    struct node_message m = hello("first");
    struct usage_sample sample = {.cpu = 500};
    buf_auto struct buf usage = BUF_INIT;
    usage_write(10000, &sample, 1, &usage);
    node_hello(d, &m);
    UNTIL(d, d->synced == 1);
    struct node_message beat = {.type = NODE_MESSAGE_HEARTBEAT, .usage = {usage.data, usage.len}};
    struct usage_table *table = system_usage(d->s->system);
    node_send(d, &beat);
    UNTIL(d, usage_table_get(table, istr_of("n1"), d->s->now_ms));
    struct usage_report *r = usage_table_get(table, istr_of("n1"), d->s->now_ms);
    assert_int_equal(r->stats[0].cpu, 500);
    assert_null(usage_table_get(table, istr_of("n1"), d->s->now_ms + USAGE_FRESH_MS + 1));
    system_lead(d->s->system, false);
    assert_null(usage_table_get(table, istr_of("n1"), d->s->now_ms));
    UNTIL(d, d->closed == 1);
    system_lead(d->s->system, true);
    node_hello(d, &m);
    UNTIL(d, d->synced == 2);
    buf_clear(&usage);
    mp_put_array(&usage, 2), mp_put_int(&usage, 1), mp_put_int(&usage, 1);
    beat.usage = (struct str){usage.data, usage.len};
    node_send(d, &beat);
    UNTIL(d, d->closed == 2);
    assert_non_null(strstr(d->refused, "report of CPU and memory is malformed"));
}

static void a_node_that_wants_it_gets_access_to_the_api(void **state)
{
    struct door *d = *state;
    struct node_message m = hello("first");
    node_hello(d, &m);
    UNTIL(d, d->synced == 1);
    assert_int_equal(d->grants, 0); /* an older agent would not understand it */
    link_close(d->link, E_CLOSED, "over");
    UNTIL(d, d->closed == 1);
    m.wants_api = 1;
    node_hello(d, &m);
    UNTIL(d, d->synced == 2);
    assert_int_equal(d->grants, 1);
    assert_non_null(strstr(d->access.data, "\"sub\":\"system:node:n1\"} m1:6443 m2:6443"));
    struct node_link *nl = container_of(d->gateway->links.next, struct node_link, all);
    uint64_t due = nl->renew_ms;
    node_access_renew(nl, due - 1);
    assert_int_equal(nl->renew_ms, due);
    node_access_renew(nl, due);
    UNTIL(d, d->grants == 2);
    link_close(d->link, E_CLOSED, "over");
    UNTIL(d, d->closed == 2);
}

static void a_node_is_refused_without_the_others_on_its_connection(void **state)
{
    struct door *d = *state;
    struct node_message good = hello("first"), bad = hello("third");
    d->pool = link_pool_new(&d->loop, 10);
    node_hello(d, &good);
    UNTIL(d, d->synced == 1);
    struct link *first = d->link;
    bad.name = STR("n2");
    node_hello(d, &bad);
    assert_string_equal(link_address(d->link), link_address(first));
    UNTIL(d, d->closed == 1);
    assert_string_equal(d->refused, "the join token is wrong");
    assert_int_equal(remotes_connected(d->remotes), 1);
    fixture_create(d->s, kind_pod,
                   "{'metadata':{'name':'web','namespace':'default'},'spec':{'nodeName':'n1',"
                   "'containers':[{'name':'a','image':'i'}]}}");
    UNTIL(d, d->pods == 1);
    link_close(first, E_CLOSED, "over");
    UNTIL(d, remotes_connected(d->remotes) == 0);
}

/* Its token was one for the deleted object. */
static void a_node_whose_object_was_created_again_gets_a_new_token(void **state)
{
    struct door *d = *state;
    struct node_message m = hello("first");
    m.wants_api = 1;
    node_hello(d, &m);
    UNTIL(d, d->synced == 1);
    assert_int_equal(d->grants, 1);
    fixture_delete(d->s, kind_node, "n1");
    assert_int_equal(d->resends, 0);
    fixture_create(d->s, kind_node, "{'metadata':{'name':'n1'}}");
    UNTIL(d, d->grants == 2 && d->resends == 1);
    assert_int_equal(d->closed, 0);
}

int main(void)
{
    trace_level = TRACE_ERROR;
#define STORY(name) cmocka_unit_test_setup_teardown(name, door_open, door_close)
    const struct CMUnitTest tests[] = {
        STORY(a_node_with_a_token_joins_and_gets_its_pods_with_decrypted_secrets),
        STORY(a_secret_of_many_pods_is_decrypted_once_for_each_version),
        STORY(a_secret_that_cannot_be_decrypted_is_not_taken_for_a_missing_one),
        STORY(a_wrong_token_is_refused_with_the_reason),
        STORY(no_node_joins_with_a_withdrawn_token),
        STORY(clients_that_do_not_speak_the_protocol_are_disconnected),
        STORY(a_node_must_not_send_messages_of_a_master),
        STORY(a_node_that_reports_nonsense_is_refused_and_not_stored),
        STORY(usage_is_kept_for_the_leader),
        STORY(an_invalid_report_on_a_pod_is_refused_alone),
        STORY(an_invalid_event_is_refused_alone),
        STORY(a_new_node_cannot_give_itself_trusted_labels),
        STORY(only_a_new_node_is_refused_for_its_labels),
        STORY(a_node_that_wants_it_gets_access_to_the_api),
        STORY(a_node_whose_object_was_created_again_gets_a_new_token),
        STORY(a_node_is_refused_without_the_others_on_its_connection),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    jwt_key_free(account_key);
    return failed;
}
