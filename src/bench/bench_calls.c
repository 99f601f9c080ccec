#include "bench/bench_calls.h"

#include "base/mem.h"
#include "bench/bench_stream.h"
#include "bench/builtin/builtin.h"
#include "net/http_client/http_client.h"

/* An HTTP/1.1 connection, with the callbacks for its current request. */
struct lane {
    struct http_client *client;
    const struct http2_call_events *events;
    void *data;
};

struct bench_lanes {
    size_t count;
    struct http2_client *shared; /* The shared HTTP/2 connection, or NULL for HTTP/1.1. */
    struct lane *own;
};

struct bench_lanes *bench_lanes_new(struct uv_loop_s *loop, const struct bench_target *t,
                                    size_t count, bool http2)
{
    struct bench_lanes *lanes = mem_new(struct bench_lanes);
    lanes->count = count;
    if (http2) {
        lanes->shared = http2_client_new(loop, t->address, t->tls, t->tls_name);
        return lanes;
    }
    lanes->own = mem_zalloc(count * sizeof *lanes->own);
    for (size_t i = 0; i < count; i++) lanes->own[i].client = bench_connect(loop, t);
    return lanes;
}

size_t bench_lanes_served(const struct bench_lanes *lanes)
{
    size_t most = lanes->shared ? http2_client_calls_max(lanes->shared) : lanes->count;
    return most < lanes->count ? most : lanes->count;
}

static void lane_status(struct http_call *c, int status, struct str content_type)
{
    const struct lane *lane = http_call_data(c);
    (void)content_type;
    lane->events->status(lane->data, status);
}

static void lane_body(struct http_call *c, const void *bytes, size_t n)
{
    const struct lane *lane = http_call_data(c);
    if (lane->events->body) lane->events->body(lane->data, bytes, n);
}

static void lane_done(struct http_call *c, const struct error *err)
{
    const struct lane *lane = http_call_data(c);
    lane->events->done(lane->data, err);
}

int bench_call(struct bench_lanes *lanes, size_t lane, const struct http2_call_request *request,
               unsigned timeout_ms, const struct http2_call_events *events, void *data,
               struct error *err)
{
    static const struct http_call_events passed_on = {lane_status, lane_body, lane_done};
    if (lanes->shared) return http2_call(lanes->shared, request, events, data, err);
    struct lane *own = &lanes->own[lane];
    own->events = events;
    own->data = data;
    http_call(own->client, request->method, request->target, request->headers, request->body.p,
              request->body.n, timeout_ms, &passed_on, own);
    return 0;
}
