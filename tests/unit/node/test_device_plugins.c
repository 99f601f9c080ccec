/* What happens to pods while their device plugin is missing, and the sockets and reports of the node. */
#include "pod_fixture.h"

#include "base/mem.h"
#include "devices.pb-c.h"
#include "node/cri/grpc_message.h"
#include "node/devices/pod_resources_api.h"
#include "node/host/dial.h"
#include "node/host/kubelet_socket.h"
#include "node/host/paths.h"

#include <unistd.h>

#define GPU "example.com/gpu"

struct machine {
    struct arena *arena;
    char dir[64], checkpoint[80];
    const char *node, *annotations; /* These are JSON, or NULL if they cannot be read. */
    struct device_plugins *manager;
    struct device_pod pod;
    unsigned warnings;
};

static int answer_with(const struct machine *m, const char *json, struct buf *out,
                       struct error *err)
{
    if (json) mp_put(out, json_of(m->arena, json));
    return json ? 0 : error_set(err, E_BUSY, "no answer");
}

static int read_node(void *m, struct buf *out, struct error *err)
{
    return answer_with(m, ((struct machine *)m)->node, out, err);
}

static int read_annotations(void *m, struct buf *out, struct error *err)
{
    return answer_with(m, ((struct machine *)m)->annotations, out, err);
}

static void ignore_change(void *m)
{
    (void)m;
}

static void count_warning(void *m, const struct device_pod *pod, const char *reason,
                          const char *text)
{
    (void)pod, (void)reason, (void)text;
    ((struct machine *)m)->warnings++;
}

/* The manager has no patience, so every wait that is limited ends at once. */
static int setup(void **state)
{
    struct machine *m = *state = mem_new(struct machine);
    *m = (struct machine){.arena = arena_new(),
                          .dir = "/tmp/logship-devices-XXXXXX",
                          .pod = {.ns = "shop", .name = "web", .uid = "1"}};
    assert_non_null(mkdtemp(m->dir));
    snprintf(m->checkpoint, sizeof m->checkpoint, "%s/checkpoint", m->dir);
    m->pod.spec =
        json_of(m->arena, "{'containers':[{'name':'a','resources':{'limits':{'" GPU "':'1'}}}]}");
    const struct device_plugins_options options = {.dir = m->dir,
                                                   .checkpoint = m->checkpoint,
                                                   .boot_id = "boot",
                                                   .changed = ignore_change,
                                                   .read_annotations = read_annotations,
                                                   .read_node = read_node,
                                                   .warn = count_warning,
                                                   .ctx = m};
    m->manager = device_plugins_open(&options);
    return 0;
}

static int teardown(void **state)
{
    struct machine *m = *state;
    device_plugins_close(m->manager);
    path_remove_tree(m->dir);
    arena_free(m->arena);
    mem_free(m);
    return 0;
}

static void expect_prepare(struct machine *m, const char *node, const char *reason,
                           const char *text)
{
    struct error err = {0};
    const char *got = "";
    m->node = node;
    int rc = device_plugins_source(m->manager).prepare(m->manager, &m->pod, &got, &err);
    assert_int_equal(rc < 0, reason[0] != 0);
    assert_string_equal(got, reason);
    assert_non_null(strstr(err.text, text));
}

static void a_pod_never_starts_without_the_devices_of_a_missing_plugin(void **state)
{
    struct machine *m = *state;
    expect_prepare(m, "{}", "WaitingForDevices", "which devices containers use");
    m->annotations = "[]";
    expect_prepare(m, NULL, "WaitingForDevices", "cannot ask the masters");
    expect_prepare(m, "{'status':{'capacity':{'" GPU "':'0'}}}", DEVICE_ADMISSION_ERROR,
                   "not connected");
    expect_prepare(
        m, "{'status':{'conditions':[{'type':'DevicePluginsRegistered','message':'" GPU "'}]}}",
        DEVICE_ADMISSION_ERROR, "not connected");
    expect_prepare(m, "{'status':{'capacity':{'" GPU "':'2'}}}", "", "");
    expect_prepare(m, NULL, "", "");
    assert_int_equal(m->warnings, 0);
    expect_prepare(m, "{}", "", "");
    assert_int_equal(m->warnings, 1);
    expect_prepare(m, NULL, "WaitingForDevices", "cannot ask the masters");
}

static void a_container_restarts_after_a_resource_without_a_plugin_is_set_to_zero(void **state)
{
    static const char none[] = "{'status':{'capacity':{'" GPU "':'0'}}}";
    struct machine *m = *state;
    const struct device_source source = device_plugins_source(m->manager);
    struct mp container = mp_at(mp_get(m->pod.spec, "containers"), 0);
    struct device_edits edits = {.arena = m->arena};
    m->annotations = "[]";
    m->node = none;
    assert_int_equal(source.edit(m->manager, &m->pod, container, &edits, NULL), E_BUSY);
    expect_prepare(m, "{'status':{'capacity':{'" GPU "':'2'}}}", "", "");
    m->node = none;
    assert_int_equal(source.edit(m->manager, &m->pod, container, &edits, NULL), 0);
}

static void the_resource_of_a_plugin_that_stays_away_is_withdrawn(void **state)
{
    struct machine *m = *state;
    buf_auto struct buf amounts = BUF_INIT;
    mem_auto char *socket = mem_printf("%s/missing.sock", m->dir);
    assert_int_equal(device_plugins_register(m->manager, GPU, socket, NULL), 0);
    for (unsigned tries = 0; tries < 60000; tries++, usleep(1000)) {
        buf_clear(&amounts);
        device_plugins_put_amounts(m->manager, &amounts);
        if (!mp_get(mp_read_buf(&amounts), "capacity").count) return;
    }
    fail();
}

static void the_socket_of_a_kubelet_is_told_from_ours(void **state)
{
    const struct machine *m = *state;
    mem_auto char *dir = mem_printf("%s/%0120d", m->dir, 0),
                  *path = mem_printf("%s/kubelet.sock", dir);
    const struct patience patience = patience_of(60000, 0);
    for (int start = 0; start < 2; start++) {
        int server, client;
        assert_int_equal(kubelet_socket_listen(dir, &server, NULL), 0);
        assert_int_equal(dial(path, &patience, &client, NULL), 0);
        close(client), close(server);
        assert_false(kubelet_socket_is_foreign(dir));
    }
    assert_int_equal(path_replace(path, STR(""), 0644, NULL), 0);
    assert_true(kubelet_socket_is_foreign(dir));
    kubelet_socket_remove(dir);
    assert_true(kubelet_socket_is_foreign(dir));
}

static void each_claimed(void *ctx, const struct device_pod *pod, struct mp container,
                         held_device_fn *fn, void *arg)
{
    (void)ctx, (void)pod, (void)container;
    static const char *const names[] = {"example.com/gpu=1"};
    struct held_device d = {.resource = "claim:c",
                            .id = "d0",
                            .health = "Unknown",
                            .claim = "web-c",
                            .driver = "example.com",
                            .pool = "n1",
                            .cdi_names = names};
    fn(arg, &d);
    d.id = "d1", d.cdi_count = 1;
    fn(arg, &d);
}

static void claimed_devices_are_reported(void **state)
{
    const struct machine *m = *state;
    const struct device_sources sources = {.items = {{.each_device = each_claimed}}, .count = 1};
    const struct pod_resources_view view = {.pods = &m->pod, .pod_count = 1, .sources = &sources};
    buf_auto struct buf response = BUF_INIT, status = BUF_INIT;
    assert_int_equal(pod_resources_api_handle(&view, STR("/v1.PodResourcesLister/List"), STR(""),
                                              &response, NULL),
                     0);
    Devices__Pods *pods = grpc_message_unpack(&devices__pods__descriptor, buf_str(&response));
    const Devices__Claim *claim = pods->pods[0]->containers[0]->claims[0];
    assert_string_equal(claim->ns, "shop");
    assert_int_equal(claim->n_devices, 2);
    assert_string_equal(claim->devices[1]->cdi_devices[0]->name, "example.com/gpu=1");
    grpc_message_free(pods);
    device_sources_put_status(&sources, &m->pod, (struct mp){0}, &status);
    const char *wanted = "[{'name':'claim:c','resources':["
                         "{'health':'Unknown','resourceID':'example.com/n1/d0'},"
                         "{'health':'Unknown','resourceID':'example.com/gpu=1'}]}]";
    assert_true(mp_same(mp_read_buf(&status), json_of(m->arena, wanted)));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_pod_never_starts_without_the_devices_of_a_missing_plugin),
        TEST(a_container_restarts_after_a_resource_without_a_plugin_is_set_to_zero),
        TEST(the_resource_of_a_plugin_that_stays_away_is_withdrawn),
        TEST(the_socket_of_a_kubelet_is_told_from_ours),
        TEST(claimed_devices_are_reported),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
