/* Tests the node's DRA support with a fake driver. A table of claims replaces the masters' API. */
#include "base/clock.h"
#include "base/files.h"
#include "csi.pb-c.h"
#include "deadline.h"
#include "dra.pb-c.h"
#include "node/api/node_api.h"
#include "node/csi/csi.h"
#include "node/dra/dra.h"
#include "node/grpc_server.h"
#include "node/host/paths.h"
#include "proto/codec/json.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <sys/eventfd.h>
#include <utime.h>

#include <cmocka.h>

#define POD_UID   "00000000-0000-0000-0000-00000000000%d"
#define CLAIM_UID "00000000-0000-0000-0000-0000000000c%d"
#define GPU(n)    "'driver':'gpu.example','pool':'n1','request':'a','device':'gpu-" #n "'"
#define eventually(condition)                                                                      \
    for (struct deadline end = deadline_new(); !(condition); usleep(1000))                         \
        if (deadline_has_passed(end)) fail_msg("never true: %s", #condition)

enum { CLAIMS = 4, PODS = 6 };

static struct {
    char dir[64], socket[108];
    struct csi *csi;
    struct dra *dra;
    struct device_source source;
    struct grpc_server driver;
    const char *_Atomic service, *_Atomic failure;
    atomic_int accepted, refused, prepares, unprepares, beta_calls, lists, infos;
    atomic_bool prepared[CLAIMS], masters_away, refuses_deletion, replaces_socket;
    atomic_bool follows_health, saw_unhealthy;
    struct buf claims[CLAIMS], deleted;
    struct error err;
    int cancel;
} node;

/* The JSON is written with single quotes. */
__attribute__((format(printf, 2, 3))) static struct mp parse(struct buf *out, const char *format,
                                                             ...)
{
    buf_auto struct buf json = BUF_INIT;
    va_list args;
    va_start(args, format);
    buf_vprintf(&json, format, args);
    va_end(args);
    for (char *p = json.data; (p = strchr(p, '\''));) *p = '"';
    buf_clear(out);
    assert_int_equal(json_parse(json.data, json.len, out, NULL), 0);
    return mp_read_buf(out);
}

int node_api_call(struct node_api *api, const char *method, const char *path, struct str body,
                  unsigned timeout_ms, struct buf *answer, struct error *err)
{
    (void)api, (void)body, (void)timeout_ms;
    if (node.masters_away) return error_set(err, E_CLOSED, "no master answers");
    if (strcmp(method, "DELETE") == 0) {
        if (node.refuses_deletion) return 403;
        buf_puts(&node.deleted, strrchr(path, '/'));
    } else if (strstr(path, "/resourceslices?fieldSelector=spec.nodeName%3Dn1")) {
        node.lists++;
        parse(answer,
              "{'items':[{'metadata':{'name':'gpus'},'spec':{'nodeName':'n1','driver':'gpu.example'"
              "}},{'metadata':{'name':'old'},'spec':{'nodeName':'n1','driver':'old.example'}}]}");
    } else if (strstr(path, "/resourceclaims/")) {
        const struct buf *claim = &node.claims[path[strlen(path) - 1] - '0'];
        buf_append(answer, claim->data, claim->len);
    } else {
        return 404;
    }
    return 200;
}

/* Bit k of `pods` reserves the claim for pod k. */
static void allocate(int claim, const char *result, unsigned pods)
{
    buf_auto struct buf consumers = BUF_INIT;
    buf_puts(&consumers, "");
    for (int k = 0; k < PODS; k++)
        if (pods >> k & 1)
            buf_printf(&consumers, "%s{'resource':'pods','uid':'" POD_UID "'}",
                       consumers.len ? "," : "", k);
    parse(&node.claims[claim],
          "{'metadata':{'namespace':'ns','name':'c%d','uid':'" CLAIM_UID "'},"
          "'status':{'allocation':{'devices':{'results':[{%s}]}},'reservedFor':[%s]}}",
          claim, claim, result, consumers.data);
}

/* --- the driver --- */

static void respond(const void *message)
{
    uint8_t packed[512];
    grpc_server_answer(&node.driver, packed, protobuf_c_message_pack(message, packed));
}

static void respond_prepared(char *uid)
{
    char *names[] = {(char *)"a/small", (char *)"b", (char *)"x/gpu=a", (char *)"x/gpu=b"};
    Dra__Device a = DRA__DEVICE__INIT, b = DRA__DEVICE__INIT, *devices[] = {&a, &b};
    Dra__Prepared result = DRA__PREPARED__INIT;
    Dra__PreparedEntry entry = DRA__PREPARED_ENTRY__INIT, *entries = &entry;
    Dra__PrepareResponse response = DRA__PREPARE_RESPONSE__INIT;
    for (int i = 0; i < 2; i++) {
        devices[i]->requests = &names[i], devices[i]->cdi_names = &names[2 + i];
        devices[i]->n_requests = devices[i]->n_cdi_names = 1;
    }
    result.devices = devices, result.n_devices = 2, result.error = (char *)node.failure;
    entry.uid = uid, entry.result = &result;
    response.claims = &entries, response.n_claims = strcmp(node.failure, "omit") != 0;
    node.prepares++;
    respond(&response);
}

static void respond_unprepared(char *uid)
{
    Dra__Unprepared result = DRA__UNPREPARED__INIT;
    Dra__UnpreparedEntry entry = DRA__UNPREPARED_ENTRY__INIT, *entries = &entry;
    Dra__UnprepareResponse response = DRA__UNPREPARE_RESPONSE__INIT;
    result.error = (char *)node.failure;
    entry.uid = uid, entry.result = &result;
    response.claims = &entries, response.n_claims = 1;
    node.unprepares++;
    respond(&response);
}

/* The stream ends after this one message. */
static void respond_health(void)
{
    Dra__DeviceName name = DRA__DEVICE_NAME__INIT;
    Dra__DeviceHealth device = DRA__DEVICE_HEALTH__INIT, *devices = &device;
    Dra__HealthResponse response = DRA__HEALTH_RESPONSE__INIT;
    device.device = &name, device.health = 2;
    device.message = (ProtobufCBinaryData){3, (uint8_t *)"hot"};
    response.devices = &devices, response.n_devices = 1;
    respond(&response);
}

static void driver_serve(struct grpc_server *s)
{
    const uint8_t *bytes = (const uint8_t *)s->request.data + 5;
    if (strstr(s->headers, "/GetInfo")) {
        Csi__PluginInfo info = CSI__PLUGIN_INFO__INIT;
        char *versions[] = {(char *)"v1alpha1.DRAResourceHealth", (char *)node.service};
        info.type = (char *)"DRAPlugin", info.name = (char *)"gpu.example";
        info.versions = versions, info.n_versions = 2;
        node.infos++;
        /* To the agent, a socket with another modification time is a new one. */
        if (atomic_exchange(&node.replaces_socket, false))
            (void)utime(node.socket, &(struct utimbuf){0});
        respond(&info);
    } else if (strstr(s->headers, "/NotifyRegistrationStatus")) {
        enum { REGISTERED_TAG = 8 };
        ++*(bytes[0] == REGISTERED_TAG ? &node.accepted : &node.refused);
        grpc_server_answer(s, "", 0);
    } else if (strstr(s->headers, " /v1alpha1.DRAResourceHealth/NodeWatchResources")) {
        respond_health();
    } else {
        Dra__Request *request = dra__request__unpack(NULL, s->request.len - 5, bytes);
        bool prepares = strstr(s->headers, ".DRAPlugin/NodePrepareResources");
        if (strstr(s->headers, " /k8s.io.kubelet.pkg.apis.dra.v1beta1.DRA")) node.beta_calls++;
        node.prepared[request->claims[0]->name[1] - '0'] = prepares;
        (prepares ? respond_prepared : respond_unprepared)(request->claims[0]->uid);
        dra__request__free_unpacked(request, NULL);
    }
    buf_clear(&s->request);
}

static void driver_start(const char *service)
{
    int before = node.accepted + node.refused;
    node.service = service;
    node.driver = (struct grpc_server){.status = "0", .choose = driver_serve};
    grpc_server_start(&node.driver, false);
    assert_int_equal(rename(node.driver.address, node.socket), 0);
    eventually(node.accepted + node.refused > before);
}

/* The socket stays, as after SIGKILL. */
static void driver_kill(void)
{
    if (node.service) grpc_server_end(&node.driver);
    node.service = NULL;
}

/* --- the agent --- */

static void ignore_change(void *ctx)
{
    (void)ctx;
}

/* Returns whether this JSON is the allocatedResourcesStatus of a container of pod 0. */
static bool status_is_json(const char *wanted)
{
    buf_auto struct buf container = BUF_INIT, status = BUF_INIT, expected = BUF_INIT;
    const struct device_sources sources = {.items = {node.source}, .count = 1};
    const struct device_pod pod = {.uid = "00000000-0000-0000-0000-000000000000"};
    device_sources_put_status(
        &sources, &pod,
        parse(&container, "{'resources':{'claims':[{'name':'gpu','request':'a'}]}}"), &status);
    return status.len && mp_same(mp_read_buf(&status), parse(&expected, "%s", wanted));
}

#define HEALTH(fields) "[{'name':'claim:gpu/a','resources':[{" fields ",'resourceID':'x/gpu=a'}]}]"

static void note_health(void *ctx)
{
    (void)ctx;
    if (node.follows_health && status_is_json(HEALTH("'health':'Unhealthy','message':'hot'")))
        node.saw_unhealthy = true;
}

static void agent_restart(void)
{
    static const struct csi_times times = {.scan_ms = 5, .call_ms = 60000, .retry_ms = 60000};
    const struct dra_options options = {
        .dir = node.dir, .node = "n1", .api = (struct node_api *)&node, .changed = note_health};
    eventually(csi_close(node.csi));
    dra_close(node.dra);
    int before = node.accepted;
    assert_int_equal(dra_open(&node.dra, &options, NULL), 0);
    node.source = dra_device_source(node.dra);
    node.csi = csi_open(&(struct csi_options){.root = node.dir,
                                              .node = "n1",
                                              .times = &times,
                                              .changed = ignore_change,
                                              .other_plugins = {dra_plugin_handler(node.dra)}});
    eventually(!node.service || node.accepted > before);
}

static int set_up(void **state)
{
    (void)state;
    memset(&node, 0, sizeof node);
    node.failure = "";
    snprintf(node.dir, sizeof node.dir, "/tmp/logship-dra.XXXXXX");
    assert_non_null(mkdtemp(node.dir));
    mem_auto char *registry = mem_printf("%s/plugins_registry", node.dir);
    snprintf(node.socket, sizeof node.socket, "%s/gpu.sock", registry);
    assert_int_equal(files_make_dir(registry, NULL), 0);
    agent_restart();
    driver_start("v1.DRAPlugin");
    allocate(0, GPU(0), 3);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    eventually(csi_close(node.csi));
    dra_close(node.dra);
    driver_kill();
    path_remove_tree(node.dir);
    for (int i = 0; i < CLAIMS; i++) buf_free(&node.claims[i]);
    buf_free(&node.deleted);
    return 0;
}

static const char *uid_of(int pod)
{
    static char uid[64];
    snprintf(uid, sizeof uid, POD_UID, pod);
    return uid;
}

static struct device_pod pod_of(int pod, int claim, struct buf *spec)
{
    parse(spec, "{'resourceClaims':[{'name':'gpu','resourceClaimName':'c%d'}]}", claim);
    return (struct device_pod){.ns = "ns",
                               .name = "web",
                               .uid = uid_of(pod),
                               .spec = mp_read_buf(spec),
                               .cancel = node.cancel};
}

static bool prepare(int pod, int claim)
{
    buf_auto struct buf spec = BUF_INIT;
    const struct device_pod p = pod_of(pod, claim, &spec);
    const char *reason;
    return node.source.prepare(node.dra, &p, &reason, &node.err) == 0;
}

static bool release(int pod)
{
    return node.source.release(node.dra, uid_of(pod), &node.err) == 0;
}

static bool holds(int pod)
{
    return node.source.holds(node.dra, uid_of(pod));
}

static void expect_error(bool succeeded, const char *part)
{
    if (succeeded || !strstr(node.err.text, part))
        fail_msg("expected \"%s\", but got \"%s\"", part, succeeded ? "success" : node.err.text);
}

/* Checks the CDI names of a container of pod 0 with these resources.claims. */
static void expect_names(const char *uses, const char *wanted)
{
    buf_auto struct buf spec = BUF_INIT, container = BUF_INIT, names = BUF_INIT;
    const struct device_pod p = pod_of(0, 0, &spec);
    struct device_edits edits = {.arena = arena_new()};
    parse(&container, "{'resources':{'claims':[%s]}}", uses);
    int rc = node.source.edit(node.dra, &p, mp_read_buf(&container), &edits, &node.err);
    buf_puts(&names, rc < 0 ? "error" : "");
    for (const struct device_edit *e = edits.first; e; e = e->next)
        buf_printf(&names, "%s;", e->key);
    arena_free(edits.arena);
    assert_string_equal(names.data, wanted);
}

/* --- cases --- */

static void a_device_has_its_health_only_while_the_driver_reports_it(void **state)
{
    (void)state;
    assert_true(prepare(0, 0));
    driver_kill();
    node.follows_health = true;
    driver_start("v1.DRAPlugin");
    eventually(node.saw_unhealthy);
    node.follows_health = false;
    eventually(status_is_json(HEALTH("'health':'Unknown'")));
}

static void a_shared_claim_is_prepared_once(void **state)
{
    (void)state;
    assert_true(prepare(0, 0) && prepare(1, 0) && prepare(0, 0));
    expect_error(prepare(2, 0), "not reserved for this pod");
    expect_names("{'name':'gpu'}", "x/gpu=a;x/gpu=b;");
    expect_names("{'name':'gpu','request':'a'}", "x/gpu=a;");
    expect_names("", "");
    assert_true(release(0) && node.unprepares == 0 && !holds(0) && holds(1));
    assert_true(release(1) && node.unprepares == 1 && node.prepares == 1 && !node.beta_calls);
}

static void a_failed_preparation_is_undone_by_a_later_agent(void **state)
{
    (void)state;
    node.failure = "omit";
    expect_error(prepare(0, 0), "no result for the claim");
    node.failure = "overheated";
    expect_error(prepare(0, 0), "driver gpu.example failed: overheated");
    expect_names("{'name':'gpu'}", "error");
    agent_restart();
    expect_error(release(0), "overheated");
    assert_true(holds(0));
    node.failure = "";
    assert_true(release(0));
    agent_restart();
    assert_false(holds(0));
}

static void after_a_restart_only_a_new_sandbox_needs_the_driver(void **state)
{
    (void)state;
    assert_true(prepare(0, 0));
    driver_kill();
    agent_restart();
    node.masters_away = true;
    expect_names("{'name':'gpu','request':'b'}", "x/gpu=b;");
    node.masters_away = false;
    expect_error(prepare(0, 0), "gpu.example is not registered on node n1");
    driver_start("v1beta1.DRAPlugin");
    assert_true(prepare(0, 0) && node.prepares == 2 && node.beta_calls == 1);
}

static void a_failing_claim_does_not_block_the_release_of_others(void **state)
{
    (void)state;
    allocate(1, GPU(1), 1);
    assert_true(prepare(0, 0) && prepare(0, 1));
    node.failure = "stuck";
    expect_error(release(0), "stuck");
    assert_int_equal(node.unprepares, 2);
}

static void a_terminating_pod_starts_no_call(void **state)
{
    (void)state;
    node.cancel = eventfd(1, EFD_CLOEXEC);
    expect_error(prepare(0, 0), "terminating");
    assert_true(!node.prepares && !holds(0));
    close(node.cancel);
}

static void a_damaged_record_is_made_again(void **state)
{
    (void)state;
    mem_auto char *file = mem_printf("%s/claims/" CLAIM_UID ".json", node.dir, 0);
    assert_true(prepare(0, 0));
    assert_int_equal(truncate(file, 20), 0);
    agent_restart();
    expect_names("{'name':'gpu'}", "x/gpu=a;x/gpu=b;");
    assert_true(holds(0) && node.prepares == 2);
}

static void a_container_gets_the_requests_of_its_extended_resources(void **state)
{
    (void)state;
    buf_auto struct buf status = BUF_INIT, container = BUF_INIT;
    const struct device_pod p = {.ns = "ns",
                                 .name = "web",
                                 .uid = uid_of(0),
                                 .extended_claim =
                                     parse(&status, "{'resourceClaimName':'c0','requestMappings':["
                                                    "{'containerName':'one','requestName':'a'},{'"
                                                    "containerName':'two','requestName':'b'}]}")};
    const char *reason;
    assert_true(node.source.prepare(node.dra, &p, &reason, &node.err) < 0);
    assert_non_null(strstr(node.err.text, "was not created for this pod"));
    parse(&node.claims[0],
          "{'metadata':{'namespace':'ns','name':'c0','uid':'" CLAIM_UID
          "','ownerReferences':[{'controller':true,'uid':'" POD_UID "'}]},"
          "'status':{'allocation':{'devices':{'results':[{" GPU(
              0) "}]}},'reservedFor':[{'uid':'" POD_UID "'}]}}",
          0, 0, 0);
    assert_int_equal(node.source.prepare(node.dra, &p, &reason, &node.err), 0);
    agent_restart();
    node.masters_away = true;
    struct device_edits edits = {.arena = arena_new()};
    assert_int_equal(
        node.source.edit(node.dra, &p, parse(&container, "{'name':'two'}"), &edits, &node.err), 0);
    assert_true(edits.first && !strcmp(edits.first->key, "x/gpu=b") && !edits.first->next);
    arena_free(edits.arena);
    assert_true(release(0) && node.unprepares == 1);
}

static void a_pod_without_its_driver_holds_nothing(void **state)
{
    (void)state;
    driver_kill();
    expect_error(prepare(0, 0), "does not listen");
    driver_start("v1alpha4.Node");
    assert_int_equal(node.refused, 1);
    expect_error(prepare(0, 0), "is not registered");
    assert_true(!holds(0) && release(0));
}

static void a_pod_that_was_deleted_by_force_keeps_its_device(void **state)
{
    (void)state;
    assert_true(prepare(0, 0));
    agent_restart();
    allocate(0, GPU(0), 2);
    expect_error(prepare(1, 0), "waiting for the earlier pod web");
    *(char *)memmem(node.claims[0].data, node.claims[0].len, "00c0", 4) = '1';
    expect_error(prepare(1, 0), "old ResourceClaim with same name c0 and different UID "
                                "00000000-0000-0000-0000-0000000000c0 still exists");
    allocate(1, GPU(0), 4);
    expect_error(prepare(2, 1), "release the device gpu-0");
    allocate(2, GPU(0) ",'adminAccess':true", 8);
    assert_true(prepare(3, 2) && release(0) && prepare(2, 1));
    allocate(0, GPU(1) ",'shareID':'1'", 16);
    allocate(3, GPU(1) ",'shareID':'2'", 32);
    assert_true(prepare(4, 0) && prepare(5, 3));
}

static void slices_are_deleted_when_their_driver_stays_absent(void **state)
{
    (void)state;
    const uint64_t wait_ms = DRA_ABSENCE_MS;
    dra_wipe_slices(node.dra, wait_ms);
    assert_int_equal(node.lists, 0);
    dra_wipe_slices(node.dra, 2 * wait_ms);
    driver_kill();
    dra_wipe_slices(node.dra, 3 * wait_ms);
    driver_start("v1.DRAPlugin");
    dra_wipe_slices(node.dra, 4 * wait_ms);
    assert_string_equal(node.deleted.data, "/old");
    driver_kill();
    for (unsigned i = 5; i < 10; i++) {
        node.masters_away = i == 6;
        dra_wipe_slices(node.dra, i * wait_ms);
    }
    assert_string_equal(node.deleted.data, "/old/gpus");
    assert_int_equal(node.lists, 2);
}

static void a_refused_deletion_of_a_slice_is_repeated(void **state)
{
    (void)state;
    for (uint64_t i = 1; i <= 3; i++) {
        node.refuses_deletion = i < 3;
        dra_wipe_slices(node.dra, i * DRA_ABSENCE_MS);
    }
    assert_true(str_is(buf_str(&node.deleted), "/old"));
}

static void a_socket_that_is_replaced_during_the_first_call_registers_once(void **state)
{
    (void)state;
    node.infos = node.accepted = 0;
    node.replaces_socket = true;
    agent_restart();
    assert_true(node.infos >= 2 && prepare(0, 0) && node.accepted == 1);
}

/* Pod k uses claim k % CLAIMS, and claims of the same parity have the same device. */
static void no_device_is_prepared_twice_in_any_order(void **state)
{
    (void)state;
    unsigned seed = 1;
    bool runs[PODS] = {false};
    for (int i = 0; i < CLAIMS; i++) allocate(i, i % 2 ? GPU(1) : GPU(0), ~0U);
    for (int step = 0; step < 150; step++) {
        int pod = rand_r(&seed) % PODS, action = rand_r(&seed) % 16;
        node.failure = rand_r(&seed) % 5 ? "" : "broken";
        if (action == 0) {
            agent_restart();
        } else if (action < 9) {
            runs[pod] = prepare(pod, pod % CLAIMS);
        } else {
            runs[pod] = false;
            (void)release(pod);
        }
        for (int k = 0; k < PODS; k++) assert_true(!runs[k] || node.prepared[k % CLAIMS]);
        for (int i = 0; i < 2; i++) assert_false(node.prepared[i] && node.prepared[i + 2]);
    }
    node.failure = "";
    for (int k = 0; k < PODS; k++) assert_true(release(k));
    for (int i = 0; i < CLAIMS; i++) assert_false(node.prepared[i]);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(a_device_has_its_health_only_while_the_driver_reports_it),
        CASE(a_shared_claim_is_prepared_once),
        CASE(a_failed_preparation_is_undone_by_a_later_agent),
        CASE(after_a_restart_only_a_new_sandbox_needs_the_driver),
        CASE(a_failing_claim_does_not_block_the_release_of_others),
        CASE(a_terminating_pod_starts_no_call),
        CASE(a_damaged_record_is_made_again),
        CASE(a_container_gets_the_requests_of_its_extended_resources),
        CASE(a_pod_without_its_driver_holds_nothing),
        CASE(a_pod_that_was_deleted_by_force_keeps_its_device),
        CASE(slices_are_deleted_when_their_driver_stays_absent),
        CASE(a_refused_deletion_of_a_slice_is_repeated),
        CASE(a_socket_that_is_replaced_during_the_first_call_registers_once),
        CASE(no_device_is_prepared_twice_in_any_order),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
