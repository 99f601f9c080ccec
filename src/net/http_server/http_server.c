/* Starts and stops an HTTP server. http_session.c handles its connections. */
#include "net/http_server/http_server_internal.h"

#include <assert.h>

enum {
    HTTP_BODY_MAX = 3 * 1024 * 1024,
    HTTP_REQUEST_MS = 30 * 1000,
    HTTP_IDLE_MS = 5 * 60 * 1000,
    HTTP_STALL_MS = 30 * 1000,
    HTTP_CONNECTIONS_MAX = 20000,
    HTTP_INCOMPLETE_MAX = 256 * 1024 * 1024,
};

static int http_server_listen(struct http_server *s, const char *address, bool free_bind,
                              struct conn_listener **out, struct error *err)
{
    const struct http_server_options *o = &s->options;
    struct conn_listener_options listen = {
        .loop = o->loop,
        .address = address,
        .free_bind = free_bind,
        .reuse_port = o->reuse_port,
        .tls = o->tls,
        .http2 = o->http2,
        /* Clients on busy machines can need several seconds for the handshake. */
        .handshake_ms = HTTP_REQUEST_MS,
        .accepted = http_session_accepted,
        .arg = s,
    };
    return conn_listen(out, &listen, err);
}

int http_server_start(struct http_server **out, const struct http_server_options *options,
                      struct error *err)
{
    struct http_server *s = mem_new(struct http_server);
    s->options = *options;
    struct http_server_options *o = &s->options;
    if (!o->body_max) o->body_max = HTTP_BODY_MAX;
    if (!o->request_ms) o->request_ms = HTTP_REQUEST_MS;
    if (!o->idle_ms) o->idle_ms = HTTP_IDLE_MS;
    if (!o->stall_ms) o->stall_ms = HTTP_STALL_MS;
    if (!o->connections_max) o->connections_max = HTTP_CONNECTIONS_MAX;
    if (!o->incomplete_max) o->incomplete_max = HTTP_INCOMPLETE_MAX;
    list_init(&s->sessions);
    list_init(&s->incomplete);
    int result = http_server_listen(s, o->address, false, &s->listener, err);
    if (result != 0) {
        mem_free(s);
        return result;
    }
    s->address = mem_strdup(conn_listener_address(s->listener));
    *out = s;
    return 0;
}

int http_server_listen_also(struct http_server *s, const char *address, struct error *err)
{
    if (s->second_listener) conn_listener_close(s->second_listener, NULL, NULL);
    s->second_listener = NULL;
    if (!address || !s->listener) return 0;
    return http_server_listen(s, address, true, &s->second_listener, err);
}

const char *http_server_address(const struct http_server *s)
{
    return s->address;
}

static void http_server_check_stopped(struct http_server *s)
{
    if (!s->stopping || !s->listener_closed || s->session_count) return;
    http_exchange_free_spare(s);
    if (s->stopped) s->stopped(s->stopped_arg);
    mem_free(s->address);
    mem_free(s);
}

void http_server_session_closed(struct http_server *s)
{
    s->session_count--;
    http_server_check_stopped(s);
}

static void http_server_on_listener_closed(void *arg)
{
    struct http_server *s = arg;
    s->listener_closed = true;
    http_server_check_stopped(s);
}

void http_server_close_listener(struct http_server *s)
{
    if (s->listener) conn_listener_close(s->listener, http_server_on_listener_closed, s);
    s->listener = NULL;
    http_server_listen_also(s, NULL, NULL);
}

void http_server_stop(struct http_server *s, void (*stopped)(void *arg), void *arg)
{
    assert(!s->stopping);
    s->stopping = true;
    s->stopped = stopped;
    s->stopped_arg = arg;
    list_each(it, &s->sessions) http_session_stop(container_of(it, struct http_session, link));
    http_server_close_listener(s);
    http_server_check_stopped(s);
}
