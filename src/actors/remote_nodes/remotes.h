/* Remotes: the connections of the core to the agents of nodes.
 *
 * A subscriber with one index, node -> pods, which is up to date on every master; only the leader
 * talks to nodes. It turns committed changes into messages for the node that they concern, and
 * reports of nodes into commands. Nodes connect to edges (an edge is one thread's listener,
 * src/master/nodes/node_gateway.h); the core and an edge exchange batches: at most one each way per
 * turn, for any number of pods.
 *
 * Heartbeats go to the node lifecycle controller, and the use of CPU and memory that they carry to
 * system_usage; neither goes into the log. A closed link means nothing by itself: the node
 * reconnects, or its heartbeats stay away. Core thread only, except remote_batch_free. */
#ifndef LOGSHIP_ACTORS_REMOTE_NODES_REMOTES_H
#define LOGSHIP_ACTORS_REMOTE_NODES_REMOTES_H

#include "actors/remote_nodes/node_owner.h"
#include "actors/system/system.h"
#include "proto/node/node_message.h"
#include "proto/node/usage.h"

/* An annotation of Nodes, by which an operator lets a node obey masters that know less than it has
 * seen, up to this revision (node/link/masters_seen.h). */
#define NODE_FORGET_REVISION "node.logship/forget-revision"

struct remotes;

struct remotes_options {
    struct system *system;
    unsigned heartbeat_ms; /* the interval that nodes are given; 0: 10,000 */
    /* The address of the leader for nodes ("host:port"); NULL: unknown. */
    const char *(*leader)(void *ctx);
    void *ctx;
    void (*beat)(void *beats, istr node, uint64_t now_ms); /* a heartbeat of a node's agent */
    void *beats;
};
struct remotes *
remotes_new(const struct remotes_options *options); /* subscribes to the system's world */
void remotes_free(struct remotes *r);

/* Messages from the core to an edge. A reference: a config map or secret that the pod uses. */
struct remote_reference {
    const struct kind *kind;
    struct str name;       /* points into the pod's body */
    struct object *object; /* a reference, or NULL: there is none */
};
struct remote_message {
    enum node_message_type type;
    uint64_t link;
    bool closes; /* close the link after this one */
    unsigned heartbeat_ms, retry_ms;
    uint64_t revision, forget; /* welcome */
    struct uid uid;            /* welcome: of the namespace kube-system, or zero */
    struct object *pod;        /* a reference, or NULL */
    struct doc *node;          /* welcome: the body of the Node; a reference, or NULL */
    char *services, *pods;     /* welcome: the ranges of Services and of pods; owned, or NULL */
    struct remote_reference *references;
    size_t reference_count;
    char *address, *text; /* owned, or NULL */
};
struct remote_batch {
    struct inbox_task task;
    struct remote_edge *edge;
    struct remote_message *items;
    size_t count, cap;
    bool crowded; /* too many reports wait to be recorded: the edge should read fewer */
};
void remote_batch_free(struct remote_batch *b); /* any thread */

/* An edge, embedded in the gateway. */
struct remote_edge {
    struct list link;
    struct inbox *home;
    void (*deliver)(struct remote_edge *e,
                    struct remote_batch *b); /* home thread; takes the batch */
    struct remote_batch *open;               /* the core's: messages for the next flush */
    bool crowded;                            /* the core's: as the edge was last told */
};
void remotes_attach(struct remotes *r, struct remote_edge *e);
void remotes_detach(struct remotes *r, struct remote_edge *e); /* its nodes count as disconnected */

/* Edge to core. `type` is one of the node-to-master messages, or REPORT_CLOSED. */
enum { REPORT_CLOSED = 0 };
struct remote_report {
    int type;
    uint64_t link;
    istr node, ns;
    char *name; /* owned */
    struct uid uid;
    uint64_t revision;
    struct doc *body, *status; /* references, or NULL */
    bool wants_ranges;         /* hello: the node needs pod ranges */
    char *flaw;                /* hello: why no node can be created from the body; owned, or NULL */
    struct node_agent *agent;  /* hello: who connects; owned, or NULL */
    struct usage_report *usage; /* heartbeat: a reference without its times, or NULL */
};
/* Takes over what the reports own, but not the array. */
void remotes_report(struct remotes *r, struct remote_edge *e, struct remote_report *reports,
                    size_t count);
void remote_report_free(struct remote_report *report); /* any thread: drops what it owns */

/* Nodes wait to be told of their pods: the next turn should come at once. */
bool remotes_have_work(const struct remotes *r);
/* The number of connected nodes. */
size_t remotes_connected(const struct remotes *r);

#endif
