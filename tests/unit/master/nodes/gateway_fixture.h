/* For tests of the gateway for nodes: a gateway with a core that the test runs step by step, and a node that
 * connects to it over TLS. */
#pragma once

#include "actors/fixture.h"

#include "base/trace.h"

#include "master/nodes/node_gateway_internal.h"
#include "master/nodes/node_tokens.h"
#include "net/link/link.h"
#include "net/tls/jwt.h"
#include "net/tls/pki.h"

#include <stdlib.h>
#include <unistd.h>
#include <uv.h>

/* A gate that runs queries when the loop's turn ends, as if on the core's thread. */
static struct {
    struct gate_query *asks[256];
    unsigned count;
} waiting;

static inline void gate_note_ask(struct gate *g, struct gate_query *a)
{
    (void)g;
    assert_true(waiting.count < 256);
    waiting.asks[waiting.count++] = a;
}

static struct jwt_key *account_key; /* signs nodes' tokens; the same for all tests */

static struct gate gate = {.query = gate_note_ask};

struct door {
    struct fixture *s;
    struct remotes *remotes;
    uv_loop_t loop;
    uv_prepare_t prepare;
    uv_timer_t limit;
    struct inbox home;
    struct tls_config *master_tls, *node_tls;
    struct node_gateway *gateway;
    char dir[64], tokens[96], address[32];
    bool timed_out, stopped;
    bool other_key; /* no Secret can be decrypted */
    /* the node at the other end */
    struct link *link;
    struct link_pool *pool;       /* its connection is shared; or NULL */
    struct buf first;             /* its first frame */
    char refused[256], said[256]; /* why the link was closed; what is wrong with a report */
    unsigned without_needs;       /* pods that came without config maps and secrets */
    unsigned pods, welcomed, closed, synced, opened, calls;
    struct buf secret;
    unsigned resends;  /* requests for the status of its Node */
    unsigned grants;   /* of access to the API */
    struct buf access; /* the last one: its claims, and the addresses */
};

static inline void door_on_prepare(uv_prepare_t *prepare)
{
    struct door *d = prepare->data;
    for (unsigned i = 0; i < waiting.count; i++) {
        waiting.asks[i]->on_core(waiting.asks[i], d->s->system);
        fixture_advance(d->s, 50);
    }
    unsigned count = waiting.count;
    waiting.count = 0;
    for (unsigned i = 0; i < count; i++) waiting.asks[i]->done(waiting.asks[i], 0);
    inbox_drain(&d->home);
}

static inline void door_on_limit(uv_timer_t *timer)
{
    ((struct door *)timer->data)->timed_out = true;
    uv_stop(timer->loop);
}

static inline void door_wake(void *arg)
{
    (void)arg;
}

static inline int door_unseal(void *ctx, const struct object *secret, struct doc **out,
                              struct error *err)
{
    (void)secret;
    if (((struct door *)ctx)->other_key) return error_set(err, E_CORRUPT, "another key");
    ((struct door *)ctx)->opened++;
    *out = fixture_doc("{'data':{'k':'b3BlbmVk'}}");
    return 0;
}

static inline void door_tls(struct door *d)
{
    struct error err = {0};
    mem_auto char *ca = mem_printf("%s/ca.crt", d->dir), *cakey = mem_printf("%s/ca.key", d->dir);
    mem_auto char *crt = mem_printf("%s/m.crt", d->dir), *key = mem_printf("%s/m.key", d->dir);
    const char *const names[] = {"127.0.0.1", NULL};
    struct pki_request request = {.common_name = "m1", .names = names, .days = 1};
    assert_int_equal(pki_make_ca(ca, cakey, "test", &err), 0);
    assert_int_equal(pki_issue(ca, cakey, &request, crt, key, &err), 0);
    assert_int_equal(tls_config_load(&d->master_tls, crt, key, ca, TLS_PEER_OPTIONAL, &err), 0);
    assert_int_equal(tls_config_client(&d->node_tls, ca, &err), 0);
    if (account_key) return;
    mem_auto char *accounts = mem_printf("%s/accounts.key", d->dir);
    assert_int_equal(jwt_key_make(accounts, &err), 0);
    assert_int_equal(jwt_key_load(&account_key, accounts, &err), 0);
}

static inline void door_write_tokens(struct door *d, const char *text)
{
    FILE *f = fopen(d->tokens, "we");
    assert_non_null(f);
    fputs(text, f);
    (void)fclose(f);
}

static inline int door_open(void **state)
{
    static const char *const masters[] = {"m1:6443", "m2:6443"};
    struct door *d = mem_new(struct door);
    struct error err = {0};
    d->s = fixture_open(NULL);
    d->remotes = remotes_new(&(struct remotes_options){.system = d->s->system});
    strcpy(d->dir, "/tmp/logship-door-XXXXXX");
    assert_non_null(mkdtemp(d->dir));
    snprintf(d->tokens, sizeof d->tokens, "%s/tokens", d->dir);
    door_write_tokens(d, "# who may join\n\nfirst\n second \r\n");
    door_tls(d);
    uv_loop_init(&d->loop);
    uv_prepare_init(&d->loop, &d->prepare);
    uv_timer_init(&d->loop, &d->limit);
    d->prepare.data = d->limit.data = d;
    uv_prepare_start(&d->prepare, door_on_prepare);
    inbox_init(&d->home, door_wake, NULL);
    int rc = -1;
    for (int i = 0; rc < 0 && i < 20; i++) {
        snprintf(d->address, sizeof d->address, "127.0.0.1:%d",
                 20000 + (getpid() * 11 + i * 131) % 20000);
        struct node_gateway_options options = {
            .loop = &d->loop,
            .home = &d->home,
            .gate = &gate,
            .remotes = d->remotes,
            .address = d->address,
            .tls = d->master_tls,
            .tokens_file = d->tokens,
            .unseal = door_unseal,
            .unseal_ctx = d,
            .account_key = account_key,
            .api_addresses = masters,
            .api_count = 2,
        };
        rc = node_gateway_start(&d->gateway, &options, &err);
    }
    assert_int_equal(rc, 0);
    *state = d;
    return 0;
}

static inline void door_on_stopped(void *arg)
{
    ((struct door *)arg)->stopped = true;
}

static inline int door_close(void **state)
{
    struct door *d = *state;
    uv_timer_start(&d->limit, door_on_limit, 60000, 0);
    node_gateway_stop(d->gateway, door_on_stopped, d);
    while (!d->stopped && !d->timed_out) uv_run(&d->loop, UV_RUN_NOWAIT);
    assert_true(d->stopped);
    uv_close((uv_handle_t *)&d->prepare, NULL);
    uv_close((uv_handle_t *)&d->limit, NULL);
    uv_run(&d->loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&d->loop), 0);
    link_pool_free(d->pool);
    tls_config_free(d->master_tls);
    tls_config_free(d->node_tls);
    inbox_close(&d->home);
    system_lead(d->s->system, false);
    remotes_free(d->remotes);
    fixture_close(d->s);
    buf_free(&d->first);
    buf_free(&d->secret);
    buf_free(&d->access);
    mem_auto char *rm = mem_printf("rm -rf %s", d->dir);
    assert_int_equal(system(rm), 0); // NOLINT: a directory of ours
    mem_free(d);
    return 0;
}

/* --- The node --- */

static inline void node_send(struct door *d, const struct node_message *m)
{
    struct buf buf_auto frame = BUF_INIT;
    node_message_write(m, &frame);
    link_send(d->link, frame.data, frame.len, NULL, NULL);
}

static inline void node_on_open(struct link *l)
{
    struct door *d = link_data(l);
    link_send(l, d->first.data, d->first.len, NULL, NULL);
}

static inline void node_take_secret(struct door *d, const struct node_message *m)
{
    struct node_message_need need;
    for (struct mp_iter it = mp_items(mp_read(m->needs.p, m->needs.n));
         node_message_need_next(&it, &need);) {
        struct str value = mp_str(mp_path(need.body, "data.k"));
        buf_append(&d->secret, value.p, value.n);
    }
}

static inline void node_take_access(struct door *d, const struct node_message *m)
{
    buf_clear(&d->access);
    assert_true(jwt_verify(account_key, m->token, &d->access));
    for (struct mp_iter it = mp_items(mp_read(m->addresses.p, m->addresses.n)); mp_iter_next(&it);)
        buf_printf(&d->access, " %.*s", (int)it.value.s.n, it.value.s.p);
    d->grants++;
}

static inline void node_on_frame(struct link *l, const void *bytes, size_t n)
{
    struct door *d = link_data(l);
    struct node_message m;
    struct error err = {0};
    if (node_message_read(bytes, n, &m, &err) < 0) fail_msg("%s", err.text);
    if (m.type == NODE_MESSAGE_REFUSE)
        snprintf(d->refused, sizeof d->refused, "%.*s", (int)m.text.n, m.text.p);
    if (m.type == NODE_MESSAGE_HEARTBEAT && m.text.n)
        snprintf(d->said, sizeof d->said, "%.*s", (int)m.text.n, m.text.p);
    if (m.type == NODE_MESSAGE_WELCOME) d->welcomed++;
    if (m.type == NODE_MESSAGE_SYNCED) d->synced++;
    if (m.type == NODE_MESSAGE_SPARE_CALL) d->calls++;
    if (m.type == NODE_MESSAGE_RESEND_STATUS) d->resends++;
    if (m.type == NODE_MESSAGE_API_ACCESS) node_take_access(d, &m);
    if (m.type == NODE_MESSAGE_POD && !mp_read(m.needs.p, m.needs.n).count) d->without_needs++;
    if (m.type == NODE_MESSAGE_POD) d->pods++, node_take_secret(d, &m);
}

static inline void node_on_closed(struct link *l, const struct error *why)
{
    (void)why;
    struct door *d = link_data(l);
    d->closed++;
    d->link = NULL;
}

static inline void node_connect(struct door *d)
{
    struct link_options options = {
        .tls = d->node_tls,
        .pool = d->pool,
        .events = {.open = node_on_open, .frame = node_on_frame, .closed = node_on_closed}};
    d->link = link_connect(&d->loop, d->address, &options, d);
}

static inline struct node_message hello(const char *token)
{
    static const char empty[] = "\x80";
    return (struct node_message){.type = NODE_MESSAGE_HELLO,
                                 .version = NODE_MESSAGE_VERSION,
                                 .token = str_of(token),
                                 .name = STR("n1"),
                                 .body = {empty, 1},
                                 .status = {empty, 1}};
}

static inline void node_hello(struct door *d, const struct node_message *m)
{
    buf_clear(&d->first);
    node_message_write(m, &d->first);
    node_connect(d);
}

#define UNTIL(d, condition)                                                                        \
    do {                                                                                           \
        uv_timer_start(&(d)->limit, door_on_limit, 60000, 0);                                      \
        while (!(condition) && !(d)->timed_out) uv_run(&(d)->loop, UV_RUN_NOWAIT);                 \
        uv_timer_stop(&(d)->limit);                                                                \
        assert_true(condition);                                                                    \
    } while (0)
