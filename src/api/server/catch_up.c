#include "api/server/catch_up.h"

#include "api/server/core_access.h"
#include "base/mem.h"

/* A linearizable read fails only after three election timeouts, which can be long. */
enum { CATCH_UP_MS = 2000 };

struct catch_up_query {
    struct gate_query query;
    struct request *request;
    struct api *api;       /* `then` may move the request to the instance of an earlier state. */
    request_handler *then; /* It is NULL once it has run. */
    uv_timer_t timer;
    bool has_leader;
};

static struct catch_up_query *catch_up_of(struct gate_query *query)
{
    return container_of(query, struct catch_up_query, query);
}

/* Runs on the core thread. */
static void catch_up_find_leader(struct gate_query *query, struct system *s)
{
    (void)s;
    struct catch_up_query *c = catch_up_of(query);
    if (c->has_leader) return;
    mem_auto struct gate_status *status = mem_new(struct gate_status);
    c->api->options.gate->status(c->api->options.gate, status);
    for (unsigned i = 0; i < status->member_count; i++)
        c->has_leader |=
            status->members[i].up && strcmp(status->members[i].name, status->leader) == 0;
    gate_status_free(status);
}

static void catch_up_proceed(uv_timer_t *timer)
{
    struct catch_up_query *c = timer->data;
    if (c->then && c->request->x) c->then(c->request);
    c->then = NULL;
}

static void catch_up_free(uv_handle_t *timer)
{
    mem_free(timer->data);
}

static void catch_up_finish(struct gate_query *query, int status)
{
    (void)status;
    struct catch_up_query *c = catch_up_of(query);
    catch_up_proceed(&c->timer);
    request_unref(c->request);
    uv_close((uv_handle_t *)&c->timer, catch_up_free);
}

/* Readers of the log learn the commit index only at the end of the event that confirmed the read. One more query waits
 * for that. */
static void catch_up_confirmed(struct gate_query *query, int status)
{
    (void)status;
    query->done = catch_up_finish;
    api_query(catch_up_of(query)->api, query, FRESH_ANY);
}

/* Without a leader, a linearizable read would delay every request until it times out. */
static void catch_up_confirm(struct gate_query *query, int status)
{
    struct catch_up_query *c = catch_up_of(query);
    if (!c->has_leader) {
        catch_up_finish(query, status);
        return;
    }
    query->done = catch_up_confirmed;
    api_query(c->api, query, FRESH_LINEARIZABLE);
}

void request_catch_up(struct request *r, request_handler *then)
{
    struct gate *gate = r->api->options.gate;
    if (!gate->status || gate->follows || atomic_load(&gate->not_serving)) {
        then(r);
        return;
    }
    struct catch_up_query *c = mem_new(struct catch_up_query);
    *c = (struct catch_up_query){
        .query = {.on_core = catch_up_find_leader, .done = catch_up_confirm},
        .request = request_ref(r),
        .api = r->api,
        .then = then};
    uv_timer_init(r->api->options.loop, &c->timer);
    c->timer.data = c;
    uv_timer_start(&c->timer, catch_up_proceed, CATCH_UP_MS, 0);
    api_query(r->api, &c->query, FRESH_ANY);
}
