/* Several threads use a new TLS configuration at once, as the edge threads of a master and the downloads of a restore
 * do. Under ThreadSanitizer, this shows whether a first handshake still writes to the certificates that they share. */
#include "net/fixture.h"

#include "base/files.h"
#include "net/tls/tls_internal.h"

#include <pthread.h>

enum { THREADS = 3, ROUNDS = 10, FLIGHTS = 4 };

struct shared {
    struct tls_config *server, *client;
    pthread_barrier_t next_flight;
};

/* Returns `arg` if both sides have accepted each other. The threads verify their peers at the same moment. */
static void *shake_hands(void *arg)
{
    struct shared *s = arg;
    SSL *ends[] = {tls_new_session(s->client, false), tls_new_session(s->server, true)};
    BIO *pair[2];
    BIO_new_bio_pair(&pair[0], 0, &pair[1], 0);
    for (int i = 0; i < 2; i++) SSL_set_bio(ends[i], pair[i], pair[i]);
    for (int flight = 0; flight < FLIGHTS; flight++) {
        pthread_barrier_wait(&s->next_flight);
        SSL_do_handshake(ends[flight % 2]);
    }
    bool accepted = SSL_is_init_finished(ends[0]) && SSL_is_init_finished(ends[1]);
    for (int i = 0; i < 2; i++) SSL_free(ends[i]);
    return accepted ? arg : NULL;
}

static struct tls_config *client_from_texts(void)
{
    static const char *const names[] = {"ca.crt", "alice.crt", "alice.key"};
    char bytes[3][4096];
    struct str texts[3];
    for (int i = 0; i < 3; i++) {
        texts[i].p = bytes[i];
        assert_int_equal(
            files_read(fixture_file(names[i]), bytes[i], sizeof bytes[i], &texts[i].n, NULL), 0);
    }
    struct tls_config *client = NULL;
    struct tls_client_texts all = {.ca = texts[0], .cert = texts[1], .key = texts[2]};
    assert_int_equal(tls_config_from_texts(&client, &all, NULL), 0);
    return client;
}

static void threads_share_a_new_configuration(void **state)
{
    (void)state;
    for (int round = 0; round < ROUNDS; round++) {
        struct shared s = {.server = fixture_tls("server", TLS_PEER_REQUIRED),
                           .client = client_from_texts()};
        pthread_t threads[THREADS];
        void *results[THREADS];
        pthread_barrier_init(&s.next_flight, NULL, THREADS);
        for (int i = 0; i < THREADS; i++)
            assert_int_equal(pthread_create(&threads[i], NULL, shake_hands, &s), 0);
        for (int i = 0; i < THREADS; i++) pthread_join(threads[i], &results[i]);
        for (int i = 0; i < THREADS; i++) assert_non_null(results[i]);
        pthread_barrier_destroy(&s.next_flight);
        tls_config_free(s.server);
        tls_config_free(s.client);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(threads_share_a_new_configuration)};
    return cmocka_run_group_tests(tests, fixture_pki, fixture_pki_remove);
}
