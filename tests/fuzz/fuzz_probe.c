/* Input: what a container sends in response to an HTTP probe or hook. The message for the pod's Event is valid UTF-8 of
 * a limited size. Redirects are not followed here, because they could lead to any port; fuzz_redirect.c covers them. */
#include "node/probes/probe_http.h"
#include "node/probes/probe_run.h"
#include "proto/codec/json.h"

#include <assert.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

enum { TIMEOUT_MS = 5000 };

static int listener;
static pthread_mutex_t response_lock = PTHREAD_MUTEX_INITIALIZER;
static struct buf response;

/* The container reads until the client closes, because unread bytes would make it reset the connection. */
static void *container_run(void *arg)
{
    char request[1024];
    for (;;) {
        int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
        if (fd < 0) continue;
        (void)!recv(fd, request, sizeof request, 0);
        pthread_mutex_lock(&response_lock);
        send(fd, response.data, response.len, MSG_NOSIGNAL);
        pthread_mutex_unlock(&response_lock);
        shutdown(fd, SHUT_WR);
        while (recv(fd, request, sizeof request, 0) > 0) {
        }
        close(fd);
    }
    return arg;
}

/* Returns the container's port. */
static unsigned container_start(void)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof at;
    pthread_t thread;
    listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (bind(listener, (struct sockaddr *)&at, size) || listen(listener, 8) ||
        getsockname(listener, (struct sockaddr *)&at, &size) ||
        pthread_create(&thread, NULL, container_run, NULL))
        abort();
    return ntohs(at.sin_port);
}

/* Returns whether the response can be read and has no Location header. */
static bool is_final_response(unsigned port)
{
    struct probe_url url = {.host = "127.0.0.1", .port = port};
    struct patience patience = patience_of(TIMEOUT_MS, 0);
    struct probe_answer answer = {0};
    struct error err = {0};
    buf_puts(&url.target, "/");
    int rc = probe_get(&url, STR(""), &patience, &answer, &err);
    assert(rc == 0 || err.text[0]);
    bool is_final = rc == 0 && !answer.location.len;
    probe_answer_free(&answer);
    probe_url_free(&url);
    return is_final;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static unsigned port;
    buf_auto struct buf json = BUF_INIT, handler = BUF_INIT, text = BUF_INIT;
    if (!port) port = container_start();
    pthread_mutex_lock(&response_lock);
    buf_clear(&response);
    buf_append(&response, data, size);
    pthread_mutex_unlock(&response_lock);
    if (!is_final_response(port)) return 0;
    buf_printf(&json, "{\"httpGet\":{\"port\":%u}}", port);
    if (json_parse(json.data, json.len, &handler, NULL)) abort();
    const struct probe_call call = {.pod_ip = "127.0.0.1",
                                    .handler = mp_read(handler.data, handler.len),
                                    .hook = size % 2,
                                    .timeout_ms = TIMEOUT_MS};
    (void)probe_run(&call, &text);
    assert(text.len <= PROBE_TEXT_MAX && str_is_utf8(buf_str(&text)));
    assert(!text.len || !memchr(text.data, 0, text.len));
    return 0;
}
