#include "master/process/reach_watch.h"

#include "actors/remote_nodes/remotes_walk.h"
#include "api/server/advice.h"
#include "base/backoff.h"
#include "master/core.h"
#include "net/conn/conn.h"
#include "proto/node/join_token.h"
#include "proto/node/kubelet.h"
#include "proto/node/tunnel.h"

#include <stdio.h>

/* A single failure may just be a restart, so a port is reported only after FAILURES_REPORTED consecutive failures. */
enum { PROBE_MS = 2000, ROUND_MS = 5000, RETRY_MS = 1000, FAILURES_REPORTED = 3, AWAITED_MS = 500 };
/* A port that stays open is probed less and less often, because each probe wakes both masters. */
enum { OPEN_PAUSE_MAX_MS = 30 * 1000 };

static void probe_on_open(struct conn *c)
{
    ((struct port_probe *)conn_owner(c))->has_opened = true;
    conn_abort(c, E_CLOSED, "the port is open");
}

static void probe_on_closed(struct conn *c, const struct error *reason)
{
    struct port_probe *p = conn_owner(c);
    p->is_running = false;
    p->failures = p->has_opened ? 0 : p->failures + 1;
    p->reason = *reason;
    if (p->failures && p->pause_ms) p->due_ms -= p->pause_ms - RETRY_MS;
}

static void probe_tick(struct reach_watch *w, struct port_probe *p, uint64_t now_ms)
{
    static const struct conn_events events = {.open = probe_on_open, .closed = probe_on_closed};
    if (p->is_running || now_ms < p->due_ms) return;
    p->is_running = true;
    p->has_opened = false;
    p->pause_ms = p->failures ? 0 : backoff_after(ROUND_MS, OPEN_PAUSE_MAX_MS, p->pause_ms);
    p->due_ms = now_ms + (p->failures ? RETRY_MS : p->pause_ms);
    conn_connect(w->loop, &(struct conn_target){.address = p->address, .handshake_ms = PROBE_MS},
                 &events, p);
}

static bool is_loopback(const char *address)
{
    struct ip ip;
    struct str host = address_host(address);
    return str_is(host, "localhost") || (ip_parse(host, &ip) && ip_is_loopback(ip));
}

static void watch_master(struct reach_watch *w, struct core *core, unsigned slot, struct buf *lines)
{
    static const char *const users[] = {"clients", "nodes"};
    const struct member *other = members_get(&core->members, slot);
    bool is_own = slot == core->members.self, runs = is_own || (other && other->up && other->known);
    const struct peer_status *f = other ? &other->peer_status : &core->members.own;
    const char *const addresses[] = {f->api_address, f->node_address};
    for (size_t i = 0; i < COUNT_OF(users); i++) {
        struct port_probe *p = &w->masters[slot - 1][i];
        /* A loopback address of another machine cannot be probed from here. */
        if (!runs || !addresses[i][0] ||
            (!is_own && is_loopback(addresses[i]) &&
             !is_loopback(quorum_seat(core->quorum, slot).address))) {
            p->failures = 0;
            p->due_ms = p->pause_ms = 0;
            continue;
        }
        if (strcmp(p->address, addresses[i]) != 0) {
            snprintf(p->address, sizeof p->address, "%s", addresses[i]);
            p->due_ms = p->pause_ms = 0;
        }
        probe_tick(w, p, core_now_ms(core));
        if (p->failures < FAILURES_REPORTED) continue;
        const char *name = core_member_name(core, slot);
        advice_put_problem(lines, ADVICE(ADVICE_OPEN_MASTER_PORT, .subject = name),
                           "the port of %s for %s at %s cannot be reached (%s)", name, users[i],
                           p->address, p->reason.text);
    }
}

/* Sets the address to probe, or returns false if the node has no server to probe or opens tunnels to it. A node on
 * this machine is probed only at a loopback address: it may advertise the address of a network device that does not
 * exist yet, and a connection to that address would leave the machine. */
static bool node_probe_aim(struct node_probe *n, struct core *core)
{
    const char *agent = remotes_agent_address(core->remotes, n->name);
    const struct object *node =
        agent ? world_get(core->world, kind_node, NULL, istr_str(n->name)) : NULL;
    buf_auto struct buf address = BUF_INIT;
    struct error err = {0};
    if (!node || tunnel_fingerprint(node).n || node_server_address(node, &address, &err))
        return false;
    if ((!agent[0] || is_loopback(agent)) && !is_loopback(address.data)) return false;
    snprintf(n->port.address, sizeof n->port.address, "%s", address.data);
    return true;
}

static void watch_nodes(struct reach_watch *w, struct core *core, struct buf *lines)
{
    uint64_t now_ms = core_now_ms(core);
    struct node_probe *vacant = NULL;
    for (struct node_probe *n = w->nodes; n < w->nodes + REACH_NODES_MAX; n++) {
        if (n->name && !n->port.is_running && (n->port.has_opened || !node_probe_aim(n, core)))
            n->name = NULL;
        if (!n->name) {
            vacant = n;
            continue;
        }
        probe_tick(w, &n->port, now_ms);
        if (n->port.failures < FAILURES_REPORTED) continue;
        advice_put_problem(lines, ADVICE(ADVICE_OPEN_NODE_PORT),
                           "the server of node %s at %s cannot be reached (%s), so logs, exec and "
                           "webhooks of its pods fail",
                           n->name, n->port.address, n->port.reason.text);
    }
    if (!vacant || now_ms < w->round_due_ms) return;
    w->last_node = remotes_after(core->remotes, w->last_node);
    if (!w->last_node) w->round_due_ms = now_ms + ROUND_MS;
    for (size_t i = 0; i < REACH_NODES_MAX; i++)
        if (w->nodes[i].name == w->last_node) return;
    *vacant = (struct node_probe){.name = w->last_node};
}

/* Reports the nodes that have not connected to this leader yet. After a restore or an election, their Node status does
 * not show this, because nodes stay Ready for a grace period whether or not they find the leader. */
static void watch_awaited_nodes(struct reach_watch *w, struct core *core)
{
    struct peer_status *own = &core->members.own;
    buf_auto struct buf names = BUF_INIT;
    if (own->awaited_nodes && core_now_ms(core) < w->awaited_due_ms) return;
    w->awaited_due_ms = core_now_ms(core) + AWAITED_MS;
    size_t count = controllers_awaited_nodes(core->controllers, &names);
    if (count != own->awaited_nodes) members_changed(&core->members);
    own->awaited_nodes = count;
    if (!count)
        health_problem_clear(&core->health_problems, HEALTH_AWAITED_NODES);
    else
        health_problem_set(&core->health_problems, HEALTH_AWAITED_NODES, HEALTH_TRANSIENT,
                           ADVICE(ADVICE_RECONNECT_NODES),
                           "%zu node%s not reconnected since this master became leader: %s", count,
                           count > 1 ? "s have" : " has", names.data);
}

void reach_watch_tick(struct reach_watch *w, struct core *core)
{
    buf_auto struct buf masters = BUF_INIT, nodes = BUF_INIT;
    for (unsigned slot = 1; slot <= core->members.count && slot <= GATE_MEMBERS_MAX; slot++)
        watch_master(w, core, slot, &masters);
    health_problem_set_lines(&core->health_problems, HEALTH_MASTER_PORTS, HEALTH_NOTICE,
                             buf_str(&masters));
    watch_nodes(w, core, &nodes);
    health_problem_set_lines(&core->health_problems, HEALTH_NODE_PORTS, HEALTH_NOTICE,
                             buf_str(&nodes));
    watch_awaited_nodes(w, core);
}
