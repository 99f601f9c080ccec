/* Connections leave a process the files that it needs for itself. */
#include "net/fixture.h"

#include "base/open_files.h"
#include "net/conn/conn.h"

#include <fcntl.h>
#include <sys/resource.h>

enum { CLIENTS = 100, FILES = 120 };

struct server {
    uv_loop_t loop;
    struct conn_listener *listener;
    unsigned accepted, open;
    bool closed;
};

static void on_closed(struct conn *c, const struct error *reason)
{
    (void)reason;
    struct server *s = conn_owner(c);
    s->open--;
}

static bool on_accepted(void *arg, struct conn *c)
{
    static const struct conn_events events = {.closed = on_closed};
    struct server *s = arg;
    conn_set_owner(c, &events, s);
    s->accepted++;
    s->open++;
    return true;
}

static void on_listener_closed(void *arg)
{
    struct server *s = arg;
    s->closed = true;
}

static void run(struct server *s)
{
    for (int i = 0; i < 20; i++) uv_run(&s->loop, UV_RUN_NOWAIT);
}

/* How many files can be opened now, at most `most`. */
static unsigned files_left(unsigned most)
{
    int fds[FILES];
    unsigned n = 0;
    while (n < most && (fds[n] = open("/dev/null", O_RDONLY | O_CLOEXEC)) >= 0) n++;
    for (unsigned i = 0; i < n; i++) close(fds[i]);
    return n;
}

static void clients_leave_files_for_the_process(void **state)
{
    (void)state;
    struct rlimit before, low;
    getrlimit(RLIMIT_NOFILE, &before);
    struct server s = {0};
    struct error err = {0};
    uv_loop_init(&s.loop);
    const struct conn_listener_options options = {
        .loop = &s.loop, .address = "127.0.0.1:0", .accepted = on_accepted, .arg = &s};
    assert_int_equal(conn_listen(&s.listener, &options, &err), 0);
    low = (struct rlimit){FILES, before.rlim_max};
    setrlimit(RLIMIT_NOFILE, &low);
    unsigned most = open_files_for_connections();
    assert_in_range(most, FILES / 2, FILES - 1);

    int clients[CLIENTS];
    unsigned n = 0;
    while (n < CLIENTS && files_left(2) == 2) { /* each takes one here and one in the server */
        clients[n++] = socket_connect(conn_listener_address(s.listener));
        run(&s);
    }
    assert_in_range(s.accepted, 1, n - 1);
    assert_in_range(files_left(FILES), 1, FILES - most);

    for (unsigned i = 0; i < n; i++) close(clients[i]);
    run(&s);
    assert_int_equal(s.open, 0);
    unsigned accepted = s.accepted;
    int again = socket_connect(conn_listener_address(s.listener));
    run(&s);
    assert_int_equal(s.accepted, accepted + 1);
    close(again);
    run(&s);
    conn_listener_close(s.listener, on_listener_closed, &s);
    fixture_loop_end(&s.loop);
    assert_true(s.closed);
    setrlimit(RLIMIT_NOFILE, &before);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(clients_leave_files_for_the_process),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
