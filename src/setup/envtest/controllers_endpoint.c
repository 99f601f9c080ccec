#include "setup/envtest/controllers_endpoint.h"

#include "api/server/core_access.h"
#include "api/server/reply.h"
#include "base/mem.h"
#include "master/core.h"
#include "master/endpoints/endpoints.h"
#include "setup/envtest/added_controllers.h"

/* The lists are interned, so their length is limited. All names together take less than a quarter of this. */
enum { LIST_BYTES_MAX = 8192 };

static struct {
    unsigned nodes, disabled_plugins;
    bool can_sign;
} started_with;

struct controllers_request {
    struct gate_query query;
    struct request *request;
    struct core *core;
    struct envtest_controllers wanted;
    bool is_applied;
};

static void controllers_on_core(struct gate_query *q, struct system *system)
{
    struct controllers_request *c = container_of(q, struct controllers_request, query);
    (void)system;
    c->is_applied = core_select_controllers(
        c->core, c->wanted.selection, started_with.disabled_plugins | c->wanted.disabled_rules);
}

static void controllers_queried(struct gate_query *q, int status)
{
    struct controllers_request *c = container_of(q, struct controllers_request, query);
    struct request *r = c->request;
    if (r->x && !status && !c->is_applied) {
        api_query(r->api, q, FRESH_LINEARIZABLE);
        return;
    }
    if (r->x && status)
        reply_error(r, 503, NULL, "the server has not started yet; wait for /readyz");
    else if (r->x)
        reply_text(r, 200, "ok");
    request_unref(r);
}

static bool controllers_read_list(struct str body, struct envtest_controllers *out,
                                  struct buf *problem)
{
    if (body.n > LIST_BYTES_MAX || (body.n && memchr(body.p, 0, body.n))) {
        buf_printf(problem, "the body must be a text of at most %d bytes", LIST_BYTES_MAX);
        return false;
    }
    if (str_ends(body, "\n")) body.n--;
    mem_auto char *text = mem_strndup(str_not_null(body.p), body.n);
    if (!envtest_controllers_parse(text, started_with.can_sign, out, problem)) return false;
    if (out->nodes == started_with.nodes) return true;
    buf_puts(problem, "the simulated nodes cannot change while the server runs; add ");
    if (started_with.nodes)
        buf_printf(problem, "nodes=%u to the list", started_with.nodes);
    else
        buf_puts(problem, "-nodes to the list");
    return false;
}

static void controllers_serve(struct request *r)
{
    buf_auto struct buf problem = BUF_INIT;
    struct envtest_controllers wanted;
    if (!r->masters) {
        reply_error(r, 403, NULL, "only members of system:masters may change the controllers");
        return;
    }
    if (!str_is(http_method(r->x), "PUT")) {
        reply_error(r, 405, NULL, "use PUT");
        return;
    }
    if (!params_are_known(r->x, " none ")) return;
    if (!controllers_read_list(http_body(r->x), &wanted, &problem)) {
        reply_error(r, 400, NULL, "%s", problem.data);
        return;
    }
    struct controllers_request *c = mem_new(struct controllers_request);
    *c = (struct controllers_request){
        .query = {.on_core = controllers_on_core, .done = controllers_queried},
        .request = request_ref(r),
        .core = endpoints_of(r)->core,
        .wanted = wanted};
    r->state = c;
    r->state_free = mem_free;
    api_query(r->api, &c->query, FRESH_LINEARIZABLE);
}

void envtest_controllers_attach(unsigned nodes, unsigned disabled_plugins, bool can_sign,
                                struct api_options *api)
{
    started_with.can_sign = can_sign;
    started_with.nodes = nodes;
    started_with.disabled_plugins = disabled_plugins;
    api->master_handlers[MASTER_ENVTEST_CONTROLLERS] = controllers_serve;
}
