/* Links that share connections. */
#include "net/link/link_helper.h"

#include "base/str.h"

enum { ENDS = 12, LINKS_EACH = 5 };

/* Both ends of many links; the servers' are in the order in which they were accepted. */
struct meeting {
    uv_loop_t loop;
    struct link_listener *listener;
    struct link_pool *pool;
    struct end clients[ENDS], servers[3 * ENDS];
    unsigned accepted;
    bool listener_closed;
};

static void *meeting_on_accepted(void *arg, struct link *l)
{
    struct meeting *m = arg;
    assert_true(m->accepted < 3 * ENDS);
    struct end *e = &m->servers[m->accepted++];
    e->link = l;
    return e;
}

static void meeting_listen(struct meeting *m, bool shared)
{
    *m = (struct meeting){0};
    assert_int_equal(uv_loop_init(&m->loop), 0);
    m->pool = link_pool_new(&m->loop, LINKS_EACH);
    struct link_options options = {.shared = shared, .frame_max = 1000, .events = end_events};
    assert_int_equal(link_listen(&m->listener, &m->loop, "127.0.0.1:0", false, &options,
                                 meeting_on_accepted, m, NULL),
                     0);
}

static void meeting_call(struct meeting *m, unsigned i)
{
    struct link_options options = {.pool = m->pool, .events = end_events};
    m->clients[i] = (struct end){0};
    m->clients[i].link =
        link_connect(&m->loop, link_listener_address(m->listener), &options, &m->clients[i]);
}

static void meeting_on_listener_closed(void *arg)
{
    ((struct meeting *)arg)->listener_closed = true;
}

static void meeting_end(struct meeting *m)
{
    for (unsigned i = 0; i < ENDS; i++)
        if (m->clients[i].link) link_close(m->clients[i].link, E_CLOSED, NULL);
    for (unsigned i = 0; i < m->accepted; i++)
        if (m->servers[i].link) link_close(m->servers[i].link, E_CLOSED, NULL);
    link_listener_close(m->listener, meeting_on_listener_closed, m);
    fixture_wait(&m->loop, &m->listener_closed, "the listener to close");
    fixture_loop_end(&m->loop);
    link_pool_free(m->pool);
    for (unsigned i = 0; i < ENDS; i++) buf_free(&m->clients[i].received);
    for (unsigned i = 0; i < m->accepted; i++) buf_free(&m->servers[i].received);
}

static void say(struct link *l, const char *text)
{
    link_send(l, text, strlen(text), NULL, NULL);
}

/* Each link sends a text of its own; returns the server's end which got that of client i. */
static struct end *meeting_greet(struct meeting *m, unsigned i)
{
    char text[16];
    snprintf(text, sizeof text, "client %u", i);
    fixture_wait(&m->loop, &m->clients[i].opened, "a link");
    say(m->clients[i].link, text);
    for (;;) {
        for (unsigned k = 0; k < m->accepted; k++)
            if (m->servers[k].received.len == strlen(text) &&
                memcmp(m->servers[k].received.data, text, strlen(text)) == 0)
                return &m->servers[k];
        uv_run(&m->loop, UV_RUN_ONCE);
    }
}

static void links_share_connections_up_to_the_limit(void **state)
{
    (void)state;
    struct meeting m;
    struct end *servers[ENDS];
    meeting_listen(&m, true);
    for (unsigned i = 0; i < ENDS; i++) meeting_call(&m, i);
    for (unsigned i = 0; i < ENDS; i++) servers[i] = meeting_greet(&m, i);
    /* Each of the three connections was accepted as a link, too, which has closed. */
    assert_int_equal(m.accepted, ENDS + 3);
    assert_string_equal(link_address(servers[0]->link), link_address(servers[4]->link));
    assert_string_not_equal(link_address(servers[0]->link), link_address(servers[5]->link));
    for (unsigned i = 0; i < ENDS; i++) {
        m.clients[i].wanted = 1;
        say(servers[i]->link, "welcome");
    }
    for (unsigned i = 0; i < ENDS; i++) fixture_wait(&m.loop, &m.clients[i].enough, "the answer");
    meeting_end(&m);
}

static void a_link_closes_alone_and_comes_back(void **state)
{
    (void)state;
    struct meeting m;
    struct end *servers[4];
    meeting_listen(&m, true);
    for (unsigned i = 0; i < 4; i++) meeting_call(&m, i);
    for (unsigned i = 0; i < 4; i++) servers[i] = meeting_greet(&m, i);
    const char *address = link_address(servers[0]->link);
    link_close(m.clients[1].link, E_CLOSED, "the node leaves");
    assert_false(m.clients[1].closed); /* later, from the loop */
    say(servers[1]->link, "too late");
    link_close(servers[2]->link, E_DENIED, "sent too much");
    fixture_wait(&m.loop, &m.clients[1].closed, "the end of the first");
    fixture_wait(&m.loop, &servers[1]->closed, "its other end");
    fixture_wait(&m.loop, &m.clients[2].closed, "the end of the second");
    assert_string_equal(m.clients[1].why.text, "the node leaves");
    assert_int_equal(m.clients[1].frames, 0);
    assert_int_equal(servers[2]->why.code, E_DENIED);
    assert_int_equal(m.clients[2].why.code, E_CLOSED);
    buf_free(&m.clients[1].received);
    buf_clear(&servers[1]->received);
    meeting_call(&m, 1);
    assert_string_equal(link_address(meeting_greet(&m, 1)->link), address);
    assert_false(m.clients[0].closed || m.clients[3].closed);
    meeting_end(&m);
}

/* A frozen peer still has its connection, so that trying it again there would take forever. */
static void nothing_new_goes_to_a_connection_that_fell_silent(void **state)
{
    (void)state;
    struct meeting m;
    meeting_listen(&m, true);
    for (unsigned i = 0; i < 2; i++) meeting_call(&m, i);
    struct end *first = meeting_greet(&m, 0);
    meeting_greet(&m, 1);
    link_close(m.clients[1].link, E_TIMEOUT, "the peer fell silent");
    fixture_wait(&m.loop, &m.clients[1].closed, "the end");
    meeting_call(&m, 2);
    assert_string_not_equal(link_address(meeting_greet(&m, 2)->link), link_address(first->link));
    assert_false(m.clients[0].closed);
    meeting_end(&m);
}

static void a_peer_may_ask_for_fewer_frames(void **state)
{
    (void)state;
    struct meeting m;
    meeting_listen(&m, true);
    for (unsigned i = 0; i <= LINKS_EACH; i++) meeting_call(&m, i); /* on two connections */
    assert_false(link_pool_shares(m.pool));
    meeting_greet(&m, 0);
    assert_true(link_pool_shares(m.pool));
    assert_true(link_pool_may_send(m.pool));
    link_listener_throttle(m.listener, true);
    while (link_pool_may_send(m.pool)) uv_run(&m.loop, UV_RUN_ONCE);
    meeting_greet(&m, 1); /* urgent */
    link_listener_throttle(m.listener, false);
    while (!link_pool_may_send(m.pool)) uv_run(&m.loop, UV_RUN_ONCE);
    meeting_end(&m);
}

static void older_peers_get_a_connection_for_each_link(void **state)
{
    (void)state;
    struct meeting m;
    meeting_listen(&m, false);
    for (unsigned i = 0; i < 3; i++) meeting_call(&m, i);
    while (!m.accepted || !m.servers[0].frames) uv_run(&m.loop, UV_RUN_ONCE);
    assert_memory_equal(m.servers[0].received.data, "\x92\xa5links\x01", 8);
    say(m.servers[0].link, "what is that?");
    for (unsigned i = 0; i < 3; i++) meeting_greet(&m, i);
    assert_false(link_pool_shares(m.pool));
    meeting_call(&m, 3); /* does not ask again */
    meeting_greet(&m, 3);
    assert_int_equal(m.accepted, 5);
    meeting_end(&m);
}

static void a_failed_connect_closes_all_of_its_links(void **state)
{
    (void)state;
    struct meeting m;
    meeting_listen(&m, true);
    struct link_options options = {.pool = m.pool, .events = end_events};
    char deaf[32];
    int reserved = socket_deaf(deaf);
    for (unsigned i = 0; i < 3; i++)
        m.clients[i].link = link_connect(&m.loop, deaf, &options, &m.clients[i]);
    link_close(m.clients[1].link, E_CLOSED, "given up");
    for (unsigned i = 0; i < 3; i++) {
        fixture_wait(&m.loop, &m.clients[i].closed, "the end");
        assert_int_equal(m.clients[i].why.code, i == 1 ? E_CLOSED : E_IO);
    }
    close(reserved);
    meeting_end(&m);
}

#define GREETING "\0\0\0\x08\x92\xa5links\x01"

static void frames_that_break_the_rules_close_the_connection(void **state)
{
    (void)state;
    static const struct {
        const char *bytes;
        size_t n;
        int code;
    } cases[] = {
        {"\0\0\0\5\0\0\0\3x", 9, E_INVALID}, /* the next number is 2 */
        {"\0\0\0\5\0\0\0\0x", 9, E_INVALID}, {"\0\0\0\4\0\0\0\2", 8, E_INVALID},
        {"\0\0\0\3\0\0\0", 7, E_INVALID}, /* no whole number */
        {"\0\0\0\0", 4, E_INVALID},          {"\0\0\3\xed", 4, E_TOOBIG},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct meeting m;
        buf_auto struct buf received = BUF_INIT;
        meeting_listen(&m, true);
        int fd = socket_connect(link_listener_address(m.listener));
        socket_send(fd, GREETING "\0\0\0\5\0\0\0\1x", 12 + 9);
        socket_send(fd, cases[i].bytes, cases[i].n);
        socket_receive(&m.loop, fd, &received, NULL);
        close(fd);
        assert_int_equal(received.len, 12);
        assert_memory_equal(received.data, GREETING, 12);
        assert_int_equal(m.accepted, 2);
        fixture_wait(&m.loop, &m.servers[1].closed, "the end");
        assert_int_equal(m.servers[1].why.code, cases[i].code);
        assert_int_equal(m.servers[1].frames, 1);
        meeting_end(&m);
    }
}

/* Its link was closed by this side: what the peer had sent until it knew is of no use. */
static void frames_for_a_closed_link_are_dropped(void **state)
{
    (void)state;
    struct meeting m;
    meeting_listen(&m, true);
    int fd = socket_connect(link_listener_address(m.listener));
    socket_send(fd, GREETING "\0\0\0\5\0\0\0\1x\0\0\0\4\0\0\0\1", 12 + 9 + 8);
    socket_send(fd, "\0\0\0\5\0\0\0\1x\0\0\0\4\0\0\0\1\0\0\0\5\0\0\0\2y", 9 + 8 + 9);
    while (m.accepted < 3 || !m.servers[2].frames) uv_run(&m.loop, UV_RUN_ONCE);
    assert_true(m.servers[1].closed);
    assert_int_equal(m.servers[1].frames, 1);
    assert_int_equal(m.accepted, 3);
    close(fd);
    fixture_wait(&m.loop, &m.servers[2].closed, "the end");
    meeting_end(&m);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(links_share_connections_up_to_the_limit),
        cmocka_unit_test(a_link_closes_alone_and_comes_back),
        cmocka_unit_test(nothing_new_goes_to_a_connection_that_fell_silent),
        cmocka_unit_test(a_peer_may_ask_for_fewer_frames),
        cmocka_unit_test(older_peers_get_a_connection_for_each_link),
        cmocka_unit_test(a_failed_connect_closes_all_of_its_links),
        cmocka_unit_test(frames_that_break_the_rules_close_the_connection),
        cmocka_unit_test(frames_for_a_closed_link_are_dropped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
