/* metrics.k8s.io: what nodes and pods use, as `kubectl top` asks for it. */
#include "api/local_roles.h"

#define METRICS "/apis/metrics.k8s.io/v1beta1/"

static void create_pod(struct local_cluster *c, const char *name, const char *node)
{
    mem_auto char *text = mem_printf(
        "{\"metadata\":{\"labels\":{\"app\":\"%s\"}},\"spec\":{\"containers\":[{\"name\":\"main\","
        "\"image\":\"i\"},{\"name\":\"side\",\"image\":\"i\"}]}}",
        name);
    buf_auto struct buf body = BUF_INIT;
    assert_int_equal(json_parse(text, strlen(text), &body, NULL), 0);
    struct command *command =
        command_new(COMMAND_CREATE, kind_pod, istr_of("default"), str_of(name), istr_of("test"));
    command->body = doc_from_buf(&body);
    command->node = node ? istr_of(node) : NULL;
    command->done = local_done;
    system_send(c->system, command);
    local_turn(&c->check);
    local_turn(&c->check);
}

/* The node n1 reports itself and the pod "web"; "fresh" is too new for figures. */
static int usage_setup(void **state)
{
    struct local_cluster *c = local_cluster_new();
    *state = c;
    c->tls = server_tls;
    c->client_tls = anonymous_tls;
    c->tokens_file = tls_file("tokens");
    local_default_roles(c);
    local_bind(c, NULL, "bob", "cluster-admin", "User", "bob");
    local_create(c, kind_node, NULL, "n1", doc_empty(), NULL);
    local_create(c, kind_node, NULL, "n2", doc_empty(), NULL);
    create_pod(c, "web", "n1");
    create_pod(c, "fresh", "n1");
    create_pod(c, "waiting", NULL);
    struct object *web = world_get(c->world, kind_pod, istr_of("default"), STR("web"));
    struct usage_sample stats[] = {{.cpu = 1500000, .memory = 3ULL << 30},
                                   {.pod = web->id->uid, .cpu = 250500, .memory = 64 << 20},
                                   {.pod = web->id->uid, .container = 1, .memory = 1000}};
    buf_auto struct buf b = BUF_INIT;
    usage_write(10250, stats, 3, &b);
    struct usage_report *r = usage_read(mp_read(b.data, b.len));
    r->at_ms = 1700000000000;
    r->arrived_ms = local_monotonic_ms(&c->host);
    usage_table_put(system_usage(c->system), istr_of("n1"), r);
    return local_cluster_listen(c, "127.0.0.1:0");
}

static int make_certificates(void **state)
{
    (void)state;
    tls_files_make("s3cret,bob,1\nt0p,eve,2\n");
    return 0;
}

static int remove_certificates(void **state)
{
    (void)state;
    tls_files_remove();
    return 0;
}

static struct mp get(struct local_cluster *c, const char *path, const char *token)
{
    mem_auto char *header = mem_printf("Authorization: Bearer %s\r\n", token);
    return request_with(c, "GET", path, header, (struct str){0});
}

static void pods_show_what_each_container_uses(void **state)
{
    struct local_cluster *c = *state;
    struct mp list = get(c, METRICS "namespaces/default/pods", "s3cret");
    assert_text(list, "kind", "PodMetricsList");
    assert_int_equal(item_count(list), 1);
    struct mp web = mp_at(mp_get(list, "items"), 0);
    assert_text(web, "metadata.name", "web");
    assert_text(web, "timestamp", "2023-11-14T22:13:20Z");
    assert_text(web, "window", "10.250s");
    struct mp containers = mp_get(web, "containers");
    assert_int_equal(containers.count, 2);
    assert_text(mp_at(containers, 0), "name", "main");
    assert_text(mp_at(containers, 0), "usage.cpu", "250500u");
    assert_text(mp_at(containers, 0), "usage.memory", "64Mi");
    assert_text(mp_at(containers, 1), "name", "side");
    assert_text(mp_at(containers, 1), "usage.cpu", "0");
    assert_int_equal(item_count(get(c, METRICS "pods?labelSelector=app%3Dweb", "s3cret")), 1);
    assert_int_equal(item_count(get(c, METRICS "pods?labelSelector=app%3Dfresh", "s3cret")), 0);
}

static void one_object_is_read_by_its_name(void **state)
{
    struct local_cluster *c = *state;
    struct mp n1 = get(c, METRICS "nodes/n1", "s3cret");
    assert_text(n1, "kind", "NodeMetrics");
    assert_text(n1, "usage.cpu", "1500000u");
    assert_text(n1, "usage.memory", "3Gi");
    assert_int_equal(item_count(get(c, METRICS "nodes", "s3cret")), 1);
    static const char *const missing[] = {"fresh", "waiting", "none"};
    for (size_t i = 0; i < 3; i++) {
        mem_auto char *path = mem_printf(METRICS "namespaces/default/pods/%s", missing[i]);
        mem_auto char *why = mem_printf("pods.metrics.k8s.io \"%s\" not found", missing[i]);
        assert_refused(get(c, path, "s3cret"), 404, "NotFound", why);
    }
}

static void a_role_must_name_the_group(void **state)
{
    struct local_cluster *c = *state;
    static const char *const groups[] = {"", "metrics.k8s.io"};
    for (int i = 0; i < 2; i++) {
        mem_auto char *name = mem_printf("reader-%d", i);
        mem_auto char *role = mem_printf("{\"metadata\":{},\"rules\":[{\"apiGroups\":[\"%s\"],"
                                         "\"resources\":[\"pods\"],\"verbs\":[\"list\"]}]}",
                                         groups[i]);
        local_create_json(c, kind_clusterrole, NULL, name, role);
        local_bind(c, "default", name, name, "User", "eve");
        get(c, PODS, "t0p");
        assert_int_equal(last_response->status, 200);
        get(c, METRICS "namespaces/default/pods", "t0p");
        assert_int_equal(last_response->status, i ? 200 : 403);
    }
    get(c, METRICS "nodes", "t0p");
    assert_int_equal(last_response->status, 403);
}

static void without_a_leader_there_are_no_stats(void **state)
{
    struct local_cluster *c = *state;
    c->leaderless = true;
    get(c, METRICS "nodes", "s3cret");
    assert_int_equal(last_response->status, 503);
    c->leaderless = false;
    c->gate.usage = NULL; /* as for an earlier state */
    get(c, METRICS "nodes", "s3cret");
    assert_int_equal(last_response->status, 503);
}

#define LEASES "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"

static void create_lease(struct local_cluster *c, const char *ns, const char *name)
{
    local_create_json(c, kind_lease, ns, name,
                      "{\"metadata\":{},\"spec\":{\"renewTime\":\"2020-01-01T00:00:00.000000Z\"}}");
}

/* Only n1 has reported. */
static void leases_of_nodes_show_the_last_heartbeat(void **state)
{
    struct local_cluster *c = *state;
    static const char stored[] = "2020-01-01T00:00:00.000000Z",
                      heard[] = "2023-11-14T22:13:20.000000Z";
    local_create(c, kind_namespace, NULL, "kube-node-lease", doc_empty(), NULL);
    create_lease(c, "kube-node-lease", "n1");
    create_lease(c, "kube-node-lease", "n2");
    create_lease(c, "default", "n1");
    assert_text(get(c, LEASES "/n1", "s3cret"), "spec.renewTime", heard);
    assert_text(get(c, LEASES "/n2", "s3cret"), "spec.renewTime", stored);
    struct mp list = get(c, "/apis/coordination.k8s.io/v1/leases", "s3cret");
    assert_int_equal(item_count(list), 3);
    static const char *const times[] = {stored, heard, stored};
    for (unsigned i = 0; i < 3; i++)
        assert_text(mp_at(mp_get(list, "items"), i), "spec.renewTime", times[i]);
    c->leaderless = true;
    assert_text(get(c, LEASES "/n1?resourceVersion=0", "s3cret"), "spec.renewTime", stored);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, usage_setup, local_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(pods_show_what_each_container_uses),
        TEST(one_object_is_read_by_its_name),
        TEST(a_role_must_name_the_group),
        TEST(without_a_leader_there_are_no_stats),
        TEST(leases_of_nodes_show_the_last_heartbeat),
    };
    return cmocka_run_group_tests(tests, make_certificates, remove_certificates);
}
