/* Reports the ports that this master cannot reach as health problems. Every master probes the masters' ports for
 * clients and for nodes. The leader also probes the nodes' servers, and reports nodes that have not connected to it
 * yet. At most one additional node is probed per heartbeat, so the cost does not grow with the cluster. Use it only on
 * the core thread. */
#pragma once

#include "actors/system/gate_status.h"
#include "master/members/peer_status.h"

struct core;
struct uv_loop_s;

struct port_probe {
    char address[PEER_ADDRESS_MAX];
    bool is_running, has_opened;
    unsigned failures; /* The number of consecutive failures. */
    uint64_t due_ms;
    uint64_t pause_ms; /* The time from the last probe to due_ms, or 0 if that probe was a retry. */
    struct error reason;
};

/* The maximum number of nodes that are probed or reported at a time. */
enum { REACH_NODES_MAX = 8 };
struct reach_watch {
    struct uv_loop_s *loop;
    /* For each member slot, the probes of the port for clients and of the port for nodes. */
    struct port_probe masters[GATE_MEMBERS_MAX][2];
    struct node_probe {
        istr name; /* The node's name, or NULL if this entry is free. */
        struct port_probe port;
    } nodes[REACH_NODES_MAX];
    istr last_node; /* The node that was picked last in the current round over all nodes. */
    uint64_t round_due_ms, awaited_due_ms;
};
void reach_watch_tick(struct reach_watch *w, struct core *core);
