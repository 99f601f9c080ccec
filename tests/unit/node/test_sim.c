/* Tests of simulated nodes, connected to a fake master. */
#include "node/fake_master.h"

#include "node/node.h"
#include "proto/codec/json.h"
#include "proto/node/usage.h"

/* What the fake master has received, and how it responds. */
struct master_state {
    unsigned hellos, beats, running, gone, refused, started, killing;
    char ips[64][16];
    bool redirected, delete_when_running, resend_when_running, drop_when_running;
    struct uid uid;
    struct link *link;
    struct buf status;
    uint64_t cause;
};

/* With a container that prepares something, and a sidecar. */
static void put_pod_body(struct buf *out)
{
    static const char json[] =
        "{\"spec\":{\"containers\":[{\"name\":\"main\",\"image\":\"busybox\"}],\"initContainers\":"
        "[{\"name\":\"setup\"},{\"name\":\"log\",\"restartPolicy\":\"Always\"}]}}";
    struct error err = {0};
    assert_int_equal(json_parse(json, sizeof json - 1, out, &err), 0);
}

static void send_pod(struct link *l, unsigned char number, uint64_t revision, int64_t deleted_s,
                     struct str status)
{
    struct buf buf_auto body = BUF_INIT;
    put_pod_body(&body);
    char name[16];
    snprintf(name, sizeof name, "pod-%u", number);
    struct node_message m = {.type = NODE_MESSAGE_POD,
                             .ns = STR("default"),
                             .name = str_of(name),
                             .uid = {{number}},
                             .revision = revision,
                             .deleted_s = deleted_s,
                             .grace_s = 30,
                             .generation = 4,
                             .body = {body.data, body.len},
                             .status = status};
    fake_send(l, &m);
}

/* A node gives up a master that has sent nothing for three heartbeat periods. */
enum { HEARTBEAT_MS = 800, SHORT_HEARTBEAT_MS = 50 };

static void send_welcome(struct link *l, unsigned heartbeat_ms)
{
    fake_send(l,
              &(struct node_message){.type = NODE_MESSAGE_WELCOME, .heartbeat_ms = heartbeat_ms});
}

static void on_running(struct fake_master *f, struct link *l, const struct node_message *m)
{
    struct master_state *s = f->data;
    struct mp status = mp_read(m->status.p, m->status.n);
    assert_true(mp_is(mp_get(status, "phase"), "Running"));
    assert_true(mp_is(mp_get(mp_at(mp_get(status, "containerStatuses"), 0), "name"), "main"));
    assert_int_equal(mp_i64(mp_get(status, "observedGeneration"), 0), 4);
    static const char *const conditions[] = {"Ready", "PodScheduled", "Initialized",
                                             "ContainersReady"};
    for (unsigned i = 0; i < COUNT_OF(conditions); i++) {
        struct mp condition = mp_at(mp_get(status, "conditions"), i);
        assert_true(mp_is(mp_get(condition, "type"), conditions[i]));
        assert_true(mp_is(mp_get(condition, "status"), "True"));
    }
    struct mp setup = mp_at(mp_get(status, "initContainerStatuses"), 0),
              sidecar = mp_at(mp_get(status, "initContainerStatuses"), 1);
    assert_true(mp_is(mp_path(setup, "state.terminated.reason"), "Completed"));
    assert_true(mp_is(mp_get(sidecar, "name"), "log"));
    assert_true(mp_bool(mp_get(sidecar, "ready"), false));
    assert_true(mp_path(sidecar, "state.running").type == MP_MAP);
    s->cause = m->revision;
    snprintf(s->ips[s->running % 64], 16, "%.*s", (int)mp_get(status, "podIP").s.n,
             mp_get(status, "podIP").s.p);
    s->running++;
    buf_clear(&s->status);
    buf_append(&s->status, m->status.p, m->status.n);
    if (s->delete_when_running) send_pod(l, m->uid.bytes[0], 9, 1000, m->status);
    if (s->resend_when_running && s->running == 1) {
        fake_send(l, &(struct node_message){.type = NODE_MESSAGE_RESEND_STATUS, .uid = m->uid});
    }
    if (s->drop_when_running && s->running == 1) link_close(l, E_CLOSED, "test");
}

static void on_event(struct master_state *s, const struct node_message *m)
{
    struct mp event = mp_read(m->body.p, m->body.n), about = mp_get(event, "involvedObject");
    assert_true(str_is(m->ns, "default"));
    assert_true(mp_is(mp_path(event, "source.component"), "kubelet"));
    assert_true(mp_is(mp_get(about, "kind"), "Pod"));
    assert_true(mp_is(mp_get(about, "fieldPath"), "spec.containers{main}"));
    assert_true(str_starts(m->name, "pod-"));
    assert_int_equal(mp_str(mp_get(about, "uid")).n, UID_TEXT - 1);
    if (mp_is(mp_get(event, "reason"), "Started")) s->started++;
    if (mp_is(mp_get(event, "reason"), "Killing")) s->killing++;
}

static void on_message(struct fake_master *f, struct link *l, const struct node_message *m)
{
    struct master_state *s = f->data;
    switch (m->type) {
    case NODE_MESSAGE_HELLO:
        s->hellos++;
        assert_true(str_is(m->token, "secret"));
        assert_true(mp_is(mp_path(mp_read(m->body.p, m->body.n), "metadata.labels.zone"), "a"));
        assert_true(mp_is(mp_path(mp_read(m->status.p, m->status.n), "capacity.cpu"), "32"));
        send_welcome(l, HEARTBEAT_MS);
        for (unsigned char i = 1; i <= 4; i++) {
            send_pod(l, (unsigned char)(s->hellos * 16 + i), 5, 0, (struct str){0});
        }
        fake_send(l, &(struct node_message){.type = NODE_MESSAGE_SYNCED});
        break;
    case NODE_MESSAGE_HEARTBEAT:
        s->beats++;
        break;
    case NODE_MESSAGE_POD_STATUS:
        on_running(f, l, m);
        break;
    case NODE_MESSAGE_POD_STOPPED:
        s->gone++;
        assert_int_equal(m->revision, 9);
        break;
    case NODE_MESSAGE_EVENT:
        on_event(s, m);
        break;
    default:
        fail_msg("unexpected %s", node_message_name(m->type));
    }
}

/* One node of this name, or several with numbers if it is NULL. */
static void start_named(struct fake_master *f, const char *name, unsigned count)
{
    f->child = fork();
    assert_true(f->child >= 0);
    if (f->child) return;
    const char *const masters[] = {f->address, NULL}, *const labels[] = {"zone=a", NULL};
    struct simnodes_options o = {.count = count,
                                 .prefix = name,
                                 .exact_name = name != NULL,
                                 .masters = masters,
                                 .token = "secret",
                                 .ca_file = f->ca,
                                 .labels = labels,
                                 .start_ms = 20,
                                 .start_jitter_ms = 30,
                                 .stop_ms = 10,
                                 .own_connections = 1};
    struct error err = {0};
    int rc = simnodes_run(&o, &err);
    if (rc < 0) print_message("%s\n", err.text);
    exit(rc < 0 ? 1 : 0);
}

static void start_nodes(struct fake_master *f, unsigned count)
{
    start_named(f, NULL, count);
}

static void stop_when(struct fake_master *f, bool reached)
{
    if (reached) uv_stop(&f->loop);
}

/* Welcomes each node once, then sends nothing more. */
static void welcome_once(struct fake_master *f, struct link *l, const struct node_message *m)
{
    struct master_state *s = f->data;
    if (m->type == NODE_MESSAGE_HELLO && ++s->hellos <= 3) send_welcome(l, SHORT_HEARTBEAT_MS);
    if (m->type == NODE_MESSAGE_HEARTBEAT) s->beats++;
    stop_when(f, s->hellos == 6);
}

/* A new leader waits four periods for the nodes. Those with a broken connection to the old leader
 * need the rest of that time to find the new one. */
static void silent_master_is_given_up_within_three_heartbeat_periods(void **state)
{
    (void)state;
    struct fake_master f;
    struct master_state s = {0};
    fake_open(&f);
    f.on_message = welcome_once;
    f.data = &s;
    start_nodes(&f, 3);
    fake_run(&f, 60000);
    assert_in_range(s.beats, 1, 9); /* two from each node, or three if the first came at once */
    assert_int_equal(fake_stop_child(&f), 0);
    fake_close(&f);
}

static void on_message_until_running(struct fake_master *f, struct link *l,
                                     const struct node_message *m)
{
    struct master_state *s = f->data;
    on_message(f, l, m);
    stop_when(f, s->running >= 12 && s->beats >= 6);
}

static void pods_of_many_nodes_become_running_with_unique_addresses(void **state)
{
    (void)state;
    struct fake_master f;
    struct master_state s = {0};
    fake_open(&f);
    f.on_message = on_message_until_running;
    f.data = &s;
    start_nodes(&f, 3);
    fake_run(&f, 60000);
    assert_int_equal(s.hellos, 3);
    assert_int_equal(s.cause, 5);
    for (unsigned i = 0; i < 12; i++) {
        for (unsigned k = 0; k < i; k++) assert_string_not_equal(s.ips[i], s.ips[k]);
    }
    assert_int_equal(fake_stop_child(&f), 0);
    fake_close(&f);
    buf_free(&s.status);
}

static void nodes_of_separate_processes_have_addresses_of_their_own(void **state)
{
    (void)state;
    struct fake_master f;
    struct master_state s = {0};
    fake_open(&f);
    f.on_message = on_message_until_running;
    f.data = &s;
    start_named(&f, "n1", 1);
    pid_t first = f.child;
    start_named(&f, "n2", 1);
    pid_t second = f.child;
    start_nodes(&f, 1);
    fake_run(&f, 60000);
    for (unsigned i = 0; i < 12; i++) {
        for (unsigned k = 0; k < i; k++) assert_string_not_equal(s.ips[i], s.ips[k]);
    }
    assert_int_equal(fake_stop_child(&f), 0);
    f.child = first;
    assert_int_equal(fake_stop_child(&f), 0);
    f.child = second;
    assert_int_equal(fake_stop_child(&f), 0);
    fake_close(&f);
    buf_free(&s.status);
}

static void on_message_until_stopped(struct fake_master *f, struct link *l,
                                     const struct node_message *m)
{
    on_message(f, l, m);
    stop_when(f, ((struct master_state *)f->data)->gone >= 4);
}

static void deleted_pod_is_reported_stopped(void **state)
{
    (void)state;
    struct fake_master f;
    struct master_state s = {.delete_when_running = true};
    fake_open(&f);
    f.on_message = on_message_until_stopped;
    f.data = &s;
    start_nodes(&f, 1);
    fake_run(&f, 60000);
    assert_int_equal(s.running, 4);
    assert_int_equal(s.started, 4);
    assert_int_equal(s.killing, 4);
    assert_int_equal(fake_stop_child(&f), 0);
    fake_close(&f);
    buf_free(&s.status);
}

/* Sends many pods at once. */
static void send_many_pods(struct fake_master *f, struct link *l, const struct node_message *m)
{
    struct master_state *s = f->data;
    if (m->type == NODE_MESSAGE_HELLO) {
        send_welcome(l, HEARTBEAT_MS);
        for (unsigned char i = 1; i <= 200; i++) send_pod(l, i, 5, 0, (struct str){0});
    }
    if (m->type == NODE_MESSAGE_EVENT) on_event(s, m);
    if (m->type == NODE_MESSAGE_POD_STATUS) s->running++;
    stop_when(f, s->running == 200);
}

static void rate_of_events_is_limited(void **state)
{
    (void)state;
    struct fake_master f;
    struct master_state s = {0};
    fake_open(&f);
    f.on_message = send_many_pods;
    f.data = &s;
    start_nodes(&f, 1);
    fake_run(&f, 60000);
    assert_in_range(s.started, 10, 150);
    assert_int_equal(fake_stop_child(&f), 0);
    fake_close(&f);
}

static void on_message_until_resent(struct fake_master *f, struct link *l,
                                    const struct node_message *m)
{
    on_message(f, l, m);
    stop_when(f, ((struct master_state *)f->data)->running >= 5);
}

static void status_is_sent_again_on_request(void **state)
{
    (void)state;
    struct fake_master f;
    struct master_state s = {.resend_when_running = true};
    fake_open(&f);
    f.on_message = on_message_until_resent;
    f.data = &s;
    start_nodes(&f, 1);
    fake_run(&f, 60000);
    fake_close(&f);
    buf_free(&s.status);
}

static void on_message_until_reconnected(struct fake_master *f, struct link *l,
                                         const struct node_message *m)
{
    struct master_state *s = f->data;
    on_message(f, l, m);
    stop_when(f, s->hellos == 2 && m->type == NODE_MESSAGE_POD_STATUS && m->uid.bytes[0] == 36);
}

static void node_reconnects_and_takes_the_new_set_of_pods(void **state)
{
    (void)state;
    struct fake_master f;
    struct master_state s = {.drop_when_running = true};
    fake_open(&f);
    f.on_message = on_message_until_reconnected;
    f.data = &s;
    start_nodes(&f, 1);
    fake_run(&f, 60000);
    assert_int_equal(s.hellos, 2);
    fake_close(&f);
    buf_free(&s.status);
}

/* --- pods whose annotations say what becomes of them --- */

static void send_played_pod(struct link *l, unsigned char number, const char *annotations,
                            const char *policy)
{
    struct buf buf_auto body = BUF_INIT;
    struct error err = {0};
    mem_auto char *json =
        mem_printf("{\"metadata\":{\"annotations\":{%s}},\"spec\":{\"restartPolicy\":"
                   "\"%s\",\"containers\":[{\"name\":\"main\"}]}}",
                   annotations, policy);
    assert_int_equal(json_parse(json, strlen(json), &body, &err), 0);
    fake_send(l, &(struct node_message){.type = NODE_MESSAGE_POD,
                                        .ns = STR("default"),
                                        .name = STR("pod"),
                                        .uid = {{number}},
                                        .revision = 5,
                                        .body = {body.data, body.len}});
}

struct played {
    bool unready, ready, failed, succeeded, restarted, starting, started, ended_later;
};

static void play_status(struct played *seen, struct link *l, const struct node_message *m)
{
    struct mp status = mp_read(m->status.p, m->status.n), phase = mp_get(status, "phase");
    struct mp main = mp_at(mp_get(status, "containerStatuses"), 0);
    bool ready = mp_is(mp_get(mp_at(mp_get(status, "conditions"), 0), "status"), "True");
    if (m->uid.bytes[0] == 1 && !ready) {
        seen->unready = true;
        send_played_pod(l, 1, "\"sim.logship/ready\":\"true\"", "Always");
    }
    if (m->uid.bytes[0] == 1 && ready) seen->ready = seen->unready;
    if (m->uid.bytes[0] == 2 && mp_is(phase, "Failed"))
        seen->failed = mp_i64(mp_path(main, "state.terminated.exitCode"), -1) == 3;
    if (m->uid.bytes[0] == 3 && mp_is(phase, "Succeeded")) seen->succeeded = true;
    if (m->uid.bytes[0] == 4 && mp_i64(mp_get(main, "restartCount"), 0) == 2)
        seen->restarted = mp_is(phase, "Running");
    if (m->uid.bytes[0] == 5 && !ready) seen->starting = true;
    if (m->uid.bytes[0] == 5 && ready) seen->started = seen->starting;
    if (m->uid.bytes[0] == 6 && ready)
        send_played_pod(l, 6, "\"sim.logship/exit-code\":\"0\"", "Never");
    if (m->uid.bytes[0] == 6 && mp_is(phase, "Succeeded")) seen->ended_later = true;
}

static void play_on_message(struct fake_master *f, struct link *l, const struct node_message *m)
{
    struct played *seen = f->data;
    if (m->type == NODE_MESSAGE_HELLO) {
        send_welcome(l, HEARTBEAT_MS);
        send_played_pod(l, 1, "\"sim.logship/ready\":\"false\"", "Always");
        send_played_pod(l, 2, "\"sim.logship/runs-ms\":\"20\",\"sim.logship/exit-code\":\"3\"",
                        "Never");
        send_played_pod(l, 3, "\"sim.logship/runs-ms\":\"20\"", "OnFailure");
        send_played_pod(l, 4, "\"sim.logship/exit-code\":\"1\"", "OnFailure");
        send_played_pod(l, 5, "\"sim.logship/ready-ms\":\"50\"", "Always");
        send_played_pod(l, 6, "", "Never");
        fake_send(l, &(struct node_message){.type = NODE_MESSAGE_SYNCED});
    }
    if (m->type == NODE_MESSAGE_POD_STATUS) play_status(seen, l, m);
    stop_when(f, seen->ready && seen->failed && seen->succeeded && seen->restarted &&
                     seen->started && seen->ended_later);
}

static void annotations_say_what_becomes_of_a_pod(void **state)
{
    (void)state;
    struct fake_master f;
    struct played seen = {0};
    fake_open(&f);
    f.on_message = play_on_message;
    f.data = &seen;
    start_nodes(&f, 1);
    fake_run(&f, 60000);
    assert_int_equal(fake_stop_child(&f), 0);
    fake_close(&f);
}

static void measure_on_message(struct fake_master *f, struct link *l, const struct node_message *m)
{
    static const struct uid node, first = {{1}}, second = {{2}};
    if (m->type == NODE_MESSAGE_HELLO) {
        send_welcome(l, SHORT_HEARTBEAT_MS);
        send_played_pod(l, 1, "\"sim.logship/cpu\":\"150m\",\"sim.logship/memory\":\"3Mi\"",
                        "Always");
        send_played_pod(l, 2, "", "Always");
    }
    if (m->type != NODE_MESSAGE_HEARTBEAT) return;
    fake_send(l, m);
    struct usage_report *r = usage_read(mp_read(m->usage.p, m->usage.n));
    const struct usage_sample *pod, *all;
    assert_non_null(r);
    assert_int_equal(usage_find(r, &node, &all), 1);
    assert_int_equal(usage_find(r, &second, &pod), 0);
    if (usage_find(r, &first, &pod)) {
        assert_int_equal(pod->cpu, 150000);
        assert_int_equal(pod->memory, 3 << 20);
        assert_int_equal(all->cpu, 150000);
        uv_stop(&f->loop);
    }
    usage_report_unref(r);
}

static void heartbeats_say_what_annotated_pods_use(void **state)
{
    (void)state;
    struct fake_master f;
    fake_open(&f);
    f.on_message = measure_on_message;
    start_nodes(&f, 1);
    fake_run(&f, 60000);
    assert_int_equal(fake_stop_child(&f), 0);
    fake_close(&f);
}

enum { LOST_MS = 700 };

static void lose_on_message(struct fake_master *f, struct link *l, const struct node_message *m)
{
    uint64_t *hello_ms = f->data;
    if (m->type != NODE_MESSAGE_HELLO) return;
    stop_when(f, hello_ms[0] != 0);
    hello_ms[hello_ms[0] != 0] = uv_now(&f->loop);
    send_welcome(l, HEARTBEAT_MS);
    send_played_pod(l, 1, "\"sim.logship/node-lost-ms\":\"700\"", "Always");
}

enum { NEIGHBOURS = 4 };

struct neighbours {
    struct link *links[NEIGHBOURS]; /* of sim-0, sim-1 ... */
    char address[64];               /* of their connection */
    unsigned hellos[NEIGHBOURS], closed;
};

/* Once all have joined, the first is told to be lost. */
static void neighbours_on_message(struct fake_master *f, struct link *l,
                                  const struct node_message *m)
{
    struct neighbours *n = f->data;
    if (m->type != NODE_MESSAGE_HELLO) return;
    unsigned i = (unsigned)(m->name.p[m->name.n - 1] - '0'), joined = 0;
    assert_true(i < NEIGHBOURS);
    assert_true(str_is(m->token, "secret"));
    n->links[i] = l;
    n->hellos[i]++;
    send_welcome(l, HEARTBEAT_MS);
    for (unsigned k = 0; k < NEIGHBOURS; k++) joined += n->hellos[k];
    if (joined == NEIGHBOURS) {
        snprintf(n->address, sizeof n->address, "%s", link_address(l));
        n->closed = f->closed;
        send_played_pod(n->links[0], 1, "\"sim.logship/node-lost-ms\":\"50\"", "Always");
    }
    stop_when(f, joined == NEIGHBOURS + 1);
}

static void nodes_share_a_connection_and_are_lost_alone(void **state)
{
    (void)state;
    struct fake_master f;
    struct neighbours n = {0};
    fake_open(&f);
    f.on_message = neighbours_on_message;
    f.data = &n;
    start_nodes(&f, NEIGHBOURS);
    fake_run(&f, 60000);
    assert_int_equal(n.hellos[0], 2);
    assert_int_equal(f.closed, n.closed + 1);
    for (unsigned i = 0; i < NEIGHBOURS; i++)
        assert_string_equal(link_address(n.links[i]), n.address);
    assert_int_equal(fake_stop_child(&f), 0);
    fake_close(&f);
}

static void older_masters_get_a_connection_from_each_node(void **state)
{
    (void)state;
    struct fake_master f;
    struct neighbours n = {0};
    fake_open_old(&f);
    f.on_message = neighbours_on_message;
    f.data = &n;
    start_nodes(&f, NEIGHBOURS);
    fake_run(&f, 60000);
    assert_int_equal(n.hellos[0], 2);
    for (unsigned i = 1; i < NEIGHBOURS; i++)
        assert_string_not_equal(link_address(n.links[i]), link_address(n.links[i - 1]));
    assert_int_equal(fake_stop_child(&f), 0);
    fake_close(&f);
}

/* A slow machine only makes it longer; without the annotation it would be back within 75 ms. */
static void pod_tells_its_node_to_be_lost_for_a_while(void **state)
{
    (void)state;
    struct fake_master f;
    uint64_t hello_ms[2] = {0};
    fake_open(&f);
    f.on_message = lose_on_message;
    f.data = hello_ms;
    start_nodes(&f, 1);
    fake_run(&f, 60000);
    assert_true(hello_ms[1] >= hello_ms[0] + LOST_MS / 2);
    assert_int_equal(fake_stop_child(&f), 0);
    fake_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(silent_master_is_given_up_within_three_heartbeat_periods),
        cmocka_unit_test(pods_of_many_nodes_become_running_with_unique_addresses),
        cmocka_unit_test(nodes_of_separate_processes_have_addresses_of_their_own),
        cmocka_unit_test(deleted_pod_is_reported_stopped),
        cmocka_unit_test(rate_of_events_is_limited),
        cmocka_unit_test(status_is_sent_again_on_request),
        cmocka_unit_test(annotations_say_what_becomes_of_a_pod),
        cmocka_unit_test(heartbeats_say_what_annotated_pods_use),
        cmocka_unit_test(pod_tells_its_node_to_be_lost_for_a_while),
        cmocka_unit_test(nodes_share_a_connection_and_are_lost_alone),
        cmocka_unit_test(older_masters_get_a_connection_from_each_node),
        cmocka_unit_test(node_reconnects_and_takes_the_new_set_of_pods),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
