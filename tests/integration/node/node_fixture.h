/* Test fixture (a scene): one node with real containers, and a fake master that sends it pods and
 * records their statuses. */
#pragma once

#include "node/fake_master.h"

#include "net/http_client/http_client.h"
#include "node/node.h"
#include "proto/codec/json.h"
#include "source_tree.h"

#include <stdio.h>
#include <unistd.h>

struct fixture_pod {
    const char *json;     /* the pod's object */
    unsigned char number; /* its name is pod-NUMBER */
    struct buf status;    /* the last one received */
    unsigned statuses;
    bool gone, deleted;
    int64_t grace_s;
};

struct fixture {
    struct fake_master f;
    struct link *link;
    struct fixture_pod pods[8];
    unsigned pod_count, hellos;
    char node_port[16];
    bool (*reached)(struct fixture *s); /* what fixture_run_until waits for */
    struct buf needs;                   /* config maps and secrets, sent with each pod */
    struct buf usage;                   /* the last report of CPU and memory */
    struct buf node_status;             /* the last one received beside that of a hello */
    const char *cluster;                /* what the masters know, see NODE_MESSAGE_WELCOME */
    uint64_t revision;
};

static char fixture_root[] = "/tmp/logship-oci-XXXXXX";
static char *fixture_dir; /* the node's directory, shared by all tests */
static char fixture_images[128];

static inline void json_to_msgpack(const char *json, struct buf *out)
{
    struct error err = {0};
    if (json_parse(json, strlen(json), out, &err) < 0) fail_msg("%s", err.text);
}

static inline void fixture_send_pod(struct fixture *s, struct fixture_pod *p)
{
    struct buf buf_auto body = BUF_INIT;
    char name[16];
    json_to_msgpack(p->json, &body);
    snprintf(name, sizeof name, "pod-%u", p->number);
    struct node_message m = {.type = NODE_MESSAGE_POD,
                             .ns = STR("default"),
                             .name = str_of(name),
                             .uid = {{p->number}},
                             .revision = 5,
                             .deleted_s = p->deleted ? 1000 : 0,
                             .grace_s = p->grace_s,
                             .body = {body.data, body.len},
                             .status = {p->status.data, p->status.len},
                             .needs = {s->needs.data, s->needs.len}};
    fake_send(s->link, &m);
}

static inline void fixture_on_hello(struct fixture *s, struct link *l, const struct node_message *m)
{
    s->hellos++;
    s->link = l;
    struct mp port =
        mp_path(mp_read(m->status.p, m->status.n), "daemonEndpoints.kubeletEndpoint.Port");
    snprintf(s->node_port, sizeof s->node_port, "%d", (int)mp_i64(port, 0));
    fake_send(l, &(struct node_message){.type = NODE_MESSAGE_WELCOME,
                                        .heartbeat_ms = 1000,
                                        .cluster = str_of(s->cluster),
                                        .revision = s->revision});
    for (unsigned i = 0; i < s->pod_count; i++) {
        if (!s->pods[i].gone) fixture_send_pod(s, &s->pods[i]);
    }
    fake_send(l, &(struct node_message){.type = NODE_MESSAGE_SYNCED});
}

static inline void fixture_on_message(struct fake_master *f, struct link *l,
                                      const struct node_message *m)
{
    struct fixture *s = f->data;
    if (m->type == NODE_MESSAGE_HELLO) fixture_on_hello(s, l, m);
    if (m->type == NODE_MESSAGE_HEARTBEAT) fake_send(l, &(struct node_message){.type = m->type});
    if (m->usage.n) {
        buf_clear(&s->usage);
        buf_append(&s->usage, m->usage.p, m->usage.n);
    }
    if (m->type == NODE_MESSAGE_NODE_STATUS) {
        buf_clear(&s->node_status);
        buf_append(&s->node_status, m->status.p, m->status.n);
    }
    for (unsigned i = 0; i < s->pod_count; i++) {
        struct fixture_pod *p = &s->pods[i];
        if (m->uid.bytes[0] != p->number) continue;
        if (m->type == NODE_MESSAGE_POD_STOPPED) {
            p->gone = true;
            fake_send(l, &(struct node_message){.type = NODE_MESSAGE_POD_REMOVED, .uid = m->uid});
        }
        if (m->type != NODE_MESSAGE_POD_STATUS) continue;
        p->statuses++;
        buf_clear(&p->status);
        buf_append(&p->status, m->status.p, m->status.n);
        if (getenv("LOGSHIP_TEST_SHOW")) {
            struct buf buf_auto json = BUF_INIT;
            json_write(mp_read(m->status.p, m->status.n), &json);
            print_message("pod-%u: %s\n", p->number, json.data);
        }
    }
    if (s->reached(s)) uv_stop(&f->loop);
}

static inline void fixture_start_node(struct fixture *s)
{
    fflush(NULL);
    s->f.child = fork();
    assert_true(s->f.child >= 0);
    if (s->f.child) return;
    const char *const masters[] = {s->f.address, NULL};
    /* A range that a killed run has left behind is still taken: each run has its own. */
    mem_auto char *range = mem_printf("10.251.%d.0/24", 16 + getppid() % 200);
    struct node_options o = {.name = "n1",
                             .masters = masters,
                             .token = "secret",
                             .ca_file = s->f.ca,
                             .dir = fixture_dir,
                             .images = fixture_images,
                             .address = "127.0.0.1",
                             .pod_cidr = range};
    struct error err = {0};
    int rc = node_run(&o, &err);
    if (rc < 0) print_message("node: %s\n", err.text);
    exit(rc < 0 ? 1 : 0);
}

static inline void fixture_run_until(struct fixture *s, bool (*reached)(struct fixture *s),
                                     unsigned limit_ms)
{
    s->reached = reached;
    if (!reached(s)) fake_run(&s->f, limit_ms);
}

static inline struct fixture_pod *fixture_add_pod(struct fixture *s, const char *json)
{
    static unsigned pods; /* of all tests: their logs must not meet */
    struct fixture_pod *p = &s->pods[s->pod_count++];
    *p = (struct fixture_pod){.json = json, .number = (unsigned char)(getpid() % 200 + ++pods)};
    if (s->link) fixture_send_pod(s, p);
    return p;
}

static inline bool all_pods_stopped(struct fixture *s)
{
    for (unsigned i = 0; i < s->pod_count; i++) {
        if (!s->pods[i].gone) return false;
    }
    return true;
}

static inline void fixture_delete_pod(struct fixture *s, struct fixture_pod *p, int64_t grace_s)
{
    p->deleted = true;
    p->grace_s = grace_s;
    fixture_send_pod(s, p);
}

static inline int fixture_open(void **state)
{
    struct fixture *s = mem_new(struct fixture);
    fake_open(&s->f);
    s->f.on_message = fixture_on_message;
    s->f.data = s;
    mp_put_array(&s->needs, 0);
    *state = s;
    return 0;
}

static inline int fixture_close(void **state)
{
    struct fixture *s = *state;
    for (unsigned i = 0; s->link && i < s->pod_count; i++) {
        if (!s->pods[i].gone && !s->pods[i].deleted) fixture_delete_pod(s, &s->pods[i], 0);
    }
    if (s->link) fixture_run_until(s, all_pods_stopped, 120000);
    for (unsigned i = 0; i < s->pod_count; i++) buf_free(&s->pods[i].status);
    assert_int_equal(fake_stop_child(&s->f), 0);
    fake_close(&s->f);
    buf_free(&s->needs);
    buf_free(&s->usage);
    buf_free(&s->node_status);
    mem_free(s);
    return 0;
}

static inline struct mp pod_status_field(struct fixture *s, unsigned i, const char *path)
{
    return mp_path(mp_read(s->pods[i].status.data, s->pods[i].status.len), path);
}

static inline struct mp container_status_field(struct fixture *s, unsigned pod, unsigned container,
                                               const char *path)
{
    return mp_path(mp_at(pod_status_field(s, pod, "containerStatuses"), container), path);
}

static inline void assert_log(struct fixture *s, unsigned pod, const char *container, unsigned run,
                              const char *expect)
{
    struct uid uid = {{s->pods[pod].number}};
    char text[UID_TEXT];
    uid_text(&uid, text);
    mem_auto char *path = mem_printf("%s/logs/default_pod-%u_%s/%s/%u.log", fixture_dir,
                                     s->pods[pod].number, text, container, run);
    char all[4096] = {0};
    FILE *file = fopen(path, "re");
    if (!file) fail_msg("no log %s", path);
    size_t n = fread(all, 1, sizeof all - 1, file);
    all[n] = '\0';
    (void)fclose(file);
    if (!strstr(all, expect)) fail_msg("the log of %s says: %s", container, all);
}

/* --- the tests' environment --- */

static inline bool program_is_missing(const char *program)
{
    mem_auto char *look = mem_printf("command -v %s >/dev/null 2>&1", program);
    bool absent = system(look) != 0; // NOLINT: fixed names
    if (absent) print_message("skipped: %s is not installed\n", program);
    return absent;
}

#define FIXTURE_TEST(test) cmocka_unit_test_setup_teardown(test, fixture_open, fixture_close)

enum { FIXTURE_SKIP = 2 };

/* Creates the node's directory and an image for all tests. Returns 0, FIXTURE_SKIP or 1 (failed), and
 * prints the reason. */
static inline int fixture_environment_open(void)
{
    if (geteuid() != 0) return print_message("skipped: real containers need root\n"), FIXTURE_SKIP;
    if (program_is_missing("containerd") || program_is_missing("umoci") ||
        program_is_missing("busybox"))
        return FIXTURE_SKIP;
    if (program_is_missing("runc") && program_is_missing("crun")) return FIXTURE_SKIP;
    if (!mkdtemp(fixture_root)) return 1;
    fixture_dir = mem_printf("%s/n1", fixture_root);
    snprintf(fixture_images, sizeof fixture_images, "%s/images", fixture_root);
    mem_auto char *tree = source_tree();
    mem_auto char *make =
        mem_printf("'%s/scripts/make-image' %s >/dev/null 2>&1", tree, fixture_images);
    if (system(make) == 0) return 0; // NOLINT: fixed names
    return print_message("the image could not be made\n"), 1;
}

static inline void fixture_environment_close(void)
{
    (void)node_wipe(fixture_dir, NULL); /* after a failed test */
    mem_auto char *clean = mem_printf("rm -rf --one-file-system %s", fixture_root);
    if (system(clean) != 0) print_message("%s stays\n", fixture_root); // NOLINT
    mem_free(fixture_dir);
}
