/* The connections of master 1 of two, over TLS on loopback. The test is the other end of each connection, and calls the
 * transport's watch timer itself. */
#include "raft/script_steps.h"

#include "deadline.h"
#include "net/link/link_internal.h"
#include "net/tls/pki.h"
#include "raft/transport/peers_internal.h"
#include "raft/transport/stall_sender.h"

struct remote {
    struct link *link;
    bool is_open;
    unsigned frames;
    struct stall_notice notice;
};

static uv_loop_t loop;
static struct tls_config *certificates[4]; /* They are indexed by ID, and 0 is not a master's. */
static struct link_listener *listeners[4];
static struct remote server, client, other;
static struct peers *p;
static struct outgoing *out;
static uv_timer_cb watch;

#define RUN_UNTIL(condition)                                                                       \
    do {                                                                                           \
        const struct deadline end = deadline_new();                                                \
        while (!(condition)) {                                                                     \
            assert_false(deadline_has_passed(end));                                                \
            uv_run(&loop, UV_RUN_ONCE);                                                            \
        }                                                                                          \
    } while (0)

static void remote_opened(struct link *l)
{
    ((struct remote *)link_data(l))->is_open = true;
}

static void remote_received(struct link *l, const void *bytes, size_t n)
{
    struct remote *r = link_data(l);
    r->frames++;
    stall_notice_read((struct str){bytes, n}, &r->notice);
}

static void remote_closed(struct link *l, const struct error *why)
{
    (void)why;
    struct remote *r = link_data(l);
    if (r->link == l) r->link = NULL;
}

static void *remote_accepted(void *arg, struct link *l)
{
    server = (struct remote){.link = l};
    return arg;
}

static struct link_options remote_options(unsigned id)
{
    return (struct link_options){
        .tls = certificates[id],
        .events = {.open = remote_opened, .frame = remote_received, .closed = remote_closed}};
}

static void skip_watch(uv_timer_t *timer)
{
    (void)timer;
}

static void forget_peers(void *arg)
{
    *(struct peers **)arg = NULL;
}

static const char *address_of(unsigned id)
{
    return link_listener_address(listeners[id]);
}

static struct peers_options own_options(void)
{
    return (struct peers_options){.loop = &loop,
                                  .cluster = "c",
                                  .id = 1,
                                  .servers = m.servers,
                                  .server_count = 2,
                                  .tls = certificates[1]};
}

static int open_transport(void **state)
{
    uv_loop_init(&loop);
    script_setup(state);
    mem_auto char *ca = mem_printf("%s/ca.crt", m.dir), *ca_key = mem_printf("%s/ca.key", m.dir);
    mem_auto char *cert = mem_printf("%s/m.crt", m.dir), *key = mem_printf("%s/m.key", m.dir);
    if (!certificates[0]) assert_ok(pki_make_ca(ca, ca_key, "test", &err));
    for (unsigned id = 0; id < COUNT_OF(certificates); id++) {
        mem_auto char *name = mem_printf("logship-master-%u", id);
        const struct pki_request request = {
            .common_name = name, .names = (const char *[]){"127.0.0.1", NULL}, .days = 2};
        if (!certificates[id]) {
            assert_ok(pki_issue(ca, ca_key, &request, cert, key, &err));
            assert_ok(tls_config_load(&certificates[id], cert, key, ca, TLS_PEER_REQUIRED, &err));
        }
        const struct link_options options = remote_options(id);
        assert_ok(link_listen(&listeners[id], &loop, "127.0.0.1:0", false, &options,
                              remote_accepted, &server, &err));
    }
    server = client = other = (struct remote){0};
    m.servers[0].address = "127.0.0.1:0";
    m.servers[1].address = address_of(2);
    m.options.server_count = 2;
    start();
    const struct peers_options options = own_options();
    assert_ok(peers_open(&p, &options, &err));
    out = &p->outgoing[1];
    watch = p->watch.timer_cb;
    uv_timer_start(&p->watch, skip_watch, 0, PEERS_BACKOFF_MIN_MS);
    peers_attach(p, q);
    return 0;
}

static int close_transport(void **state)
{
    const unsigned lines = logged("peers:");
    if (!p->closing) peers_close(p, forget_peers, &p);
    for (size_t i = 0; i < COUNT_OF(listeners); i++) link_listener_close(listeners[i], NULL, NULL);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_null(p);
    assert_logged("peers:", lines);
    assert_ok(uv_loop_close(&loop));
    m.descriptors = 0; /* libuv keeps descriptors of its own. */
    return script_teardown(state);
}

#define connection_test(name) cmocka_unit_test_setup_teardown(name, open_transport, close_transport)

/* Sends the hello of master `id`, which names `holder` as the holder of slot 2. */
static void send_hello(struct remote *r, uint64_t id, uint64_t holder)
{
    const uint64_t numbers[12] = {1, [8] = 1, 0, holder, holder > 2};
    buf_auto struct buf frame = BUF_INIT;
    hello_write(&frame, &(struct hello){.cluster = "c",
                                        .id = id,
                                        .configuration = hello_configuration(m.servers, 2),
                                        .quorum = {(const char *)numbers, sizeof numbers}});
    link_send(r->link, frame.data, frame.len, NULL, NULL);
}

static struct incoming *connect_as(struct remote *r, unsigned id)
{
    const struct link_options options = remote_options(id);
    *r = (struct remote){0};
    r->link = link_connect(&loop, link_listener_address(p->listener), &options, r);
    RUN_UNTIL(r->is_open || !r->link);
    p->warnings = rate_limit_full(1, 1);
    return container_of(p->incoming.prev, struct incoming, list);
}

/* Connects again whenever an attempt has timed out, which can happen on a busy machine. */
static bool keep_dialing(void)
{
    if (!out->link) outgoing_watch(out, out->retry_at);
    return false;
}

static void dial(void)
{
    RUN_UNTIL(!server.link);
    server.frames = 0;
    RUN_UNTIL(server.frames || keep_dialing());
}

static void connect_out(void)
{
    dial();
    send_hello(&server, 2, 2);
    RUN_UNTIL(out->up || !out->link);
    assert_true(out->up);
}

static void assert_out_closes(const char *why)
{
    RUN_UNTIL(!out->link && !server.link);
    assert_contains(p->net.why_down(&p->net, 2), why);
    assert_false(out->up || out->waiting_since);
}

static void assert_client_is_refused(const char *why)
{
    RUN_UNTIL(!client.link && list_empty(&p->incoming));
    assert_logged(why, 1);
    assert_int_equal(client.frames, 0);
}

static void watch_after(uint64_t ms)
{
    const uint64_t now = uv_now(&loop); /* A new connection updates the time. */
    p->watched_at = now - ms;
    watch(&p->watch);
    assert_int_equal(p->watched_at, now);
}

static void note_status(void *arg, int status)
{
    *(int *)arg = status;
}

static int send_status(uint64_t to, size_t n)
{
    int status = 1;
    p->net.send(&p->net, to, "x", n, note_status, &status);
    assert_int_equal(status, 1);
    RUN_UNTIL(status != 1);
    return status;
}

static void frames_are_sent_only_between_the_hello_and_the_close(void **state)
{
    (void)state;
    dial();
    for (uint64_t slot = 0; slot <= MEMBER_SLOTS + 1; slot++) {
        assert_int_equal(send_status(slot, 1), E_CLOSED);
        assert_int_equal(p->net.queued(&p->net, slot), 0);
        assert_int_equal(p->net.why_down(&p->net, slot) != NULL, slot >= 2 && slot <= MEMBER_SLOTS);
    }
    out->warned = true;
    out->backoff_ms = 200;
    send_hello(&server, 2, 2);
    RUN_UNTIL(out->up);
    assert_true(quorum_is_up(q, 2) && !out->warned);
    assert_int_equal(q->stale_disk.known.peers[0].incarnation, 1);
    assert_ok(send_status(2, 1));
    RUN_UNTIL(server.frames == 2);
    assert_int_equal(out->waiting_since, 0);
    assert_int_equal(send_status(2, PEERS_FRAME_MAX + 1), E_BUSY);
    quorum_peer_up(q, 2, false);
    peers_attach(p, q);
    assert_true(quorum_is_up(q, 2));
    const uint64_t before = uv_now(&loop);
    uv_timer_set_repeat(&p->watch, PEERS_WATCH_MS);
    link_send(server.link, "x", 1, NULL, NULL);
    assert_out_closes("unexpected frame");
    assert_false(quorum_is_up(q, 2));
    assert_logged("unexpected frame", 1);
    assert_in_range(out->retry_at, before + 50, uv_now(&loop) + 50);
    assert_int_equal(out->backoff_ms, 100);
    assert_int_equal(uv_timer_get_repeat(&p->watch), PEERS_BACKOFF_MIN_MS);
    outgoing_watch(out, out->retry_at - 1);
    assert_null(out->link);
    int status = 1;
    p->net.send(&p->net, 2, "x", 1, NULL, NULL);
    p->net.send(&p->net, 2, "x", 1, note_status, &status);
    peers_close(p, forget_peers, &p);
    assert_int_equal(status, E_CLOSED);
    assert_null(p->quorum);
}

static void a_peer_that_does_not_answer_or_read_is_disconnected(void **state)
{
    (void)state;
    const uint64_t before = uv_now(&loop);
    dial();
    assert_true(out->opened_at >= before);
    outgoing_watch(out, out->opened_at + PEERS_HELLO_MS);
    assert_false(out->link->closing);
    outgoing_watch(out, out->opened_at + PEERS_HELLO_MS + 1);
    assert_out_closes("sent no handshake");
    out->retry_at = UINT64_MAX;
    watch_after(0);
    assert_int_equal(uv_timer_get_repeat(&p->watch), PEERS_BACKOFF_MIN_MS);
    connect_out();
    const uint64_t now = uv_now(&loop);
    out->waiting_since = 1;
    outgoing_watch(out, now + 10000);
    assert_int_equal(out->waiting_since, 0);
    p->net.send(&p->net, 2, "x", 1, NULL, NULL);
    assert_int_equal(out->waiting_since, now);
    out->waiting_since -= PEERS_STUCK_MS;
    p->net.send(&p->net, 2, "x", 1, NULL, NULL);
    assert_int_equal(p->net.queued(&p->net, 2), 10);
    watch_after(1000);
    assert_int_equal(out->waiting_since, now - PEERS_STUCK_MS);
    assert_int_equal(uv_timer_get_repeat(&p->watch), PEERS_WATCH_MS);
    assert_null(p->outgoing[0].link);
    watch_after(1001);
    assert_int_equal(out->waiting_since, now);
    assert_false(out->link->closing);
    out->waiting_since -= PEERS_STUCK_MS + 1;
    watch_after(0);
    assert_true(out->link->closing);
    assert_out_closes("stopped reading");
}

static void the_wrong_server_at_an_address_is_explained_and_logged_once(void **state)
{
    (void)state;
    dial();
    link_send(server.link, "x", 1, NULL, NULL);
    assert_out_closes("not a handshake");
    peers_attach(p, NULL);
    p->lists_members = true;
    dial();
    send_hello(&server, 3, 2);
    assert_out_closes("another master is at this address");
    static const struct {
        unsigned certificate, member;
        const char *why;
    } rows[] = {{1, 0, "master 1 is at this address"},
                {0, 0, "does not have a master's"},
                {3, 2, "is at this address"},
                {0, 2, "does not have a master's"}};
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        mem_free(out->address);
        out->address = mem_strdup(address_of(rows[i].certificate));
        out->member = rows[i].member;
        RUN_UNTIL(strstr(out->why_closed, rows[i].why) || keep_dialing());
        RUN_UNTIL(!server.link);
        assert_int_equal(server.frames, 0);
    }
    assert_logged("no connection to server 2", 1);
}

static void an_incoming_connection_replaces_the_older_one_and_delivers_frames(void **state)
{
    (void)state;
    struct incoming *first = connect_as(&other, 2);
    send_hello(&other, 2, 2);
    RUN_UNTIL(other.frames);
    assert_int_equal(q->stale_disk.known.peers[0].incarnation, 0);
    incoming_watch(p, uv_now(&loop) + 10000);
    incoming_close(p, 3, "another slot");
    assert_false(first->link->closing);
    connect_as(&client, 2);
    send_hello(&client, 4, 4);
    RUN_UNTIL(client.frames && p->incoming_count == 1);
    buf_auto struct buf frame = BUF_INIT;
    wire_write(&frame, &(struct wire){.type = WIRE_APPLICATION, .application = STR("hi")});
    link_send(client.link, frame.data, frame.len, NULL, NULL);
    RUN_UNTIL(m.calls.len);
    assert_called("hi from 2");
    assert_logged("refused", 0);
    connect_as(&other, 2);
}

static void each_refusal_of_an_incoming_connection_is_explained(void **state)
{
    (void)state;
    connect_as(&client, 0);
    assert_client_is_refused("not a master's certificate");
    connect_as(&client, 2);
    send_hello(&client, 3, 2);
    assert_client_is_refused("server 3, but its certificate says 2");
    connect_as(&client, 3);
    send_hello(&client, 1, 2);
    assert_client_is_refused("server 1, but its certificate says 3");
    connect_as(&client, 2);
    send_hello(&client, 4, 2);
    assert_client_is_refused("not a current member");
    p->incoming_count = PEERS_INCOMING_MAX - 1;
    connect_as(&client, 2);
    m.servers[1].address = m.servers[0].address;
    m.servers[0].address = address_of(2);
    send_hello(&client, 2, 2);
    assert_client_is_refused("in another order");
    p->incoming_count++;
    p->warnings = rate_limit_full(1, 1);
    connect_as(&client, 2);
    assert_client_is_refused("too many connections");
    p->incoming_count = 0;
    const uint64_t before = uv_now(&loop);
    struct incoming *in = connect_as(&client, 2);
    assert_true(in->opened_at >= before);
    out->retry_at = UINT64_MAX;
    in->opened_at = uv_now(&loop) - PEERS_HELLO_MS;
    watch_after(0);
    in->opened_at--;
    watch_after(1001);
    assert_false(in->link->closing);
    watch_after(0);
    assert_true(in->link->closing);
    assert_client_is_refused("sent no handshake");
}

static void a_removed_master_gets_a_hello_but_is_not_accepted(void **state)
{
    (void)state;
    const struct member_list alone = {
        .index = 1, .last_id = 2, .step = MEMBER_REMOVED, .slots = {{1, MEMBER_VOTER, 0, "a:1"}}};
    member_history_push(&q->history, &alone);
    roster_applied(q, 1);
    struct incoming *in = connect_as(&client, 2);
    send_hello(&client, 2, 2);
    RUN_UNTIL(client.frames || !client.link);
    assert_logged("server 2 was removed", 1);
    assert_int_equal(client.frames, 1);
    assert_int_equal(in->id, 0);
    assert_false(in->link->closing);
    assert_int_equal(peers_slot(p, 5, STR("")), 5);
}

static void only_a_new_master_or_address_closes_the_connections_of_a_slot(void **state)
{
    (void)state;
    p->net.reach(&p->net, 1, 1, address_of(1));
    assert_true(p->lists_members && digest_equal(&p->own.configuration, &(struct digest){0}));
    for (int i = 0; i < 2; i++) p->net.reach(&p->net, 2, 2, address_of(2));
    assert_false(out->changed);
    connect_out();
    struct incoming *in = connect_as(&client, 2);
    send_hello(&client, 2, 2);
    RUN_UNTIL(client.frames);
    static const struct {
        unsigned member, address;
    } rows[] = {{2, 3}, {11, 3}, {0, 3}, {20, 2}};
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        out->warned = true;
        out->retry_at = out->backoff_ms = 200;
        p->net.reach(&p->net, 2, rows[i].member, address_of(rows[i].address));
        assert_true(out->changed && !out->warned && out->member == rows[i].member);
        assert_int_equal(uv_timer_get_repeat(&p->watch), PEERS_BACKOFF_MIN_MS);
        assert_string_equal(out->address ? out->address : "",
                            out->member ? address_of(rows[i].address) : "");
        watch_after(0);
        assert_true(!out->changed && !out->retry_at && out->backoff_ms == PEERS_BACKOFF_MIN_MS);
        assert_true(in->link->closing && out->link->closing);
    }
    assert_out_closes("membership has changed");
    dial();
}

static void options_decide_where_the_transport_listens(void **state)
{
    (void)state;
    struct peers *second;
    struct peers_options o = own_options();
    WITH(o.server_count, 0,
         assert_error(peers_open(&second, &o, &err), E_INVALID, "not in the list"));
    o.listen_address = address_of(3);
    assert_int_not_equal(peers_open(&second, &o, &err), 0);
    assert_contains(err.text, address_of(3));
    o.is_alone = true;
    o.slot = 5;
    assert_ok(peers_open(&second, &o, &err));
    assert_true(!second->listener && second->slot == 5 && !second->outgoing[1].address);
    peers_close(second, forget_peers, &second);
    RUN_UNTIL(!second);
}

static struct stall_sender sender;

static bool keep_notifying(const char *address, const struct stall_notice *n)
{
    if (sender.link) return false;
    const uint64_t now = sender.retry_at = uv_now(&loop);
    stall_sender_send(&sender, address, n);
    assert_int_equal(sender.retry_at, now + PEERS_BACKOFF_MAX_MS);
    return false;
}

static void stall_notices_reach_the_quorum_only_under_the_certified_id(void **state)
{
    (void)state;
    struct stall_notice n = {.cluster = "c", .member = 2, .turn_ms = 1};
    const char *address = link_listener_address(p->listener);
    sender = (struct stall_sender){.loop = &loop, .tls = certificates[2]};
    RUN_UNTIL(q->peers[1].stall.turn_ms || keep_notifying(address, &n));
    struct incoming *in = container_of(p->incoming.prev, struct incoming, list);
    const struct link *link = sender.link;
    in->opened_at = sender.retry_at = 0;
    /* A notice is dropped while the previous one is still queued. */
    for (n.turn_ms = 2; n.turn_ms <= 3; n.turn_ms++) stall_sender_send(&sender, address, &n);
    assert_ptr_equal(sender.link, link);
    RUN_UNTIL(q->peers[1].stall.turn_ms > 1);
    assert_int_equal(q->peers[1].stall.turn_ms, 2);
    assert_true(in->opened_at > 0);
    n.member = 1;
    stall_sender_send(&sender, address, &n);
    RUN_UNTIL(!sender.link && !p->incoming_count);
    assert_int_equal(q->peers[0].stall.turn_ms, 0);
    assert_logged("stall notice", 0);
    sender.retry_at = uv_now(&loop) + 1;
    stall_sender_send(&sender, address, &n);
    assert_true(!sender.link && !sender.is_open);
}

static void stall_notices_go_only_to_a_master_that_stays_silent(void **state)
{
    (void)state;
    const struct stall_notice n = {.member = 1};
    sender = (struct stall_sender){.loop = &loop, .tls = certificates[1]};
    stall_sender_send(&sender, address_of(0), &n);
    RUN_UNTIL(!sender.link && !server.link);
    assert_int_equal(server.frames, 0);
    RUN_UNTIL(server.frames || keep_notifying(address_of(2), &n));
    assert_int_equal(server.notice.member, 1);
    link_send(server.link, "x", 1, NULL, NULL);
    RUN_UNTIL(!sender.link);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        connection_test(frames_are_sent_only_between_the_hello_and_the_close),
        connection_test(a_peer_that_does_not_answer_or_read_is_disconnected),
        connection_test(the_wrong_server_at_an_address_is_explained_and_logged_once),
        connection_test(an_incoming_connection_replaces_the_older_one_and_delivers_frames),
        connection_test(each_refusal_of_an_incoming_connection_is_explained),
        connection_test(a_removed_master_gets_a_hello_but_is_not_accepted),
        connection_test(only_a_new_master_or_address_closes_the_connections_of_a_slot),
        connection_test(options_decide_where_the_transport_listens),
        connection_test(stall_notices_reach_the_quorum_only_under_the_certified_id),
        connection_test(stall_notices_go_only_to_a_master_that_stays_silent),
    };
    signal(SIGPIPE, SIG_IGN);
    int failures = cmocka_run_group_tests(tests, NULL, NULL);
    for (size_t i = 0; i < COUNT_OF(certificates); i++) tls_config_free(certificates[i]);
    return failures;
}
