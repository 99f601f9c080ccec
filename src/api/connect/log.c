/* Serves GET pods/NAME/log by streaming the log from the node's server, at the pace at which the client reads it. */
#include "api/connect/handlers.h"
#include "api/connect/node_call.h"
#include "api/connect/pod_place.h"
#include "api/server/core_access.h"
#include "api/server/reply.h"
#include "net/http_forward/http_forward.h"

static void log_with_pod(struct request *r, struct fetch *f)
{
    struct node_call *c = r->state;
    struct error err = {0};
    struct str container;
    if (!f->count) {
        reply_not_found(r);
        return;
    }
    struct object *pod = f->objects[0];
    int rc = pod_choose_container(pod, http_param(r->x, "container"), &container, &err);
    if (rc == 0 && !pod->node) {
        reply_text(r, 200, ""); /* The pod is not scheduled yet. */
        return;
    }
    if (rc == 0) rc = pod_check_log(pod, container, request_flag(r, "previous"), &err);
    if (rc) {
        reply_error(r, 400, NULL, "%s", err.text);
        return;
    }
    struct str query = http_query(r->x);
    buf_printf(&c->target, "/containerLogs/%s/%s/%.*s%s%.*s", pod->id->ns, pod->id->name,
               STR_ARGS(container), query.n ? "?" : "", STR_ARGS(query));
    node_call_start(r, istr_str(pod->node));
}

static bool log_check_numbers(struct request *r)
{
    static const struct {
        const char *param;
        int64_t min;
    } numbers[] = {{.param = "tailLines", .min = 0},
                   {.param = "sinceSeconds", .min = 1},
                   {.param = "limitBytes", .min = 1}};
    for (size_t i = 0; i < COUNT_OF(numbers); i++) {
        struct str text = http_param(r->x, numbers[i].param);
        int64_t value = 0;
        if (!text.n) continue;
        if (str_to_i64(text, &value) && value >= numbers[i].min) continue;
        reply_error(r, 422, NULL,
                    "PodLogOptions \"%.*s\" is invalid: %s: Invalid value: \"%.*s\": must be a "
                    "number not below %d",
                    STR_ARGS(r->route.name), numbers[i].param, STR_ARGS(text), (int)numbers[i].min);
        return false;
    }
    return true;
}

void serve_log(struct request *r)
{
    struct str to;
    bool socket = http_wants_upgrade(r->x, &to); /* The node's server supports WebSocket too. */
    if (r->api->recording)
        serve_source_log(r);
    else if (log_check_numbers(r) && node_call_new(r, socket ? NODE_CALL_STREAM : NODE_CALL_LOG))
        fetch_start(r, r->route.kind, r->route.ns, r->route.name, FRESH_LINEARIZABLE, log_with_pod);
}
