#include "api/server/queue.h"

#include "api/server/reply.h"
#include "api/server/request_metrics.h"
#include "base/mem.h"

enum { QUEUE_LARGE_BODY = 64 * 1024 };

/* Returns whether the response is long-running and, unlike a watch, does not start with a list. */
static bool queue_is_stream(const struct request *r)
{
    const struct route *route = &r->route;
    return (route->sub && route->sub->streams) || route->connect.n || route->aggregated ||
           (r->plain && r->plain->streams);
}

static enum flow_class queue_class(struct request *r)
{
    struct str method = http_method(r->x);
    const struct route *route = &r->route;
    if (route->connect.n || route->aggregated) return FLOW_STREAM;
    if (!str_is(method, "GET") && !str_is(method, "HEAD")) return FLOW_WRITE;
    if (queue_is_stream(r)) return FLOW_STREAM;
    if (route->type != ROUTE_RESOURCE) return FLOW_READ;
    if (!route->sub && request_watches(r)) return FLOW_STREAM;
    return route->name.p ? FLOW_READ : FLOW_LIST;
}

static void queue_refuse(struct request *r)
{
    r->is_dropped = true;
    reply_error(r, 429, NULL, "Too many requests, please try again later.");
}

static void queue_serve_later(struct task *t)
{
    struct request *r = container_of(t, struct request, task);
    r->api->serve(r);
}

/* The loop's time is that of its last poll. */
static bool queue_loop_is_late(const uv_loop_t *loop)
{
    enum { LATE_MS = 20 };
    return uv_hrtime() / 1000000 > uv_now(loop) + LATE_MS;
}

/* A large body takes a long time to parse and validate, so its request runs as a separate task. So do the remaining
 * requests when thousands arrive at once. */
static void queue_seated(struct flow_ticket *t)
{
    struct request *r = container_of(t, struct request, seat);
    request_resume_sli(r);
    if (http_body(r->x).n > QUEUE_LARGE_BODY || queue_loop_is_late(r->api->options.loop))
        request_run_later(r, queue_serve_later);
    else
        r->api->serve(r);
}

static void queue_timed_out(struct flow_ticket *t)
{
    queue_refuse(container_of(t, struct request, seat));
}

struct flows *queue_flows_new(const struct flow_limits *limits)
{
    return flows_new(limits, queue_seated, queue_timed_out);
}

static void queue_enter(struct request *r)
{
    struct flows *flows = r->api->flows;
    struct flow_client client = flow_client_of(istr_str(r->user), r->masters);
    uint64_t now = uv_now(r->api->options.loop);
    enum flow_class class = queue_class(r);
    enum flow_verdict verdict = FLOW_SEATED;
    if (class != FLOW_STREAM) request_mark_in_flight(r, class == FLOW_WRITE);
    if (class == FLOW_STREAM) verdict = flow_enter(flows, &client, class, &r->stream, now);
    /* A watch also needs a list seat, because it starts by sending the existing objects. */
    if (verdict == FLOW_SEATED && !queue_is_stream(r))
        verdict =
            flow_enter(flows, &client, class == FLOW_STREAM ? FLOW_LIST : class, &r->seat, now);
    if (verdict == FLOW_SEATED)
        queue_seated(&r->seat);
    else if (verdict == FLOW_REFUSED)
        queue_refuse(r);
    else
        request_pause_sli(r);
}

struct held_request {
    struct inbox_task task;
    struct request *request;
};

static void queue_resume(struct inbox_task *t)
{
    mem_auto struct held_request *held = container_of(t, struct held_request, task);
    struct request *r = held->request;
    if (r->x) {
        request_route(r);
        queue_enter(r);
    }
    request_unref(r);
}

/* The task that updates the tables is first in the inbox. A request waits behind it, where later updates cannot starve
 * it, and is then routed again because the CRDs may have changed. */
void queue_request(struct request *r)
{
    if (!r->api->is_loading) {
        queue_enter(r);
        return;
    }
    struct held_request *held = mem_new(struct held_request);
    *held = (struct held_request){.task.run = queue_resume, .request = request_ref(r)};
    inbox_post(r->api->options.home, &held->task);
}
