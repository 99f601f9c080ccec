/* Which agent runs a node. Two agents with one node's name would each run its pods, so the masters
 * obey one and refuse the other. Pure.
 *
 * An agent is known by its directory, and by the boot id of its machine. It comes back after a
 * restart under both, and after a reboot under a new boot id; then its old connection may look alive
 * for a while. The Node object's status names the last owner, so a new leader knows it too. A copy of
 * a running machine has both ids, and shows only by the owner's connection being alive (remotes_rival.c). */
#ifndef LOGSHIP_ACTORS_REMOTE_NODES_NODE_OWNER_H
#define LOGSHIP_ACTORS_REMOTE_NODES_NODE_OWNER_H

#include "proto/object/object.h"

struct node_agent {
    char id[40];      /* of its directory, or of its process; empty: it does not say */
    char boot[40];    /* boot id of its machine; empty likewise */
    char address[64]; /* from which it connects */
};

void node_agent_set(struct node_agent *a, struct str id, struct str boot, struct str address);
/* The agent that the Node's status names; empty texts where it names none. */
void node_agent_recorded(const struct object *node, struct node_agent *out);

/* Whether they connect from the same IP address. */
bool node_agents_share_host(const struct node_agent *a, const struct node_agent *b);

enum node_claim {
    CLAIM_TAKES,   /* it may run the node */
    CLAIM_REBOOTS, /* probably the same agent on a rebooted machine, or else a copy of it: ask whether
                      the old connection is alive, and let the agent try again at once */
    CLAIM_REFUSED, /* another agent runs the node */
};
struct node_claimed {
    const struct node_agent *connected; /* the agent that is connected, or NULL */
    bool heard;                         /* it has spoken lately */
    bool contested; /* it has lately displaced a live connection, or a copy of it is known */
    bool left;      /* this leader has seen the end of the recorded agent's last connection */
    const struct object *node; /* NULL: there is no Node object */
};
enum node_claim node_claim(const struct node_agent *new, const struct node_claimed *by);

#endif
