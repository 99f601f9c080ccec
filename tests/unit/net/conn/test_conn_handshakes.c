/* A listener admits a crowd of TLS clients in small steps, and spends no work on those that cannot use it. */
#include "net/fixture.h"

#include "net/conn/conn.h"

#include <openssl/ssl.h>

enum { CLIENTS = 120 };

struct crowd {
    uv_loop_t loop;
    struct tls_config *tls;
    struct conn_listener *listener;
    int clients[CLIENTS];
    unsigned closed;
};

static void on_closed(struct conn *c, const struct error *reason)
{
    (void)reason;
    ((struct crowd *)conn_owner(c))->closed++;
}

static bool on_accepted(void *arg, struct conn *c)
{
    static const struct conn_events events = {.closed = on_closed};
    conn_set_owner(c, &events, arg);
    return true;
}

/* Every client connects and sends its ClientHello before the server's loop runs. */
static void crowd_open(struct crowd *s)
{
    *s = (struct crowd){.tls = fixture_tls("server", TLS_PEER_NONE)};
    uv_loop_init(&s->loop);
    const struct conn_listener_options options = {.loop = &s->loop,
                                                  .address = "127.0.0.1:0",
                                                  .tls = s->tls,
                                                  .handshake_ms = 60000,
                                                  .accepted = on_accepted,
                                                  .arg = s};
    assert_int_equal(conn_listen(&s->listener, &options, NULL), 0);
    SSL_CTX *context = SSL_CTX_new(TLS_method());
    SSL *ssl = SSL_new(context);
    SSL_set_bio(ssl, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
    SSL_connect(ssl);
    char *hello;
    long n = BIO_get_mem_data(SSL_get_wbio(ssl), &hello);
    for (unsigned i = 0; i < CLIENTS; i++) {
        s->clients[i] = socket_connect(conn_listener_address(s->listener));
        socket_send(s->clients[i], hello, (size_t)n);
    }
    SSL_free(ssl);
    SSL_CTX_free(context);
}

static void crowd_close(struct crowd *s)
{
    conn_listener_close(s->listener, NULL, NULL);
    for (unsigned i = 0; i < CLIENTS; i++) close(s->clients[i]);
    fixture_loop_end(&s->loop);
    tls_config_free(s->tls);
}

static bool crowd_has_answered(const struct crowd *s, unsigned client)
{
    char byte;
    return recv(s->clients[client], &byte, 1, MSG_PEEK | MSG_DONTWAIT) == 1;
}

static unsigned crowd_answered(const struct crowd *s, unsigned first)
{
    unsigned count = 0;
    for (unsigned i = first; i < CLIENTS; i++) count += crowd_has_answered(s, i);
    return count;
}

static void one_iteration_starts_few_handshakes(void **state)
{
    (void)state;
    struct crowd s;
    crowd_open(&s);
    for (unsigned before = 0; before < CLIENTS; before = crowd_answered(&s, 0)) {
        uv_run(&s.loop, UV_RUN_NOWAIT);
        assert_in_range(crowd_answered(&s, 0), before, before + CLIENTS / 2);
        assert_int_equal(s.closed, 0);
    }
    crowd_close(&s);
}

static void clients_that_have_left_get_no_handshake(void **state)
{
    (void)state;
    struct crowd s;
    crowd_open(&s);
    for (unsigned i = 0; i < CLIENTS; i++) shutdown(s.clients[i], SHUT_WR);
    while (s.closed < CLIENTS) uv_run(&s.loop, UV_RUN_NOWAIT);
    assert_int_equal(crowd_answered(&s, 0), 0);
    crowd_close(&s);
}

static void under_overload_the_newest_client_goes_first(void **state)
{
    (void)state;
    struct crowd s;
    crowd_open(&s);
    /* From version 1.45 on, libuv accepts one connection per iteration, so no queue forms here. */
    if (uv_version() < 0x012d00) {
        while (!crowd_answered(&s, 0)) uv_run(&s.loop, UV_RUN_NOWAIT);
        unsigned oldest = 0;
        while (crowd_has_answered(&s, oldest)) oldest++;
        usleep(600 * 1000);
        uv_run(&s.loop, UV_RUN_NOWAIT);
        assert_int_equal(crowd_answered(&s, CLIENTS - 1), 1);
        assert_in_range(crowd_answered(&s, 0), 2, CLIENTS - 1);
        /* The oldest client does not have to wait until nobody else does. */
        while (!crowd_has_answered(&s, oldest)) uv_run(&s.loop, UV_RUN_NOWAIT);
        assert_in_range(crowd_answered(&s, 0), 2, CLIENTS - 1);
    }
    crowd_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_iteration_starts_few_handshakes),
        cmocka_unit_test(clients_that_have_left_get_no_handshake),
        cmocka_unit_test(under_overload_the_newest_client_goes_first),
    };
    return cmocka_run_group_tests(tests, fixture_pki, fixture_pki_remove);
}
