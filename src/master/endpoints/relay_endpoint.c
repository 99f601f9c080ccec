/* Serves RELAY_PATH (proto/node/tunnel.h), which connects a node that reaches only the API to a master's port for
 * nodes. It needs no leader and no RBAC rule, because it gives a node nothing that the port itself would not. */
#include "master/endpoints/endpoints.h"

#include "actors/system/gate_status.h"
#include "api/server/core_access.h"
#include "api/server/reply.h"
#include "net/http_forward/http_forward.h"
#include "proto/node/join_token.h"

/* The timeout for connecting is short, because the node should move on to another master soon. */
enum { RELAY_CONNECT_MS = 1500, RELAY_IDLE_MS = 4 * 3600 * 1000 };

static void relay_on_refused(void *ctx, struct http_exchange *x, int status, struct str text,
                             const struct error *err)
{
    (void)status, (void)text;
    request_return_exchange(ctx, x);
    reply_error(ctx, 503, NULL, "%s", err->text);
}

static void relay_on_ended(void *ctx)
{
    request_unref(ctx);
}

/* Only the address of a current master is accepted, so that a node cannot reach anything else in their network. */
static void relay_with_status(struct request *r, struct fetch *f)
{
    struct str to = http_param(r->x, "to");
    const char *address = NULL;
    for (unsigned i = 0; i < f->status->member_count; i++)
        if (str_is(to, f->status->members[i].node_address))
            address = f->status->members[i].node_port;
    /* After a switch, a node that reaches only the old site needs a relay to the new one. */
    for (struct str rest = str_of(str_not_null(f->status->site_node_addresses)), line;
         !address && str_split(&rest, '\n', &line);)
        if (str_eq(line, to)) address = istr_get(line);
    if (!address) {
        reply_error(r, 503, NULL, "%s knows no master that accepts nodes at that address",
                    f->status->self);
        return;
    }
    struct http_forward_options options = {
        .loop = r->api->options.loop,
        .address = address,
        .idle_ms = RELAY_IDLE_MS,
        .connect_ms = RELAY_CONNECT_MS,
        .is_tunnel = true,
        .ctx = request_ref(r), /* relay_on_ended releases this reference. */
        .refused = relay_on_refused,
        .ended = relay_on_ended,
    };
    http_forward_bytes(request_lend_exchange(r), &options);
}

void relay_endpoint_serve(struct request *r)
{
    struct str protocol;
    if (!tls_peer_is_in(http_peer(r->x), NODE_GROUP, gate_wall_s(r->api->options.gate)))
        reply_error(r, 401, NULL, "only a node with a valid certificate may use the relay");
    else if (!str_is(http_method(r->x), "GET") || !http_param(r->x, "to").n ||
             !http_wants_upgrade(r->x, &protocol) || !str_is(protocol, "tcp"))
        reply_error(
            r, 400, NULL,
            "the relay needs a GET over HTTP/1.1 with the parameter 'to' and \"Upgrade: tcp\"");
    else if (params_are_known(r->x, " to "))
        fetch_start(r, NULL, (struct str){0}, (struct str){0}, FRESH_ANY, relay_with_status);
}
