/* Input: the requests of a client that is not a master to a node's API, as they are after TLS. The masters allow the
 * token "good", deny "weak", do not respond for "lost", and know no other. The node has no pods. No request reaches the
 * agent unless the input contains the allowed token. */
#include "node/server/server_internal.h"

#include <assert.h>
#include <errno.h>
#include <netinet/in.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>
#include <uv.h>

enum { INPUT_MAX = 32 * 1024 };

static bool has_allowed_token;

/* --- the agent --- */

static int no_pod(struct error *err)
{
    assert(has_allowed_token);
    return error_set(err, E_NOTFOUND, "there is no such pod");
}

static void stream_url(void *ctx, const struct stream_request *request, stream_url_then *then,
                       void *arg)
{
    struct error err;
    (void)ctx;
    assert(request->port_count <= STREAM_PORTS_MAX && !(request->tty && request->error));
    no_pod(&err);
    then(arg, NULL, &err);
}

static int find_log(void *ctx, struct str ns, struct str pod, struct str container, bool previous,
                    struct log_run *run, struct error *err)
{
    (void)ctx, (void)ns, (void)pod, (void)container, (void)previous, (void)run;
    return no_pod(err);
}

static int pod_address(void *ctx, struct str ns, struct str pod, char ip[64], struct error *err)
{
    (void)ctx, (void)ns, (void)pod;
    ip[0] = '\0';
    return no_pod(err);
}

static void put_pods(void *ctx, struct buf *json)
{
    (void)ctx;
    assert(has_allowed_token);
    buf_puts(json, "{}");
}

static void make_page(void *ctx, enum stats_page page, page_then *then, void *arg)
{
    (void)ctx;
    assert(has_allowed_token && page < STATS_PAGES);
    then(arg, STR("up 1\n"));
}

static void review(void *ctx, const struct access_question *q, access_then *then, void *arg)
{
    (void)ctx;
    assert(q->token && !q->user && q->wanted.verb && q->wanted.subresources[0]);
    struct str token = str_of(q->token);
    then(arg,
         str_is(token, "good")   ? 200
         : str_is(token, "weak") ? 403
         : str_is(token, "lost") ? 503
                                 : 401,
         "the masters' decision");
}

/* --- the server --- */

static uv_loop_t loop;
static struct node_server server = {
    .options = {.loop = &loop, .name = "n1", .address = "127.0.0.1"},
    .source = {.stream_url = stream_url,
               .find_log = find_log,
               .pod_address = pod_address,
               .put_pods = put_pods,
               .put_running = put_pods,
               .make_page = make_page,
               .review = review}};

static void handle(void *ctx, struct http_exchange *x)
{
    server_authorize(ctx, x);
}

static void server_open(void)
{
    const struct http_server_options options = {
        .loop = &loop, .address = "127.0.0.1:0", .handle = handle, .ctx = &server};
    signal(SIGPIPE, SIG_IGN);
    list_init(&server.logs);
    for (int i = 0; i < STATS_PAGES; i++) list_init(&server.readers[i].waiting);
    if (uv_loop_init(&loop) || http_server_start(&server.http, &options, NULL)) abort();
    server.port = (unsigned)strtoul(strrchr(http_server_address(server.http), ':') + 1, NULL, 10);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char piece[4096];
    if (!size || size > INPUT_MAX) return 0;
    if (!server.http) server_open();
    has_allowed_token = memmem(data, size, "good", 4);
    const struct sockaddr_in to = {.sin_family = AF_INET,
                                   .sin_port = htons((uint16_t)server.port),
                                   .sin_addr = {htonl(INADDR_LOOPBACK)}};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    /* The fuzzer's alarm may interrupt connect(). The connection is still made, and send() waits for it. */
    if (connect(fd, (const struct sockaddr *)&to, sizeof to) && errno != EINTR) abort();
    while (send(fd, data, size, MSG_NOSIGNAL) < 0 && errno == EINTR) {
    }
    shutdown(fd, SHUT_WR);
    for (ssize_t n = 1; n > 0 || (n < 0 && errno == EAGAIN);) {
        uv_run(&loop, UV_RUN_NOWAIT);
        n = recv(fd, piece, sizeof piece, MSG_DONTWAIT);
    }
    close(fd);
    uv_run(&loop, UV_RUN_NOWAIT);
    server_access_free(&server);
    return 0;
}
