/* Input: a byte for the size of the pieces, and then what a client sends to a healthCheckNodePort on loopback. A
 * request of five bytes or more gets one response, with a body unless it begins with "HEAD ", and no connection stays
 * behind. */
#include "base/buf.h"
#include "node/network/services/health.h"

#include <assert.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <unistd.h>

enum { PIECES_MAX = 16 };

static uv_loop_t loop;
static struct health health;
static struct sockaddr_in address = {.sin_family = AF_INET};

static void must(bool succeeded)
{
    if (!succeeded) abort();
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
    static struct view_service service = {.name = "web", .exists = true};
    const int on = 1;
    (void)argc, (void)argv;
    signal(SIGPIPE, SIG_IGN);
    /* This socket keeps other programs from getting the port before the server listens on it. */
    int holder = socket(AF_INET, SOCK_STREAM, 0);
    must(!setsockopt(holder, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) &&
         !bind(holder, (struct sockaddr *)&address, sizeof address) &&
         !getsockname(holder, (struct sockaddr *)&address, &(socklen_t){sizeof address}));
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    service.ns = istr_of("shop");
    service.spec.external_local = true;
    service.spec.health_port = ntohs(address.sin_port);
    list_init(&service.slices);
    uv_loop_init(&loop);
    health_init(&health, &loop, view_new(istr_of("n1")));
    health_put(&health, &service);
    close(holder);
    return 0;
}

/* The socket is reset when it is closed, so that many runs do not use up the local ports. */
static int client_connect(void)
{
    const int on = 1, fd = socket(AF_INET, SOCK_STREAM, 0);
    must(!setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) &&
         !setsockopt(fd, SOL_SOCKET, SO_LINGER, &(struct linger){.l_onoff = 1},
                     sizeof(struct linger)));
    /* The fuzzer's alarm may interrupt connect(), but the connection is still made. */
    must(!connect(fd, (struct sockaddr *)&address, sizeof address) || errno == EINTR);
    while (!health.client_count) uv_run(&loop, UV_RUN_ONCE);
    return fd;
}

static void client_send(int fd, struct str request, size_t piece)
{
    for (size_t at = 0, pieces = 0; at < request.n; uv_run(&loop, UV_RUN_NOWAIT)) {
        size_t rest = request.n - at;
        ssize_t n = send(fd, request.p + at, ++pieces < PIECES_MAX && piece < rest ? piece : rest,
                         MSG_DONTWAIT);
        must(n > 0 || errno == EAGAIN);
        if (n > 0) at += (size_t)n;
    }
}

static void client_check_response(int fd, bool is_head)
{
    buf_auto struct buf response = BUF_INIT;
    char bytes[512];
    for (ssize_t n; (n = recv(fd, bytes, sizeof bytes, MSG_DONTWAIT));
         uv_run(&loop, UV_RUN_NOWAIT)) {
        must(n > 0 || errno == EAGAIN);
        if (n > 0) buf_append(&response, bytes, (size_t)n);
    }
    const struct str text = buf_str(&response);
    assert(str_starts(text, "HTTP/1.1 503 ") && !memmem(text.p + 1, text.n - 1, "HTTP/1.1", 8));
    assert(text.p[text.n - 1] == (is_head ? '\n' : '}'));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (!size) return 0;
    const struct str request = {(const char *)data + 1, size - 1};
    int fd = client_connect();
    client_send(fd, request, data[0] + 1u);
    if (request.n >= strlen("HEAD ")) client_check_response(fd, str_starts(request, "HEAD "));
    close(fd);
    while (health.client_count) uv_run(&loop, UV_RUN_ONCE);
    return 0;
}
