/* The leader's side of a tunnel (proto/node/tunnel.h): it pairs a master's request with the connection that the node
 * opens in response.
 *
 * The two connections and the node's link may each belong to a different edge thread. The request therefore reaches the
 * link through the core, and the two connections are joined through a socket pair. */
#include "master/nodes/node_gateway_internal.h"

#include "actors/remote_nodes/remotes_tunnel.h"
#include "net/conn/conn.h"

#include <pthread.h>
#include <sodium.h>
#include <unistd.h>

enum {
    TUNNEL_POLL_MS = 200,
    /* The longest wait for a node. It ends before the gateway closes a connection that has sent no hello. */
    TUNNEL_PATIENCE_MS = 9000,
    TUNNELS_WAITING_MAX = 4096,
};

/* A request that waits for its node. It belongs to the thread of the requesting link. */
struct node_tunnel {
    struct node_link *master; /* The requesting link, or NULL once the request has ended. */
    struct gate *gate;
    struct remotes *remotes;
    struct gate_query query;
    /* While the query runs, the core thread writes `outlook` and the link in `request`. */
    struct tunnel_request request;
    enum tunnel_outlook outlook;
    uv_timer_t poll;
    uint64_t end_ms;
    /* The thread that claims the ticket posts this task, after setting `fd` to the node's end or to an error. */
    struct inbox_task dialed;
    int fd;
    /* The timer, the ticket and a running query each hold a reference. */
    unsigned refs;
    char node[];
};

/* Maps the tickets that have not been claimed to their requests, for all edge threads. */
static struct map tickets;
static pthread_mutex_t tickets_lock = PTHREAD_MUTEX_INITIALIZER;

static bool ticket_add(struct node_tunnel *t)
{
    pthread_mutex_lock(&tickets_lock);
    bool fits = tickets.count < TUNNELS_WAITING_MAX;
    if (fits) map_put(&tickets, &t->request.ticket, sizeof t->request.ticket, t);
    pthread_mutex_unlock(&tickets_lock);
    return fits;
}

/* Removes the ticket if it was issued to this node, and returns its request with the ticket's reference. */
static struct node_tunnel *ticket_claim(const struct uid *ticket, struct str node)
{
    pthread_mutex_lock(&tickets_lock);
    struct node_tunnel *t = map_get(&tickets, ticket, sizeof *ticket);
    if (t && !str_is(node, t->node)) t = NULL;
    if (t) map_del(&tickets, ticket, sizeof *ticket);
    pthread_mutex_unlock(&tickets_lock);
    return t;
}

static void tunnel_unref(struct node_tunnel *t)
{
    if (--t->refs == 0) mem_free(t);
}

static void tunnel_on_timer_closed(uv_handle_t *handle)
{
    tunnel_unref(container_of((uv_timer_t *)handle, struct node_tunnel, poll));
}

void node_tunnel_cancel(struct node_link *nl)
{
    struct node_tunnel *t = nl->tunnel;
    if (!t) return;
    nl->tunnel = NULL;
    t->master = NULL;
    if (ticket_claim(&t->request.ticket, str_of(t->node))) t->refs--;
    uv_close((uv_handle_t *)&t->poll, tunnel_on_timer_closed);
}

/* Responds with a refuse or redirect message. It is not logged, because the master reports it to its client. */
static void tunnel_decline(struct node_link *nl, enum node_message_type type, const char *why)
{
    node_tunnel_cancel(nl);
    node_link_send(nl, &(struct node_message){.type = type, .text = str_of(why)});
    nl->closing = true;
    link_close(nl->link, E_CLOSED, why);
}

/* --- waiting for the node --- */

static void tunnel_poll(uv_timer_t *timer)
{
    struct node_tunnel *t = container_of(timer, struct node_tunnel, poll);
    t->refs++;
    gate_query(t->gate, &t->query);
}

static void tunnel_on_core(struct gate_query *q, struct system *s)
{
    (void)s;
    struct node_tunnel *t = container_of(q, struct node_tunnel, query);
    t->outlook = remotes_request_tunnel(t->remotes, &t->request);
}

static void tunnel_on_outlook(struct gate_query *q, int status)
{
#define NOT_CONNECTED                                                                              \
    "its agent is not connected to the masters: start the agent, or see in its log why it "        \
    "cannot connect"
    static const struct {
        bool waits;
        const char *why;
    } outlooks[] = {
        [TUNNEL_ASKED] = {.waits = true,
                          .why = "its agent does not respond to the masters: check the node's "
                                 "network and the agent's log"},
        [TUNNEL_AWAITED] = {.waits = true, .why = NOT_CONNECTED},
        [TUNNEL_NODE_LOST] = {.why = NOT_CONNECTED},
        [TUNNEL_UNSUPPORTED] = {.why = "its agent does not support tunnels: upgrade the agent"},
        [TUNNEL_NOT_LEADER] = {.why = "not the leader"},
    };
#undef NOT_CONNECTED
    struct node_tunnel *t = container_of(q, struct node_tunnel, query);
    enum tunnel_outlook outlook = status ? TUNNEL_NOT_LEADER : t->outlook;
    if (t->master && outlooks[outlook].waits && uv_now(t->poll.loop) < t->end_ms)
        uv_timer_start(&t->poll, tunnel_poll, TUNNEL_POLL_MS, 0);
    else if (t->master)
        tunnel_decline(t->master,
                       outlook == TUNNEL_NOT_LEADER ? NODE_MESSAGE_REDIRECT : NODE_MESSAGE_REFUSE,
                       outlooks[outlook].why);
    tunnel_unref(t);
}

/* --- joining the two connections --- */

/* Tells the master that its tunnel is open, and returns the connection. Returns NULL if it is shared. */
static struct conn *tunnel_announce(struct node_link *nl)
{
    node_link_send(nl, &(struct node_message){.type = NODE_MESSAGE_TUNNEL_OPEN});
    return gateway_detach(nl);
}

static void tunnel_on_dialed(struct inbox_task *task)
{
    struct node_tunnel *t = container_of(task, struct node_tunnel, dialed);
    bool usable = t->master && !t->master->closing && t->fd >= 0;
    struct conn *c = usable ? tunnel_announce(t->master) : NULL;
    if (c)
        conn_join_socket(c, t->fd);
    else if (t->fd >= 0)
        close(t->fd);
    if (t->master)
        tunnel_decline(t->master, NODE_MESSAGE_REFUSE,
                       "the leader cannot relay the tunnel: raise its limit of open files");
    tunnel_unref(t);
}

void node_tunnel_dialed(struct node_link *nl, const struct node_message *m)
{
    struct node_tunnel *t = ticket_claim(&m->uid, m->name);
    struct conn *c = t ? gateway_detach(nl) : NULL;
    if (!c) tunnel_decline(nl, NODE_MESSAGE_REFUSE, "no master is waiting for this tunnel");
    if (!t) return;
    t->fd = c ? conn_join_pair(c, NULL) : E_INVALID;
    inbox_post(t->query.home, &t->dialed);
}

void node_tunnel_request(struct node_link *nl, const struct node_message *m)
{
    const struct node_gateway_options *o = &nl->gateway->options;
    struct node_tunnel *t = mem_zalloc(sizeof *t + m->name.n + 1);
    memcpy(t->node, m->name.p, m->name.n);
    t->master = nl;
    t->gate = o->gate;
    t->remotes = o->remotes;
    t->query = (struct gate_query){.home = o->home,
                                   .freshness = FRESH_ANY,
                                   .on_core = tunnel_on_core,
                                   .done = tunnel_on_outlook};
    t->request.node = t->node;
    randombytes_buf(&t->request.ticket, sizeof t->request.ticket);
    t->end_ms = uv_now(o->loop) +
                (m->patience_ms < TUNNEL_PATIENCE_MS ? m->patience_ms : TUNNEL_PATIENCE_MS);
    t->dialed.run = tunnel_on_dialed;
    t->refs = 2;
    if (!ticket_add(t)) {
        mem_free(t);
        tunnel_decline(nl, NODE_MESSAGE_REFUSE,
                       "too many tunnels are waiting for their nodes: try again");
        return;
    }
    nl->tunnel = t;
    uv_timer_init(o->loop, &t->poll);
    tunnel_poll(&t->poll);
}
