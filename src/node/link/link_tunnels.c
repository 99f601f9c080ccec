#include "node/link/link_tunnels.h"

#include "base/trace.h"
#include "net/conn/conn.h"

enum { TUNNEL_CONNECT_MS = 3500 }; /* This allows for two lost packets. */

struct tunnel_dial {
    struct list all; /* Links this struct into masters->tunnel_dials. */
    struct master_link *link;
    struct master_dial *dial;
    struct uid ticket;
};

/* Sends the ticket, and returns the connection, on which the requesting master speaks next. */
static struct conn *tunnel_introduce(const struct tunnel_dial *t, struct conn *c)
{
    struct masters *m = t->link->masters;
    struct node_message message = {.type = NODE_MESSAGE_TUNNEL_DIALED,
                                   .token = str_of(node_token_current(&m->token, uv_now(m->loop))),
                                   .name = str_of(t->link->name),
                                   .uid = t->ticket};
    struct link *link = link_adopt(c, &(struct link_options){0}, NULL);
    buf_clear(&m->frame);
    node_message_write(&message, &m->frame);
    link_send(link, m->frame.data, m->frame.len, NULL, NULL);
    return link_detach(link);
}

static void tunnel_on_dialed(void *arg, const char *address, struct conn *c,
                             const struct master_path *path, const struct error *err)
{
    (void)path;
    mem_auto struct tunnel_dial *t = arg;
    struct master_link *l = t->link;
    list_remove(&t->all);
    if (c)
        l->events->tunnel(l, tunnel_introduce(t, c));
    else if (link_problem_is_due(&l->masters->problem, err->text, uv_now(l->masters->loop)))
        trace_warn("node", "%s cannot open a tunnel to master %s: %s", l->name, address, err->text);
}

void link_tunnels_dial(struct master_link *l, const struct uid *ticket)
{
    struct masters *m = l->masters;
    struct tunnel_dial *t = mem_new(struct tunnel_dial);
    struct master_dial_options options = {.loop = m->loop,
                                          .tls = m->tls,
                                          .address = link_address(l->link),
                                          .is_tunnel = true,
                                          .done = tunnel_on_dialed,
                                          .arg = t};
    /* A load balancer may pass the first attempt to a master that has just died or is not upgraded yet. */
    while (options.routes.count < 3) {
        struct master_route *route = &options.routes.at[options.routes.count++];
        *route = m->path.route;
        route->connect_ms = TUNNEL_CONNECT_MS;
        route->unacked_ms = 0; /* This timeout would also end a tunnel whose client pauses. */
    }
    t->link = l;
    t->ticket = *ticket;
    list_push(&m->tunnel_dials, &t->all);
    t->dial = master_dial_start(&options);
}

void link_tunnels_cancel(struct masters *m)
{
    for (struct list *it; (it = list_shift(&m->tunnel_dials));) {
        struct tunnel_dial *t = container_of(it, struct tunnel_dial, all);
        master_dial_cancel(t->dial);
        mem_free(t);
    }
}
