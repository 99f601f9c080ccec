/* Blocking HTTP calls for command-line tools: each runs a private event loop until the response is complete. */
#include "base/buf.h"
#include "base/mem.h"
#include "net/http_client/http_client.h"

#include <assert.h>
#include <uv.h>

struct http_fetcher {
    uv_loop_t loop;
    int loop_error;             /* The result of uv_loop_init. */
    struct http_client *client; /* The client, or NULL if the loop could not be initialized. */
    size_t body_max;
    struct buf headers;
};

struct http_fetched {
    uv_loop_t *loop;
    int status;
    struct buf *headers, *out;
    size_t room; /* The number of bytes that the body may still have. */
    struct error err;
};

static void fetch_on_status(struct http_call *c, int status, struct str content_type)
{
    struct http_fetched *f = http_call_data(c);
    const struct str headers = http_call_headers(c);
    (void)content_type;
    f->status = status;
    if (headers.n) buf_append(f->headers, headers.p, headers.n);
}

static void fetch_on_body(struct http_call *c, const void *bytes, size_t n)
{
    struct http_fetched *f = http_call_data(c);
    if (n <= f->room) {
        f->room -= n;
        if (f->out) buf_append(f->out, bytes, n);
    } else if (!f->err.code) {
        error_set(&f->err, E_TOOBIG, "the response is too large");
        http_call_cancel(c);
    }
}

static void fetch_on_done(struct http_call *c, const struct error *err)
{
    struct http_fetched *f = http_call_data(c);
    if (!f->err.code) f->err = *err;
    uv_stop(f->loop);
}

struct http_fetcher *http_fetcher_new(const char *address, struct tls_config *tls)
{
    struct http_fetcher *fetcher = mem_new(struct http_fetcher);
    fetcher->body_max = SIZE_MAX;
    fetcher->loop_error = uv_loop_init(&fetcher->loop);
    if (!fetcher->loop_error) fetcher->client = http_client_new(&fetcher->loop, address, tls);
    return fetcher;
}

void http_fetcher_limit_body(struct http_fetcher *fetcher, size_t bytes)
{
    fetcher->body_max = bytes;
}

void http_fetcher_set_host(struct http_fetcher *fetcher, struct str host)
{
    if (fetcher->client) http_client_set_host(fetcher->client, host);
}

void http_fetcher_set_dialer(struct http_fetcher *fetcher, const struct http_dialer *dialer)
{
    if (fetcher->client) http_client_set_dialer(fetcher->client, dialer);
}

void http_fetcher_free(struct http_fetcher *fetcher)
{
    if (fetcher && fetcher->client) {
        http_client_close(fetcher->client);
        uv_run(&fetcher->loop, UV_RUN_DEFAULT);
        int busy = uv_loop_close(&fetcher->loop);
        assert(busy == 0);
        buf_free(&fetcher->headers);
    }
    mem_free(fetcher);
}

int http_fetcher_call(struct http_fetcher *fetcher, const char *method, const char *target,
                      const char *headers, const void *body, size_t n, unsigned timeout_ms,
                      struct buf *out, struct error *err)
{
    static const struct http_call_events events = {
        .status = fetch_on_status, .body = fetch_on_body, .done = fetch_on_done};
    struct http_fetched f = {.loop = &fetcher->loop,
                             .headers = &fetcher->headers,
                             .out = out,
                             .room = fetcher->body_max};
    if (!fetcher->client)
        return error_set(err, E_IO, "event loop: %s", uv_strerror(fetcher->loop_error));
    buf_clear(&fetcher->headers);
    /* libuv measures timeouts from the loop's cached time, which has not advanced since the last call. */
    uv_update_time(&fetcher->loop);
    http_call(fetcher->client, method, target, headers, body, n, timeout_ms, &events, &f);
    uv_run(&fetcher->loop, UV_RUN_DEFAULT);
    return f.err.code ? error_set(err, f.err.code, "%s", f.err.text) : f.status;
}

struct str http_fetcher_headers(const struct http_fetcher *fetcher)
{
    return buf_str(&fetcher->headers);
}

int http_fetch(const char *address, struct tls_config *tls, const char *method, const char *target,
               const char *headers, const void *body, size_t n, unsigned timeout_ms,
               struct buf *out, struct error *err)
{
    struct http_fetcher *fetcher = http_fetcher_new(address, tls);
    int status = http_fetcher_call(fetcher, method, target, headers, body, n, timeout_ms, out, err);
    http_fetcher_free(fetcher);
    return status;
}
