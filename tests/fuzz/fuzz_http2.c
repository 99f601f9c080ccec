/* Input: frames of HTTP/2 that a client sends after its greeting. Requests that reach the handler are well
 * formed, and each exchange ends with its connection. */
#include "net/http_server/http_server.h"

#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>
#include <uv.h>

enum { FUZZ_BODY_MAX = 4096, FUZZ_INPUT_MAX = 16 * 1024 };

static unsigned fuzz_open; /* exchanges */
static struct http_exchange *fuzz_held;

static void fuzz_destroy(struct http_exchange *x, void *data)
{
    (void)data;
    fuzz_open--;
    if (fuzz_held == x) fuzz_held = NULL;
}

static void fuzz_read_upload(struct http_exchange *x)
{
    buf_auto struct buf part = BUF_INIT;
    http_upload_take(x, &part);
}

static bool fuzz_takes_upload(void *ctx, struct http_exchange *x)
{
    (void)ctx;
    return str_is(http_method(x), "PUT");
}

/* Some answers are whole, some come in pieces, and some later than the next request. */
static void fuzz_handle(void *ctx, struct http_exchange *x)
{
    (void)ctx;
    static unsigned turn;
    struct str path = http_path(x);
    assert(path.n && !memchr(path.p, 0, path.n) && http_body(x).n <= FUZZ_BODY_MAX);
    fuzz_open++;
    http_set_data(x, NULL, fuzz_destroy);
    http_upload_on_readable(x, fuzz_read_upload);
    if (turn++ % 3 == 0) {
        http_reply(x, 200, "text/plain", NULL, "yes", 3);
        return;
    }
    http_stream_begin(x, 200, "text/plain", NULL);
    http_stream_write(x, "yes", 3);
    if (fuzz_held) http_stream_end(fuzz_held);
    fuzz_held = x;
}

static int fuzz_connect(uv_loop_t **loop)
{
    static uv_loop_t own;
    static struct http_server *server;
    static struct sockaddr_in to;
    if (!server) {
        uv_loop_init(&own);
        struct http_server_options options = {.loop = &own,
                                              .address = "127.0.0.1:0",
                                              .body_max = FUZZ_BODY_MAX,
                                              .http2 = true,
                                              .takes_upload = fuzz_takes_upload,
                                              .handle = fuzz_handle};
        int started = http_server_start(&server, &options, NULL);
        assert(started == 0);
        const char *port = strrchr(http_server_address(server), ':') + 1;
        to = (struct sockaddr_in){.sin_family = AF_INET,
                                  .sin_port = htons((uint16_t)atoi(port)),
                                  .sin_addr = {htonl(INADDR_LOOPBACK)}};
    }
    *loop = &own;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    int connected = connect(fd, (struct sockaddr *)&to, sizeof to);
    assert(connected == 0 || errno == EINTR); /* the fuzzer's alarm: it is still made */
    return fd;
}

static void fuzz_send(int fd, const void *bytes, size_t n)
{
    ssize_t sent;
    do sent = send(fd, bytes, n, MSG_NOSIGNAL);
    while (sent < 0 && errno == EINTR);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    static const char greeting[] = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0";
    uv_loop_t *loop;
    if (n > FUZZ_INPUT_MAX) return 0;
    int fd = fuzz_connect(&loop);
    fuzz_send(fd, greeting, sizeof greeting - 1);
    fuzz_send(fd, data, n);
    shutdown(fd, SHUT_WR);
    char piece[4096];
    ssize_t got;
    do {
        uv_run(loop, UV_RUN_NOWAIT);
        got = recv(fd, piece, sizeof piece, MSG_DONTWAIT);
    } while (got > 0 || (got < 0 && errno != ECONNRESET));
    close(fd);
    while (fuzz_open) uv_run(loop, UV_RUN_NOWAIT);
    return 0;
}
