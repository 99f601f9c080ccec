/* Reports what this master cannot reach: the ports of masters for clients and nodes, and on the leader the servers of
 * nodes and the nodes that have not connected yet. It opens at most one connection to a new node in each heartbeat, so
 * the cost does not grow with the cluster. Core's thread. */
#ifndef LOGSHIP_MASTER_PROCESS_REACH_WATCH_H
#define LOGSHIP_MASTER_PROCESS_REACH_WATCH_H

#include "actors/system/gate_status.h"
#include "master/members/peer_status.h"

struct core;
struct uv_loop_s;

struct port_probe {
    char address[PEER_ADDRESS_MAX];
    bool is_running, has_opened;
    unsigned failures; /* in a row */
    uint64_t due_ms;
    struct error reason;
};

enum { REACH_NODES_MAX = 8 }; /* that are being tried, or are reported, at a time */
struct reach_watch {
    struct uv_loop_s *loop;
    struct port_probe masters[GATE_MEMBERS_MAX]
                             [2]; /* by slot: the port for clients, and that for nodes */
    struct node_probe {
        istr name; /* NULL: this place is free */
        struct port_probe port;
    } nodes[REACH_NODES_MAX];
    istr last_node; /* of the current round through all nodes */
    uint64_t round_due_ms, awaited_due_ms;
};
void reach_watch_tick(struct reach_watch *w, struct core *core);

#endif
