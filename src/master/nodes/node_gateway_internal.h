/* The internals of the node gateway, shared by node_gateway.c (the listener, the links and the exchange with the core),
 * node_link.c (the protocol with one node), node_access.c (the nodes' access to the API) and node_tunnel.c (tunnels
 * from masters to nodes). */
#pragma once

#include "base/rate_limit.h"
#include "master/nodes/node_gateway.h"
#include "master/nodes/node_tokens.h"
#include "net/link/link.h"

#include <uv.h>

/* Limits on the number of reports from all nodes that are waiting for the core, not counting heartbeats. Above
 * REPORTS_HOLD, nodes that share a connection are asked to send fewer. Above REPORTS_MAX, a node that sends another
 * report is disconnected. */
enum { REPORTS_HOLD = 8 * 1024, REPORTS_MAX = 64 * 1024 };

struct node_link {
    struct list all;
    struct node_gateway *gateway;
    struct link *link;
    uint64_t id, heard_ms;
    istr name;      /* The node's name, or NULL until its hello has been accepted. */
    uint64_t epoch; /* The epoch of the certificate with which the node has connected, or 0. */
    /* Links the node into gateway->beating while its heartbeat is waiting for the core. */
    struct list beating;
    struct usage_report *usage; /* The usage report of the waiting heartbeat, or NULL. */
    bool wants_api, is_welcomed, closing;
    /* The state of a connection that began as a spare (node/link/link_spares.h), until the node's first heartbeat. */
    enum { SPARE_NONE, SPARE_KEPT, SPARE_CALLED } spare;
    /* Limits how often a rejected report is logged, here and on the node. */
    struct rate_limit refusals;
    uint64_t renew_ms; /* When the node needs a new API token, or 0 if it has none. */
    /* The value of options.generation when the node was last granted API access. */
    unsigned generation;
    /* The tunnel that a master has requested on this connection, or NULL. */
    struct node_tunnel *tunnel;
};

/* A cache entry for a recently decrypted Secret, since many pods of one service account need the same Secret. The cache
 * is cleared at every sweep, so that plaintext does not stay in memory for long. */
struct opened {
    struct object *secret; /* The exact version of the Secret that was decrypted. */
    struct doc *clear;
};
enum { OPENED_SLOTS = 16 };

struct node_gateway {
    struct node_gateway_options options;
    struct remote_edge edge;
    struct node_tokens *tokens;
    struct link_listener *listener;
    struct list links;
    struct map by_id; /* Maps a link ID to its struct node_link. */
    uint64_t last_id;
    /* The reports that are waiting for the core, starting at index report_first. */
    struct remote_report *reports;
    size_t report_first, report_count, report_cap;
    /* The nodes whose heartbeats are waiting for the core. Heartbeats may overtake other reports. */
    struct list beating;
    size_t beats; /* The length of `beating`. */
    bool crowded; /* The core has signaled that it has too many reports to handle. */
    bool leads;   /* The core has signaled that this master is the leader. */
    /* The number of batches that were posted to the core and are not done yet. */
    unsigned batches;
    uv_check_t check;
    size_t unswept; /* The number of links that an interrupted sweep has yet to check. */
    uv_timer_t sweep;
    /* The number of libuv handles, plus the listener, that are not closed yet. */
    unsigned handles;
    struct buf frame; /* A buffer that is reused for each outgoing frame. */
    struct opened opened[OPENED_SLOTS];
    bool stopping, detached;
    void (*stopped)(void *arg);
    void *stopped_arg;
};

/* Queues a report from this node and returns it for the caller to fill in. It is sent to the core after this event loop
 * iteration. */
struct remote_report *gateway_report(struct node_link *nl, int type);
/* Queues a heartbeat for the core, replacing any heartbeat of this node that is still waiting. Takes ownership of the
 * reference to `usage`, which may be NULL. */
void gateway_beat(struct node_link *nl, struct usage_report *usage);
static inline size_t gateway_waiting(const struct node_gateway *g)
{
    return g->report_count - g->report_first;
}

/* Removes the link from the gateway, frees it, and returns its connection, on which the caller must set an owner. It
 * does nothing and returns NULL if the link shares its connection with others. */
struct conn *gateway_detach(struct node_link *nl);

void node_link_on_frame(struct link *link, const void *bytes, size_t n);
void node_link_deliver(struct node_link *nl, const struct remote_message *message);
/* Closes a spare connection and returns false if a new handshake might not authenticate its peer. */
bool node_link_check_spare(struct node_link *nl);
void node_link_clear_secret_cache(struct node_gateway *g);
void node_link_send(struct node_link *nl, const struct node_message *m);

/* Sends a token and the API addresses to a node that has been welcomed, if the node has requested API access. */
void node_access_grant(struct node_link *nl);
/* Sends the node a new token well before its old one expires, or when the addresses or keys have changed. */
void node_access_renew(struct node_link *nl, uint64_t now_ms);

/* Handles a master's tunnel_request. It responds once the node has dialed, or is known not to. */
void node_tunnel_request(struct node_link *nl, const struct node_message *m);
/* Handles tunnel_dialed from an authenticated node. It may free `nl`. */
void node_tunnel_dialed(struct node_link *nl, const struct node_message *m);
/* Withdraws the link's request for a tunnel, if it has one. */
void node_tunnel_cancel(struct node_link *nl);
