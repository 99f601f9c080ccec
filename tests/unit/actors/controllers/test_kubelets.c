/* What the masters do for nodes that run Kubernetes' kubelet: pod ranges, endpoints for DNS, and figures of usage. */
#include "actors/volume_fixture.h"

#include "actors/system/api_call.h"
#include "proto/object/object_fields.h"

#define KUBELET "v1.34.3"
#define AGENT   "v1.36.0+logship.1"

/* The calls to kubelets that wait for an answer. */
static struct {
    struct api_caller caller;
    struct api_call *calls[300];
    unsigned count;
} kubelets;

static void take_call(struct api_caller *caller, struct api_call *c)
{
    (void)caller;
    assert_true(kubelets.count < COUNT_OF(kubelets.calls));
    kubelets.calls[kubelets.count++] = c;
}

/* Answers the latest call; without JSON it fails. */
static void answer(struct fixture *s, const char *json)
{
    assert_true(kubelets.count > 0);
    struct api_call *c = kubelets.calls[--kubelets.count];
    if (json)
        c->answer = fixture_doc(json);
    else
        error_set(&c->err, E_IO, "connection refused");
    api_call_end(c);
    fixture_advance(s, 10);
}

static int setup(void **state)
{
    kubelets.caller = (struct api_caller){take_call, STR("authority")};
    *state =
        fixture_open_as(&fixture_times, &(struct system_options){.api_caller = &kubelets.caller});
    return 0;
}

static int teardown(void **state)
{
    fixture_close(*state);
    while (kubelets.count) api_call_end(kubelets.calls[--kubelets.count]);
    return 0;
}

static char *node_status(const char *version, const char *ready)
{
    return mem_printf(
        "{'conditions':[{'type':'Ready','status':'%s'}],'nodeInfo':{'kubeletVersion':'%s'},"
        "'addresses':[{'type':'InternalIP','address':'192.0.2.7'}],"
        "'daemonEndpoints':{'kubeletEndpoint':{'Port':10250}}}",
        ready, version);
}

static void add_node(struct fixture *s, const char *name, const char *version, const char *ranges)
{
    mem_auto char *status = node_status(version, "True");
    mem_auto char *text = mem_printf(
        "{'metadata':{'name':'%s'},'spec':{'podCIDRs':[%s]},'status':%s}", name, ranges, status);
    fixture_create(s, kind_node, text);
}

static void set_ready(struct fixture *s, const char *name, const char *version, const char *ready)
{
    mem_auto char *status = node_status(version, ready);
    fixture_set_status(s, kind_node, name, status);
}

/* --- pod ranges --- */

static void assert_range(struct fixture *s, const char *node, const char *range)
{
    assert_field(mp_at(doc_path(fixture_get(s, kind_node, node)->body, "spec.podCIDRs"), 0), range);
}

static void kubelets_get_ranges_that_no_other_node_has(void **state)
{
    struct fixture *s = *state;
    add_node(s, "ours", AGENT, "'10.244.0.0/24'");
    add_node(s, "moved", KUBELET, "'10.244.1.0/24'");
    add_node(s, "with-a-plugin", AGENT, "");
    fixture_create_node(s, "made-by-hand");
    add_node(s, "k1", KUBELET, "");
    add_node(s, "k2", KUBELET, "");
    fixture_advance(s, 100);
    assert_range(s, "moved", "10.244.1.0/24");
    assert_range(s, "k1", "10.244.2.0/24");
    assert_field(doc_path(fixture_get(s, kind_node, "k1")->body, "spec.podCIDR"), "10.244.2.0/24");
    assert_range(s, "k2", "10.244.3.0/24");
    assert_range(s, "with-a-plugin", "");
    assert_range(s, "made-by-hand", "");
    set_ready(s, "made-by-hand", KUBELET, "False");
    fixture_advance(s, 100);
    assert_range(s, "made-by-hand", "10.244.4.0/24");
}

static void a_kubelet_waits_quietly_for_a_free_range(void **state)
{
    struct fixture *s = *state;
    add_node(s, "greedy", AGENT, "'10.244.0.0/16'");
    add_node(s, "k1", KUBELET, "");
    fixture_advance(s, 1000);
    assert_true(was_told(s, "k1", "CIDRNotAvailable", "Node k1 status is now: CIDRNotAvailable"));
    uint64_t entries = s->entries;
    fixture_advance(s, 3000);
    assert_int_equal(s->entries, entries);
    fixture_delete(s, kind_node, "greedy");
    fixture_advance(s, 10000);
    assert_range(s, "k1", "10.244.0.0/24");
}

/* --- DNS --- */

static void assert_servers(struct fixture *s, const char *family, const char *wanted)
{
    fixture_advance(s, 400);
    mem_auto char *name = mem_printf("kube-dns-nodes-%s", family);
    const struct object *slice =
        world_get(s->world, kind_endpointslice, istr_of("kube-system"), str_of(name));
    buf_auto struct buf all = BUF_INIT;
    assert_int_equal(slice != NULL, *wanted != '\0');
    if (!slice) return;
    for (struct mp_iter it = mp_items(doc_path(slice->body, "endpoints")); mp_iter_next(&it);) {
        struct str address = mp_str(mp_at(mp_get(it.value, "addresses"), 0));
        buf_printf(&all, "%s%.*s", all.len ? " " : "", STR_ARGS(address));
    }
    assert_string_equal(all.data, wanted);
    assert_field(mp_get(object_labels(slice), "kubernetes.io/service-name"), "kube-dns");
    assert_field(mp_get(mp_at(doc_path(slice->body, "ports"), 1), "name"), "dns-tcp");
}

static void kube_dns_leads_to_our_ready_nodes_while_there_is_a_kubelet(void **state)
{
    struct fixture *s = *state;
    add_node(s, "n1", AGENT, "'10.244.1.0/24','fd00:10:0:1::/64'");
    add_node(s, "n2", AGENT, "'10.244.2.0/24'");
    add_node(s, "n3", AGENT, "");
    assert_servers(s, "ipv4", "");
    add_node(s, "k1", KUBELET, "");
    assert_servers(s, "ipv4", "10.244.1.1 10.244.2.1");
    assert_servers(s, "ipv6", "fd00:10:0:1::1");
    set_ready(s, "n1", AGENT, "False");
    assert_servers(s, "ipv4", "10.244.2.1");
    assert_servers(s, "ipv6", "");
    fixture_delete(s, kind_node, "k1");
    assert_servers(s, "ipv4", "");
}

static void put_other_server(struct fixture *s, enum command_op op, const char *ready)
{
    mem_auto char *text = mem_printf("{'metadata':{'name':'other','namespace':'kube-system','"
                                     "labels':{'kubernetes.io/service-name':'kube-dns'}},"
                                     "'addressType':'IPv4','endpoints':[{'addresses':['10.244.9.9']"
                                     ",'conditions':{'ready':%s}}]}",
                                     ready);
    assert_true(fixture_send(s, fixture_command(op, kind_endpointslice, text)).http < 300);
}

static void other_dns_servers_take_over_when_they_are_ready(void **state)
{
    struct fixture *s = *state;
    add_node(s, "n1", AGENT, "'10.244.1.0/24'");
    add_node(s, "k1", KUBELET, "");
    put_other_server(s, COMMAND_CREATE, "false");
    assert_servers(s, "ipv4", "10.244.1.1");
    put_other_server(s, COMMAND_UPDATE, "true");
    assert_servers(s, "ipv4", "");
    put_other_server(s, COMMAND_UPDATE, "false");
    assert_servers(s, "ipv4", "10.244.1.1");
}

/* --- usage --- */

#define STATS(nanocores, bytes)                                                                    \
    "'cpu':{'usageNanoCores':" #nanocores "},'memory':{'workingSetBytes':" #bytes "}"

static const struct uid *add_pod(struct fixture *s, const char *name, const char *node,
                                 const char *annotations)
{
    mem_auto char *text =
        mem_printf("{'metadata':{'name':'%s','annotations':{%s}},'spec':{'nodeName':'%s','"
                   "containers':[{'name':'a','image':'i'},"
                   "{'name':'b','image':'i'}],'initContainers':[{'name':'side','image':'i'}]}}",
                   name, annotations, node);
    fixture_create(s, kind_pod, text);
    return &fixture_get(s, kind_pod, name)->id->uid;
}

static void put_pod_stats(struct buf *pods, const char *name, struct str uid)
{
    buf_printf(pods,
               "%s{'podRef':{'namespace':'default','name':'%s','uid':'%.*s'},'containers':["
               "{'name':'side'," STATS(3000, 30) "},{'name':'unknown'," STATS(
                   1, 1) "},"
                         "{'name':'a','memory':{'workingSetBytes':5}},{'name':'b'," STATS(2000000,
                                                                                          20) "}]}",
               pods->len ? "," : "", name, STR_ARGS(uid));
}

static void a_kubelet_is_believed_about_its_own_pods(void **state)
{
    struct fixture *s = *state;
    char text[UID_TEXT];
    buf_auto struct buf pods = BUF_INIT;
    add_node(s, "k1", KUBELET, "");
    add_node(s, "n1", AGENT, "");
    const struct uid *own = add_pod(s, "own", "k1", ""), *foreign = add_pod(s, "foreign", "n1", ""),
                     *renewed = add_pod(s, "renewed", "k1", ""),
                     *mirror = add_pod(s, "mirror", "k1", "'kubernetes.io/config.mirror':'abc'");
    put_pod_stats(&pods, "own", uid_str(own, text));
    put_pod_stats(&pods, "foreign", uid_str(foreign, text));
    put_pod_stats(&pods, "renewed", uid_str(foreign, text));
    put_pod_stats(&pods, "mirror", STR("abc"));
    fixture_advance(s, 50);
    assert_int_equal(kubelets.count, 1);
    assert_string_equal(kubelets.calls[0]->kubelet->id->name, "k1");
    mem_auto char *summary =
        mem_printf("{'node':{" STATS(1500000000, 4096) "},'pods':[%s]}", pods.data);
    answer(s, summary);
    const struct usage_report *r =
        usage_table_get(system_usage(s->system), istr_of("k1"), s->now_ms);
    const struct usage_sample *f;
    assert_non_null(r);
    assert_int_equal(usage_find(r, &(struct uid){0}, &f), 1);
    assert_true(f->cpu == 1500000 && f->memory == 4096);
    assert_int_equal(usage_find(r, own, &f), 2);
    assert_true(f[0].container == 1 && f[0].cpu == 2000 && f[0].memory == 20);
    assert_true(f[1].container == 2 && f[1].cpu == 3 && f[1].memory == 30);
    assert_int_equal(usage_find(r, mirror, &f), 2);
    assert_int_equal(usage_find(r, foreign, &f) + usage_find(r, renewed, &f), 0);
}

static void a_kubelet_is_asked_while_it_is_ready_and_failures_are_told(void **state)
{
    struct fixture *s = *state;
    add_node(s, "k1", KUBELET, "");
    for (int i = 0; i < 3; i++) {
        fixture_advance(s, fixture_times.autoscaler_sync_ms / 2 + 100);
        if (i) fixture_advance(s, fixture_times.autoscaler_sync_ms / 2);
        assert_int_equal(kubelets.count, 1);
        answer(s, NULL);
        assert_int_equal(kubelets.count, 0);
    }
    assert_true(was_told(
        s, "k1", "FailedGetUsage",
        "The masters cannot read CPU and memory usage from the kubelet at 192.0.2.7:10250: "
        "connection refused. They must reach that port, and the kubelet's clientCAFile must have "
        "the cluster's CA"));
    fixture_advance(s, 3000);
    set_ready(s, "k1", KUBELET, "False");
    fixture_advance(s, 50);
    answer(s, "{}");
    fixture_advance(s, 3000);
    assert_int_equal(kubelets.count, 0);
    assert_null(usage_table_get(system_usage(s->system), istr_of("k1"), s->now_ms));
}

static void few_kubelets_are_asked_at_a_time(void **state)
{
    struct fixture *s = *state;
    for (int i = 0; i < 130; i++) {
        mem_auto char *name = mem_printf("k%d", i);
        add_node(s, name, KUBELET, "");
    }
    fixture_advance(s, 300);
    assert_int_equal(kubelets.count, 128);
    answer(s, "{}");
    fixture_advance(s, 300);
    assert_int_equal(kubelets.count, 128);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(kubelets_get_ranges_that_no_other_node_has),
        TEST(a_kubelet_waits_quietly_for_a_free_range),
        TEST(kube_dns_leads_to_our_ready_nodes_while_there_is_a_kubelet),
        TEST(other_dns_servers_take_over_when_they_are_ready),
        TEST(a_kubelet_is_believed_about_its_own_pods),
        TEST(a_kubelet_is_asked_while_it_is_ready_and_failures_are_told),
        TEST(few_kubelets_are_asked_at_a_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
