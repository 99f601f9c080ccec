/* Shared by remotes.c (the index), remotes_messages.c (messages to nodes), remotes_hello.c (nodes
 * that connect) and remotes_report.c (their other reports). Core thread only. */
#ifndef LOGSHIP_ACTORS_REMOTE_NODES_REMOTES_INTERNAL_H
#define LOGSHIP_ACTORS_REMOTE_NODES_REMOTES_INTERNAL_H

#include "actors/controllers/common/recorder.h"
#include "actors/remote_nodes/remotes.h"

/* An agent with the owner's directory id that has asked for the node while the owner was connected. */
struct rival {
    struct node_agent owner, agent;
    uint64_t heard_ms; /* its last hello */
    bool answered;     /* the owner has sent its status since it was asked for a sign of life */
    int64_t since_s;   /* since when both are known to be alive; 0: that is not known */
};

/* A node: the pods bound to it, and its link while it is connected. Never freed: there is one for
 * each name of a node that was ever seen. */
struct remote {
    struct list known;   /* in remotes.all */
    struct list joining; /* in remotes.joining, or not linked */
    istr name, who;
    struct map pods;          /* uid -> ident (a reference) */
    struct remote_edge *edge; /* NULL: not connected */
    uint64_t link, heard_ms;
    struct node_agent *agent; /* who is connected; NULL: nobody, or it did not say */
    bool left;                /* this leader has seen the end of the last connection */
    uint64_t contested_ms;    /* until then, no agent displaces a live connection unchecked */
    struct rival *rival;      /* owned, or NULL */
};

/* The nodes whose pods use one config map or secret. May hold too many nodes, never too few. */
struct interest {
    char *key;
    size_t key_len;
    struct remote **nodes; /* in the order in which they came */
    size_t count;
    struct map known; /* name -> remote: the same nodes */
};

struct remotes {
    struct subscriber subscriber;
    struct remotes_options options;
    struct world *world;
    struct map by_name; /* istr (its address) -> remote */
    /* By age: messages to all nodes are sent in this order, not in that of addresses. */
    struct list all;
    struct map interests;
    struct list edges;
    struct recorder *recorder;
    size_t connected;
    struct list joining;  /* remotes that were welcomed and do not know their pods yet */
    struct map referring; /* the address of a body that was sent lately -> struct referring */
};

struct remote *remote_of(struct remotes *r, istr name); /* makes it when there is none */
struct object *remotes_pod(struct remotes *r, const struct ident *id); /* borrowed; NULL: removed */

/* remotes_ranges.c: has the masters record pod ranges for the node of this hello, and closes its
 * link; the node says hello again. */
void remotes_request_ranges(struct remotes *r, struct remote_edge *e, struct remote_report *report);
bool node_has_ranges(const struct object *node);

/* remotes_messages.c. Messages wait until remotes_flush. */
struct remote_message *remotes_queue(struct remote_edge *e, uint64_t link,
                                     enum node_message_type type);
void remotes_queue_pod(struct remotes *r, struct remote *remote, struct object *pod);
/* Sends a last message and closes the link; the node counts as disconnected from now on. */
void remotes_disconnect(struct remotes *r, struct remote *remote, enum node_message_type type,
                        const char *text);
void remotes_flush(struct remotes *r);
void remotes_disconnected(struct remotes *r, struct remote *remote); /* its link is gone */
/* What an operator has written into the node's annotation FORGET_REVISION; 0: nothing. */
uint64_t remotes_forget_revision(const struct object *node);
struct interest *interest_find(struct remotes *r, const struct object *need);
void interests_clear(struct remotes *r);
/* When an object gives up this body: erased values must leave the memory. */
void remotes_forget_body(struct remotes *r, const struct doc *body);
void remotes_forget_bodies(struct remotes *r);

/* remotes_rival.c */
bool rival_is_proven(const struct remote *remote);
/* Notes a hello that is refused with CLAIM_REBOOTS, and asks the owner for its status if that is needed. */
void rival_says_hello(struct remotes *r, struct remote *remote, const struct node_agent *agent,
                      uint64_t now_ms);
/* Whether the agent is a known copy, and the owner's connection has only just ended. */
bool rival_must_wait(const struct remotes *r, const struct remote *remote,
                     const struct node_agent *agent, uint64_t now_ms);
/* Forgets a rival that has stopped asking. */
void rival_expire(struct remotes *r, struct remote *remote, uint64_t now_ms);
void rival_forget(struct remote *remote);
/* The owner's status, with the condition that tells of its rival. Takes over the reference. */
struct doc *rival_mark_status(struct remote *remote, struct doc *status);

/* remotes_hello.c */
void remotes_hello(struct remotes *r, struct remote_edge *e, struct remote_report *report,
                   uint64_t now_ms);
/* Sends their pods to nodes that have joined, some at a time. */
void remotes_tell_joined(struct remotes *r);
/* remotes_report.c */
void remotes_report_node(struct remotes *r, struct remote *remote, struct remote_report *report);

#endif
