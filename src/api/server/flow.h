/* Flow control, which keeps one client from starving the others.
 *
 * As in Kubernetes' API Priority and Fairness, a request takes a seat before any work is done for it, and releases the
 * seat when it finishes. Each priority level has separate seats for each of four request classes. Within a level, one
 * flow (a user, or all service accounts of a namespace) can hold only a limited number of seats. When all seats are
 * taken, the next free one goes to the flow that holds the fewest, so fairness depends on how long seats are held and
 * not on the number of requests. A request without a seat waits in its flow's short queue for a bounded time. It is
 * rejected with 429 if the queue is full or the time runs out. Streams, such as watches and logs, have separate seats
 * and never wait.
 *
 * This module uses no sockets and no clock. It is single-threaded, and every call takes constant time. */
#pragma once

#include "base/list.h"
#include "base/str.h"

#include <stdint.h>

enum flow_class { FLOW_READ, FLOW_LIST, FLOW_WRITE, FLOW_STREAM, FLOW_CLASSES };

enum flow_level {
    FLOW_EXEMPT,   /* Members of system:masters, who have no limits. */
    FLOW_SYSTEM,   /* Nodes, and schedulers and controllers that run outside the masters. */
    FLOW_WORKLOAD, /* Service accounts outside kube-system. */
    FLOW_USERS,    /* All other clients. */
    FLOW_LEVELS
};

struct flow_client {
    enum flow_level level;
    struct str key; /* Identifies the flow. It points into the user name. */
};
/* Returns the level and flow of a user. `masters` says that the user is in the group system:masters. */
struct flow_client flow_client_of(struct str user, bool masters);

struct flow_limits {
    unsigned seats;    /* The number of seats in each level. */
    unsigned per_flow; /* The number of seats that one flow may hold. */
    unsigned queue;    /* The number of requests of one flow that may wait. */
    unsigned wait_ms;
};
extern const struct flow_limits flow_limits_default[FLOW_CLASSES];

struct flow;
struct flows;

/* A request's seat, or its place in a queue. A zeroed ticket holds neither. A ticket must not be moved in memory while
 * it holds one. */
struct flow_ticket {
    /* Links a seated ticket into its pool, and a waiting ticket into its flow's queue. */
    struct list link;
    struct list by_age; /* Links a waiting ticket into its pool's list, oldest first. */
    struct flow *flow;  /* The ticket's flow, or NULL if it holds nothing. */
    bool seated;
    uint64_t since_ms;
};

/* A callback for a ticket that had to wait. `seated` is called when the ticket gets a seat. `timed_out` is called when
 * it has waited too long, and has already left the queue. Callbacks may call flow_enter and flow_leave. */
typedef void flow_callback(struct flow_ticket *t);
/* `limits` is an array with one element per class, and must outlive the result. */
struct flows *flows_new(const struct flow_limits *limits, flow_callback *seated,
                        flow_callback *timed_out);
/* Frees the flows. Tickets lose their seats and queue places without a callback. */
void flows_free(struct flows *f);
/* Times out the tickets that have waited too long. */
void flows_tick(struct flows *f, uint64_t now_ms);

enum flow_verdict { FLOW_SEATED, FLOW_QUEUED, FLOW_REFUSED };
enum flow_verdict flow_enter(struct flows *f, const struct flow_client *client,
                             enum flow_class class, struct flow_ticket *t, uint64_t now_ms);
/* Releases the ticket's seat or queue place, if it has one, and gives a freed seat to a waiting ticket. */
void flow_leave(struct flow_ticket *t);
