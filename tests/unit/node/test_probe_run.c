/* Probes and hooks against small servers of the test's own. */
#include "node/probes/probe_run.h"

#include "node/grpc_server.h"

#include "base/clock.h"
#include "base/mem.h"
#include "net/tls/pki.h"
#include "node/host/paths.h"
#include "node/probes/probe_http.h"
#include "proto/codec/json.h"

#include <arpa/inet.h>
#include <openssl/ssl.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

/* A server that answers each connection with the next of its texts, and keeps what it was sent. */
struct server {
    const char *const *answers; /* NULL-terminated; "" answers nothing */
    int fd, port;
    pthread_t thread;
    char request[2048];
};

static void *server_run(void *arg)
{
    struct server *s = arg;
    for (const char *const *answer = s->answers; *answer; answer++) {
        int fd = accept(s->fd, NULL, NULL);
        if (fd < 0) break;
        size_t n = 0;
        ssize_t more;
        while (!strstr(s->request, "\r\n\r\n") &&
               (more = recv(fd, s->request + n, sizeof s->request - 1 - n, 0)) > 0)
            s->request[n += (size_t)more] = '\0';
        (void)send(fd, *answer, strlen(*answer), MSG_NOSIGNAL);
        if (!**answer) (void)recv(fd, &(char){0}, 1, 0); /* until the client goes */
        close(fd);
        if (answer[1]) s->request[0] = '\0';
    }
    return NULL;
}

static void server_listen(struct server *s, const char *const *answers, void *(*run)(void *))
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t n = sizeof at;
    *s = (struct server){.answers = answers, .fd = socket(AF_INET, SOCK_STREAM, 0)};
    assert_int_equal(bind(s->fd, (struct sockaddr *)&at, n), 0);
    assert_int_equal(listen(s->fd, 8), 0);
    assert_int_equal(getsockname(s->fd, (struct sockaddr *)&at, &n), 0);
    s->port = ntohs(at.sin_port);
    pthread_create(&s->thread, NULL, run, s);
}

static void server_open(struct server *s, const char *const *answers)
{
    server_listen(s, answers, server_run);
}

static void server_close(struct server *s)
{
    shutdown(s->fd, SHUT_RDWR);
    pthread_join(s->thread, NULL);
    close(s->fd);
}

/* Runs a handler, in which % is the port. */
static enum probe_result run(const char *handler, int port, bool hook, struct buf *text)
{
    struct buf buf_auto spec = BUF_INIT, json = BUF_INIT, container = BUF_INIT, ports = BUF_INIT;
    for (const char *p = handler; *p; p++) {
        if (*p == '%')
            buf_printf(&json, "%d", port);
        else
            buf_putc(&json, *p);
    }
    buf_printf(&ports, "{\"ports\":[{\"name\":\"web\",\"containerPort\":%d}]}", port);
    assert_int_equal(json_parse(json.data, json.len, &spec, NULL), 0);
    assert_int_equal(json_parse(ports.data, ports.len, &container, NULL), 0);
    const struct probe_call call = {.pod_ip = "127.0.0.1",
                                    .container = mp_read(container.data, container.len),
                                    .handler = mp_read(spec.data, spec.len),
                                    .hook = hook,
                                    .timeout_ms = 300};
    enum probe_result result = probe_run(&call, text);
    buf_putc(text, '\0');
    return result;
}

#define ANSWER(status, headers, body) "HTTP/1.1 " status " x\r\n" headers "\r\n" body

static void http_probes_judge_by_status(void **state)
{
    (void)state;
    static const struct {
        const char *answer, *text;
        enum probe_result result;
        bool hook;
    } cases[] = {
        {ANSWER("200", "Content-Length: 2\r\n", "ok"), "ok", PROBE_GOOD, false},
        {ANSWER("299", "", "until the end"), "until the end", PROBE_GOOD, false},
        {ANSWER("399", "", "a"), "Probe terminated redirects, Response body: a", PROBE_WARNING,
         false},
        {ANSWER("100", "", "") ANSWER("204", "", ""), "", PROBE_GOOD, false},
        {ANSWER("400", "", ""), "HTTP probe failed with statuscode: 400", PROBE_BAD, false},
        {ANSWER("503", "Content-Length: 0\r\n", ""), "HTTP probe failed with statuscode: 503",
         PROBE_BAD, false},
        {ANSWER("503", "", ""), "", PROBE_GOOD, true},
        {ANSWER("200", "", "a\xff\xfe"), "a??", PROBE_GOOD, false},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct server s;
        struct buf buf_auto text = BUF_INIT;
        const char *const answers[] = {cases[i].answer, NULL};
        server_open(&s, answers);
        assert_int_equal(run("{\"httpGet\":{\"port\":\"web\"}}", s.port, cases[i].hook, &text),
                         cases[i].result);
        assert_string_equal(text.data, cases[i].text);
        server_close(&s);
    }
}

static void http_probes_send_their_headers(void **state)
{
    (void)state;
    struct server s;
    struct buf buf_auto text = BUF_INIT;
    const char *const answers[] = {ANSWER("200", "", ""), NULL};
    server_open(&s, answers);
    assert_int_equal(
        run("{\"httpGet\":{\"port\":%,\"path\":\"a b?c=1#d\",\"httpHeaders\":["
            "{\"name\":\"Host\",\"value\":\"shop\"},{\"name\":\"X-A\",\"value\":\"1\"},"
            "{\"name\":\"accept\",\"value\":\"\"}]}}",
            s.port, false, &text),
        PROBE_GOOD);
    server_close(&s);
    assert_string_equal(s.request, "GET /a%20b?c=1 HTTP/1.1\r\nHost: shop\r\nX-A: 1\r\n"
                                   "User-Agent: kube-probe/1.36\r\nConnection: close\r\n\r\n");
    buf_clear(&text);
    assert_int_equal(run("{\"httpGet\":{\"port\":%,\"httpHeaders\":[{\"name\":\"X\",\"value\":"
                         "\"1\\r\\nY: 2\"}]}}",
                         1, false, &text),
                     PROBE_BAD);
}

static void redirects_are_followed_on_the_same_host(void **state)
{
    (void)state;
    struct server s;
    struct buf buf_auto text = BUF_INIT;
    const char *const answers[] = {ANSWER("301", "Location: b\r\n", ""),
                                   ANSWER("302", "Location: /c?d\r\n", ""), ANSWER("500", "", ""),
                                   NULL};
    server_open(&s, answers);
    assert_int_equal(run("{\"httpGet\":{\"port\":%,\"path\":\"/x/a\"}}", s.port, false, &text),
                     PROBE_BAD);
    server_close(&s);
    assert_int_equal(strncmp(s.request, "GET /c?d HTTP/1.1\r\n", 19), 0);
}

/* The other name is that of the same server, which would answer with an error. */
static void redirects_to_other_hosts_are_good(void **state)
{
    (void)state;
    struct server s;
    struct buf buf_auto text = BUF_INIT;
    char answer[128] = "";
    const char *const answers[] = {answer, ANSWER("500", "", ""), NULL};
    server_open(&s, answers);
    snprintf(answer, sizeof answer, ANSWER("302", "Location: http://localhost:%d/\r\n", "there"),
             s.port);
    assert_int_equal(run("{\"httpGet\":{\"port\":%}}", s.port, false, &text), PROBE_WARNING);
    assert_string_equal(text.data, "Probe terminated redirects, Response body: there");
    server_close(&s);
}

static void bodies_are_cut_between_characters(void **state)
{
    (void)state;
    struct server s;
    struct buf buf_auto text = BUF_INIT, answer = BUF_INIT;
    buf_puts(&answer, ANSWER("200", "", "x"));
    for (int i = 0; i < 6000; i++) buf_puts(&answer, "\xc3\xa4");
    const char *const answers[] = {answer.data, NULL};
    server_open(&s, answers);
    assert_int_equal(run("{\"httpGet\":{\"port\":%}}", s.port, false, &text), PROBE_GOOD);
    server_close(&s);
    assert_int_equal(text.len - 1, PROBE_TEXT_MAX - 1);
    assert_true(str_is_utf8((struct str){text.data, text.len - 1}));
}

static void silence_and_closed_ports_are_bad(void **state)
{
    (void)state;
    struct server s;
    struct buf buf_auto text = BUF_INIT;
    const char *const answers[] = {"", NULL};
    server_open(&s, answers);
    assert_int_equal(run("{\"httpGet\":{\"port\":%}}", s.port, false, &text), PROBE_BAD);
    assert_non_null(strstr(text.data, "deadline exceeded"));
    server_close(&s);
    buf_clear(&text);
    assert_int_equal(run("{\"httpGet\":{\"port\":%}}", s.port, false, &text), PROBE_BAD);
    assert_non_null(strstr(text.data, "connection refused"));
    buf_clear(&text);
    assert_int_equal(run("{\"tcpSocket\":{\"port\":%}}", s.port, false, &text), PROBE_BAD);
    assert_non_null(strstr(text.data, "connect: connection refused"));
}

static void open_ports_are_good(void **state)
{
    (void)state;
    struct server s;
    struct buf buf_auto text = BUF_INIT;
    const char *const answers[] = {"x", NULL};
    server_open(&s, answers);
    assert_int_equal(run("{\"tcpSocket\":{\"port\":\"web\"}}", s.port, false, &text), PROBE_GOOD);
    assert_int_equal(run("{\"tcpSocket\":{\"port\":\"nosuch\"}}", s.port, false, &text),
                     PROBE_ERROR);
    assert_string_equal(text.data + 1, "port nosuch not found");
    server_close(&s);
}

/* Answers one HTTPS request with a certificate that nobody has signed. */
static void *tls_server_run(void *arg)
{
    struct server *s = arg;
    SSL_CTX *context = SSL_CTX_new(TLS_server_method());
    SSL_CTX_use_certificate_file(context, s->answers[1], SSL_FILETYPE_PEM);
    SSL_CTX_use_PrivateKey_file(context, s->answers[2], SSL_FILETYPE_PEM);
    int fd = accept(s->fd, NULL, NULL);
    SSL *tls = SSL_new(context);
    SSL_set_fd(tls, fd);
    if (SSL_accept(tls) == 1 && SSL_read(tls, s->request, sizeof s->request - 1) > 0)
        SSL_write(tls, s->answers[0], (int)strlen(s->answers[0]));
    SSL_free(tls);
    close(fd);
    SSL_CTX_free(context);
    return NULL;
}

static void any_certificate_is_good(void **state)
{
    (void)state;
    char dir[] = "/tmp/logship-probe-XXXXXX";
    assert_non_null(mkdtemp(dir));
    mem_auto char *certificate = mem_printf("%s/crt", dir), *key = mem_printf("%s/key", dir);
    const struct pki_request request = {.common_name = "nobody", .days = 1};
    assert_int_equal(pki_self_sign(&request, certificate, key, NULL), 0);
    struct server s;
    struct buf buf_auto text = BUF_INIT;
    const char *const answers[] = {ANSWER("200", "", "safe"), certificate, key, NULL};
    server_listen(&s, answers, tls_server_run);
    assert_int_equal(run("{\"httpGet\":{\"port\":%,\"scheme\":\"HTTPS\"}}", s.port, false, &text),
                     PROBE_GOOD);
    assert_string_equal(text.data, "safe");
    server_close(&s);
    path_remove_tree(dir);
}

static void https_to_a_plain_server_is_bad(void **state)
{
    (void)state;
    struct server s;
    struct buf buf_auto text = BUF_INIT;
    const char *const answers[] = {ANSWER("400", "", ""), NULL};
    server_open(&s, answers);
    assert_int_equal(run("{\"httpGet\":{\"port\":%,\"scheme\":\"HTTPS\"}}", s.port, false, &text),
                     PROBE_BAD);
    server_close(&s);
}

static void grpc_servers_say_how_they_are(void **state)
{
    (void)state;
    static const struct {
        const char *answer, *status, *text;
        enum probe_result result;
    } cases[] = {
        {"\x08\1", "0", "service healthy", PROBE_GOOD},
        {"\x08\2", "0", "service unhealthy (responded with \"NOT_SERVING\")", PROBE_BAD},
        {"", "0", "service unhealthy (responded with \"UNKNOWN\")", PROBE_BAD},
        {"", "12",
         "error: this server does not implement the grpc health protocol (grpc.health.v1.Health): "
         "gRPC status 12",
         PROBE_BAD},
        {"", "5", "error: health rpc probe failed: gRPC status 5", PROBE_BAD},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct grpc_server s = {.status = cases[i].status,
                                .headers_only = cases[i].status[0] != '0'};
        struct buf buf_auto text = BUF_INIT;
        grpc_server_answer(&s, cases[i].answer, strlen(cases[i].answer));
        grpc_server_start(&s, true);
        int port = atoi(strchr(s.address, ':') + 1);
        assert_int_equal(run("{\"grpc\":{\"port\":%,\"service\":\"db\"}}", port, false, &text),
                         cases[i].result);
        assert_string_equal(text.data, cases[i].text);
        assert_non_null(strstr(s.headers, ":path: /grpc.health.v1.Health/Check\n"));
        assert_memory_equal(s.request.data + 5, "\x0a\2db", 4);
        grpc_server_end(&s);
    }
}

static void hooks_can_sleep(void **state)
{
    (void)state;
    struct buf buf_auto text = BUF_INIT;
    assert_int_equal(run("{\"sleep\":{\"seconds\":5}}", 1, true, &text), PROBE_GOOD); /* 0.3 s */
    assert_int_equal(run("{}", 1, true, &text), PROBE_ERROR);
}

static void redirects_lead_to_urls(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"http://other/x", "http://other:80/x"},
        {"https://[::1]:8443", "https://[::1]:8443/"},
        {"//other:81/y?z=/", "http://other:81/y?z=/"},
        {"/c", "http://host:8080/c"},
        {"c?d", "http://host:8080/a/c?d"},
        {"?d", "http://host:8080/a/b?d"},
        {"c/d:e", "http://host:8080/a/c/d:e"},
        {"ftp://host/", NULL},
        {"http://user:p@ss@other:81?q#f", "http://other:81/?q"},
        {"http://other:/x", "http://other:80/x"},
        {"http://other:65536/", NULL},
        {"http://other:8x/", NULL},
        {"http://[::1/", NULL},
        {"http://[::1]x/", NULL},
        {"http://ot\\her/", NULL},
        {"http://other/a b", NULL},
        {"http://", NULL},
        {"", NULL},
    };
    struct probe_url from = {.host = "host", .port = 8080}, to;
    buf_puts(&from.target, "/a/b?q=/z");
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct buf buf_auto text = BUF_INIT;
        assert_int_equal(probe_url_follow(&from, str_of(cases[i][0]), &to), cases[i][1] != NULL);
        if (!cases[i][1]) continue;
        probe_url_write(&to, &text);
        assert_string_equal(text.data, cases[i][1]);
        probe_url_free(&to);
    }
    probe_url_free(&from);
}

static void a_long_sleep_lasts_until_the_timeout(void **state)
{
    (void)state;
    struct buf buf_auto text = BUF_INIT;
    uint64_t began_ms = clock_now_ms();
    assert_int_equal(run("{\"sleep\":{\"seconds\":86400}}", 1, true, &text), PROBE_GOOD);
    assert_true(clock_now_ms() - began_ms >= 300);
}

int main(void)
{
    signal(SIGPIPE, SIG_IGN); /* as the program does */
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(http_probes_judge_by_status),
        cmocka_unit_test(http_probes_send_their_headers),
        cmocka_unit_test(redirects_are_followed_on_the_same_host),
        cmocka_unit_test(redirects_to_other_hosts_are_good),
        cmocka_unit_test(bodies_are_cut_between_characters),
        cmocka_unit_test(silence_and_closed_ports_are_bad),
        cmocka_unit_test(open_ports_are_good),
        cmocka_unit_test(any_certificate_is_good),
        cmocka_unit_test(https_to_a_plain_server_is_bad),
        cmocka_unit_test(grpc_servers_say_how_they_are),
        cmocka_unit_test(hooks_can_sleep),
        cmocka_unit_test(redirects_lead_to_urls),
        cmocka_unit_test(a_long_sleep_lasts_until_the_timeout),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
