#include "api/connect/kubelet_call.h"

#include "api/connect/node_dial.h"
#include "base/mem.h"
#include "net/conn/conn.h"
#include "net/http_client/http_client.h"
#include "net/http_client/http_dial.h"
#include "proto/codec/json.h"

#include <uv.h>

/* A kubelet's stats summary takes about 1 KiB per pod. */
enum { ANSWER_MAX = 8 * 1024 * 1024 };

struct kubelet_exchange {
    struct api_call *call;
    void (*done)(struct api_call *c);
    struct uv_loop_s *loop;
    struct http_client *client;
    /* The loop time after which the call fails. The HTTP client's own timeout does not stop a response that trickles in
     * slowly. */
    uint64_t deadline_ms;
    struct buf answer;
};

static void exchange_on_status(struct http_call *h, int status, struct str type)
{
    (void)type;
    ((struct kubelet_exchange *)http_call_data(h))->call->status = status;
}

static void exchange_on_body(struct http_call *h, const void *bytes, size_t n)
{
    struct kubelet_exchange *x = http_call_data(h);
    struct error *err = &x->call->err;
    if (err->code) return;
    buf_append(&x->answer, bytes, n);
    if (x->answer.len > ANSWER_MAX)
        error_set(err, E_TOOBIG, "the response is larger than 8 MiB");
    else if (uv_now(x->loop) > x->deadline_ms)
        error_set(err, E_TIMEOUT, "the response timed out");
    if (err->code) http_call_cancel(h);
}

static void read_answer(struct api_call *c, const struct buf *text)
{
    buf_auto struct buf doc = BUF_INIT;
    if (c->status != 200)
        error_set(&c->err, E_INVALID, "the response has the status %d", c->status);
    else if (!text->len || json_parse(text->data, text->len, &doc, NULL))
        error_set(&c->err, E_INVALID, "the response is not JSON");
    else
        c->answer = doc_from_buf(&doc);
}

static void exchange_end(struct kubelet_exchange *x, const struct error *err)
{
    struct api_call *c = x->call;
    if (!c->err.code) c->err = *err;
    if (!c->err.code) read_answer(c, &x->answer);
    if (x->client) http_client_close(x->client);
    buf_free(&x->answer);
    x->done(c);
    mem_free(x);
}

static void exchange_on_done(struct http_call *h, const struct error *err)
{
    exchange_end(http_call_data(h), err);
}

static void exchange_on_dialed(void *arg, struct conn *conn, const struct error *err)
{
    static const struct http_call_events events = {exchange_on_status, exchange_on_body,
                                                   exchange_on_done};
    struct kubelet_exchange *x = arg;
    const struct api_call *c = x->call;
    if (!conn) {
        exchange_end(x, err);
        return;
    }
    x->client = http_client_new(x->loop, conn_address(conn), NULL);
    http_client_adopt(x->client, conn);
    http_call(x->client, c->method, c->path, NULL, NULL, 0, c->timeout_ms, &events, x);
}

void kubelet_call(const struct service_dialer_options *way, struct api_call *c,
                  void (*done)(struct api_call *c))
{
    struct node_place place;
    if (node_place_find(c->kubelet, &place, &c->err)) {
        done(c);
        return;
    }
    struct kubelet_exchange *x = mem_new(struct kubelet_exchange);
    *x = (struct kubelet_exchange){.call = c,
                                   .done = done,
                                   .loop = way->loop,
                                   .deadline_ms = uv_now(way->loop) + c->timeout_ms};
    node_dial(way, &place, c->timeout_ms, exchange_on_dialed, x);
}
