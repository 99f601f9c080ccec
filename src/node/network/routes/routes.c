#include "node/network/routes/routes.h"

#include "base/mem.h"
#include "base/trace.h"
#include "node/host/exec.h"
#include "node/host/pod_network/pod_device.h"
#include "node/network/report/reporter.h"
#include "node/network/routes/peers.h"
#include "node/network/routes/tunnel.h"
#include "node/network/view/own_file.h"

enum { REPAIR_MS = 10 * 1000 };

struct routes {
    struct view_listener listener;
    struct view *view;
    const struct network_self *self;
    uv_timer_t repair;
    uv_work_t work;
    struct reporter *reporter;
    bool changed, working, closing, has_refused;
    /* The worker thread owns `wanted`, `made` and `err` while `working` is set. */
    struct peer_routes wanted, made;
    struct error err;
    struct error said; /* The last failure, kept so that it is logged only once. */
};

/* --- on a worker thread, because running programs takes milliseconds and would delay DNS --- */

static int kernel_list(const struct network_self *self, struct peer_routes *out, struct error *err)
{
    mem_auto char *protocol = mem_printf("%d", ROUTE_PROTOCOL);
    struct buf buf_auto four = BUF_INIT, six = BUF_INIT;
    int rc = exec_run(EXEC("ip", "-4", "route", "show", "proto", protocol), NULL, &four, err);
    if (rc < 0) return rc;
    /* The kernel may lack IPv6. */
    (void)exec_run(EXEC("ip", "-6", "route", "show", "proto", protocol), NULL, &six, NULL);
    if (six.len) buf_append(&four, six.data, six.len);
    routes_parse(buf_str(&four), self, out);
    return 0;
}

static int batch_run(const char *program, const struct buf *commands, struct error *err)
{
    const struct exec_options options = {.input = commands->data, .input_len = commands->len};
    if (!commands->len) return 0;
    return exec_run(EXEC(program, "-force", "-batch", "-"), &options, NULL, err);
}

static void work_run(uv_work_t *work)
{
    struct routes *r = container_of(work, struct routes, work);
    struct peer_routes listed = {0};
    struct buf buf_auto ip = BUF_INIT, bridge = BUF_INIT;
    r->err = (struct error){0};
    if (tunnel_prepare(r->self, &r->wanted, &r->err) == 0 &&
        kernel_list(r->self, &listed, &r->err) == 0) {
        routes_change(&r->wanted, &r->made, &listed, r->self, &ip, &bridge);
        /* An entry that the kernel refuses must not hold up the routes to all other nodes. */
        int rc = batch_run("bridge", &bridge, &r->err);
        (void)batch_run("ip", &ip, rc ? NULL : &r->err);
    }
    peer_routes_free(&listed);
}

/* --- on the loop's thread --- */

static void routes_begin(struct routes *r);

void routes_find(struct view *v, const struct network_self *self, struct peer_routes *out,
                 struct notices *refused)
{
    struct own_link *links = NULL;
    struct own_file file;
    size_t count = own_links(&links);
    own_file_read(self->dir, &file);
    peers_find(v, &(struct own_network){self, links, count, file.pods, file.pod_count}, out,
               refused);
    mem_free(links);
}

static void work_ended(uv_work_t *work, int status)
{
    (void)status;
    struct routes *r = container_of(work, struct routes, work);
    peer_routes_free(&r->made);
    if (r->err.code) {
        /* After a failure no route counts as installed, so all are tried again. */
        peer_routes_free(&r->wanted);
        if (strcmp(r->said.text, r->err.text) != 0)
            trace_warn("network", "cannot update the routes to other nodes' pods: %s", r->err.text);
    }
    r->said = r->err;
    r->made = r->wanted;
    r->wanted = (struct peer_routes){0};
    r->working = false;
    if (r->changed || r->closing) routes_begin(r);
}

static void routes_free(uv_handle_t *handle)
{
    struct routes *r = handle->data;
    peer_routes_free(&r->made);
    mem_free(r);
}

static void routes_begin(struct routes *r)
{
    struct notices refused = {0};
    if (r->working) return;
    if (r->closing) {
        uv_close((uv_handle_t *)&r->repair, routes_free);
        return;
    }
    r->changed = false;
    routes_find(r->view, r->self, &r->wanted, &refused);
    reporter_set(r->reporter, REPORT_ROUTES, &refused);
    r->has_refused = refused.count;
    notices_free(&refused);
    r->working = true;
    uv_queue_work(r->repair.loop, &r->work, work_run, work_ended);
}

static void on_node(struct view_listener *l, struct view_node *n)
{
    (void)n;
    container_of(l, struct routes, listener)->changed = true;
}

static void on_settled(struct view_listener *l)
{
    struct routes *r = container_of(l, struct routes, listener);
    if (r->changed) routes_begin(r);
}

static void on_repair(uv_timer_t *timer)
{
    struct routes *r = timer->data;
    if (r->made.count || r->said.code || r->has_refused) routes_begin(r);
}

struct routes *routes_open(uv_loop_t *loop, struct view *view, const struct network_self *self,
                           struct reporter *reporter)
{
    struct routes *r = mem_new(struct routes);
    r->reporter = reporter;
    r->view = view;
    r->self = self;
    r->listener = (struct view_listener){.node = on_node, .settled = on_settled};
    view_listen(view, &r->listener);
    uv_timer_init(loop, &r->repair);
    r->repair.data = r;
    uv_timer_start(&r->repair, on_repair, REPAIR_MS, REPAIR_MS);
    return r;
}

void routes_close(struct routes *r)
{
    if (!r) return;
    uv_timer_stop(&r->repair);
    r->closing = true;
    routes_begin(r);
}

void routes_remove(const struct network_self *self)
{
    struct peer_routes listed = {0}, none = {0};
    struct buf buf_auto ip = BUF_INIT, bridge = BUF_INIT;
    if (kernel_list(self, &listed, NULL) == 0) {
        routes_change(&none, &none, &listed, self, &ip, &bridge);
        (void)batch_run("ip", &ip, NULL);
    }
    peer_routes_free(&listed);
    tunnel_remove(self);
}
