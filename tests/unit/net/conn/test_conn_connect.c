/* Connections to a host with several addresses. */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include "net/fixture.h"

#include "net/conn/conn.h"

#include <dlfcn.h>
#include <netdb.h>

/* A host "LIST.test" has the addresses 127.0.0.N, for each digit N of the list. Freed by freeaddrinfo. */
static struct addrinfo *host_make(const char *list, const char *service)
{
    struct addrinfo *first = NULL, **next = &first;
    for (; *list >= '0' && *list <= '9'; list++) {
        struct {
            struct addrinfo info;
            struct sockaddr_in at;
        } *a = calloc(1, sizeof *a);
        a->at = (struct sockaddr_in){
            .sin_family = AF_INET,
            .sin_port = htons((uint16_t)(service ? atoi(service) : 0)),
            .sin_addr = {htonl(INADDR_LOOPBACK - 1 + (unsigned)(*list - '0'))}};
        a->info = (struct addrinfo){.ai_family = AF_INET,
                                    .ai_socktype = SOCK_STREAM,
                                    .ai_addrlen = sizeof a->at,
                                    .ai_addr = (struct sockaddr *)&a->at};
        *next = &a->info;
        next = &a->info.ai_next;
    }
    return first;
}

int getaddrinfo(const char *host, const char *service, const struct addrinfo *hints,
                struct addrinfo **found)
{
    typedef int function(const char *, const char *, const struct addrinfo *, struct addrinfo **);
    const char *dot = host ? strchr(host, '.') : NULL;
    if (!dot || strcmp(dot, ".test") != 0)
        return ((function *)dlsym(RTLD_NEXT, "getaddrinfo"))(host, service, hints, found);
    *found = host_make(host, service);
    return 0;
}

struct fixture {
    uv_loop_t loop;
    char address[32]; /* where 127.0.0.1 listens */
    int listener;
    bool open, closed;
    struct error why;
};

static void on_open(struct conn *c)
{
    ((struct fixture *)conn_owner(c))->open = true;
}

static void on_closed(struct conn *c, const struct error *why)
{
    struct fixture *s = conn_owner(c);
    s->why = *why;
    s->closed = true;
}

static const struct conn_events events = {.open = on_open, .closed = on_closed};

static int begin(void **state)
{
    struct fixture *s = mem_new(struct fixture);
    assert_int_equal(uv_loop_init(&s->loop), 0);
    s->listener = socket_listen(s->address);
    *state = s;
    return 0;
}

static int end(void **state)
{
    struct fixture *s = *state;
    close(s->listener);
    fixture_loop_end(&s->loop);
    mem_free(s);
    return 0;
}

static struct conn *reach(struct fixture *s, const char *host, unsigned ms)
{
    mem_auto char *address = mem_printf("%s%s", host, strrchr(s->address, ':'));
    const struct conn_target target = {.address = address, .connect_ms = ms};
    s->open = s->closed = false;
    return conn_connect(&s->loop, &target, &events, s);
}

static void the_address_that_listens_is_found(void **state)
{
    struct fixture *s = *state;
    struct conn *c = reach(s, "231.test", 5000);
    char own[46];
    fixture_wait(&s->loop, &s->open, "a connection");
    assert_true(conn_own_ip(c, own));
    assert_string_equal(own, "127.0.0.1");
    conn_abort(c, E_CLOSED, "done");
    fixture_wait(&s->loop, &s->closed, "the end");
}

static void a_host_without_any_that_listens_is_refused(void **state)
{
    struct fixture *s = *state;
    reach(s, "23.test", 5000);
    fixture_wait(&s->loop, &s->closed, "the end");
    assert_false(s->open);
    if (!strstr(s->why.text, "none of its 2 addresses responds; last error: connection refused"))
        fail_msg("%s", s->why.text);
}

static void an_attempt_can_be_given_up_at_any_time(void **state)
{
    struct fixture *s = *state;
    for (unsigned turns = 0; turns < 12; turns++) {
        struct conn *c = reach(s, "2345.test", 5000);
        for (unsigned i = 0; i < turns && !s->closed; i++) uv_run(&s->loop, UV_RUN_NOWAIT);
        if (!s->closed) conn_abort(c, E_CLOSED, "given up");
        fixture_wait(&s->loop, &s->closed, "the end");
    }
}

/* Fills the queue of connections that the server has not accepted, so that further clients wait.
 * Returns the number of sockets that this took. */
static unsigned queue_fill(const struct fixture *s, int sockets[8])
{
    struct sockaddr_in at = {.sin_family = AF_INET,
                             .sin_port = htons((uint16_t)atoi(strrchr(s->address, ':') + 1)),
                             .sin_addr = {htonl(INADDR_LOOPBACK + 1)}};
    sockets[0] = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(sockets[0], (struct sockaddr *)&at, sizeof at), 0);
    assert_int_equal(listen(sockets[0], 0), 0);
    for (unsigned i = 1; i < 8; i++) {
        sockets[i] = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
        (void)connect(sockets[i], (struct sockaddr *)&at, sizeof at);
    }
    return 8;
}

static void a_silent_address_leaves_time_for_the_next(void **state)
{
    struct fixture *s = *state;
    int sockets[8];
    unsigned count = queue_fill(s, sockets);
    uint64_t start = uv_hrtime();
    struct conn *c = reach(s, "21.test", 1000);
    fixture_wait(&s->loop, &s->open, "a connection");
    assert_true(uv_hrtime() - start >= 400000000ull);
    conn_abort(c, E_CLOSED, "done");
    fixture_wait(&s->loop, &s->closed, "the end");
    for (unsigned i = 0; i < count; i++) close(sockets[i]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_address_that_listens_is_found, begin, end),
        cmocka_unit_test_setup_teardown(a_host_without_any_that_listens_is_refused, begin, end),
        cmocka_unit_test_setup_teardown(an_attempt_can_be_given_up_at_any_time, begin, end),
        cmocka_unit_test_setup_teardown(a_silent_address_leaves_time_for_the_next, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
