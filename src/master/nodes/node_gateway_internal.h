/* Shared by node_gateway.c (listener, links, exchange with the core), node_link.c (the protocol with
 * one node) and node_access.c (the nodes' access to the API). */
#ifndef LOGSHIP_MASTER_NODES_NODE_GATEWAY_INTERNAL_H
#define LOGSHIP_MASTER_NODES_NODE_GATEWAY_INTERNAL_H

#include "base/rate_limit.h"
#include "master/nodes/node_gateway.h"
#include "master/nodes/node_tokens.h"
#include "net/link/link.h"

#include <uv.h>

/* Reports of all nodes that wait for the core, without heartbeats. Above the first figure, nodes that
 * share connections are asked for fewer; above the second, a node that sends more is disconnected. */
enum { REPORTS_HOLD = 8 * 1024, REPORTS_MAX = 64 * 1024 };

struct node_link {
    struct list all;
    struct node_gateway *gateway;
    struct link *link;
    uint64_t id, heard_ms;
    istr name;                  /* NULL until its hello was accepted */
    struct list beating;        /* in gateway->beating: its heartbeat waits for the core */
    struct usage_report *usage; /* of that heartbeat, or NULL */
    bool wants_api, closing;
    struct rate_limit refusals; /* of single reports, that both logs tell of */
    uint64_t renew_ms;          /* when it needs a new token for the API; 0: it has none */
    unsigned generation;        /* of its access */
};

/* A Secret that was decrypted recently: many pods of one service account need the same one. Dropped
 * at the next sweep, so that no plaintext stays in memory for long. */
struct opened {
    struct object *secret; /* the exact version */
    struct doc *clear;
};
enum { OPENED_SLOTS = 16 };

struct node_gateway {
    struct node_gateway_options options;
    struct remote_edge edge;
    struct node_tokens *tokens;
    struct link_listener *listener;
    struct list links;
    struct map by_id; /* id -> node_link */
    uint64_t last_id;
    struct remote_report *reports; /* that wait, from the one at report_first on */
    size_t report_first, report_count, report_cap;
    struct list beating; /* nodes whose heartbeats wait: they may overtake reports */
    size_t beats;        /* how many */
    bool crowded;        /* the core has too many reports to handle */
    unsigned batches;    /* that the core has not taken yet */
    uv_check_t check;
    uv_timer_t sweep;
    unsigned handles; /* uv handles and listener that are not closed yet */
    struct buf frame; /* reused for each frame */
    struct opened opened[OPENED_SLOTS];
    bool stopping, detached;
    void (*stopped)(void *arg);
    void *stopped_arg;
};

/* Adds a report of this node, for the caller to fill in. It goes to the core after this turn. */
struct remote_report *gateway_report(struct node_link *nl, int type);
/* Replaces a heartbeat of the node that still waits. */
void gateway_beat(struct node_link *nl, struct usage_report *usage);
static inline size_t gateway_waiting(const struct node_gateway *g)
{
    return g->report_count - g->report_first;
}

void node_link_on_frame(struct link *link, const void *bytes, size_t n);
void node_link_deliver(struct node_link *nl, const struct remote_message *message);
void node_link_forget_opened(struct node_gateway *g);
void node_link_say(struct node_link *nl, const struct node_message *m);

/* Gives a node that was welcomed access to the API, if it wants it. */
void node_access_grant(struct node_link *nl);
/* Gives it a new token in time before the old one expires. */
void node_access_renew(struct node_link *nl, uint64_t now_ms);

#endif
