/* Decides which agent owns a node. Two agents with the same node name would both run the node's pods, so the masters
 * accept one and reject the other. This code does no I/O.
 *
 * An agent is identified by the ID of its directory and the boot ID of its machine. After a restart, it has the same
 * two IDs. After a reboot, it has a new boot ID, and its old connection may appear alive for a while. The Node's status
 * records the last owner, so a new leader knows the owner too, and tells its reboot from a clone by the Node's address.
 * A clone of a running machine has the same two IDs, and can be detected only because the owner's connection is still
 * alive (remotes_rival.c). */
#pragma once

#include "proto/object/object.h"

struct node_agent {
    /* The ID of the agent's directory or process, or empty if the agent did not send one. */
    char id[40];
    /* The boot ID of the agent's machine, or empty if the agent did not send one. */
    char boot[40];
    char address[64]; /* The address from which the agent connects. */
};

void node_agent_set(struct node_agent *a, struct str id, struct str boot, struct str address);
/* Fills in `out` with the agent that the Node's status records. Values that the status lacks are left empty. */
void node_agent_recorded(const struct object *node, struct node_agent *out);

/* Returns whether the two agents connect from the same IP address. */
bool node_agents_share_host(const struct node_agent *a, const struct node_agent *b);

enum node_claim {
    CLAIM_GRANTED, /* The new agent may run the node. */
    /* The new agent is probably the owner after a reboot, but it could be a clone. The leader checks whether the old
     * connection is alive, and tells the new agent to retry shortly. */
    CLAIM_MAYBE_REBOOTED,
    CLAIM_REFUSED, /* Another agent runs the node, so the new agent is rejected. */
};
/* What the leader knows about the current owner of a node. */
struct node_claimed {
    /* The agent that is currently connected for the node, or NULL. */
    const struct node_agent *connected;
    bool heard; /* The connected agent has sent a message recently. */
    /* The connected agent recently displaced a live connection, or a clone of it is known to exist. */
    bool contested;
    bool left; /* This leader has seen the last connection of the recorded agent close. */
    const struct object *node; /* The Node object, or NULL if there is none. */
};
/* `status` is the Node status in the new agent's hello, or NULL. */
enum node_claim node_claim(const struct node_agent *new, const struct doc *status,
                           const struct node_claimed *by);
