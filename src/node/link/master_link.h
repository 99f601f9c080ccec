/* A node's connection to the masters. It finds the leader, sends the hello message and heartbeats,
 * and reconnects after each loss, with a back-off. One for each node; all on the loop thread.
 *
 * Messages that are sent while there is no connection are dropped. Only Events are lost by this:
 * after each welcome both sides send all other state again. */
#ifndef LOGSHIP_NODE_MASTER_LINK_H
#define LOGSHIP_NODE_MASTER_LINK_H

#include "base/list.h"
#include "net/link/link.h"
#include "node/identity/identity.h"
#include "node/link/link_problem.h"
#include "node/link/node_token.h"
#include "proto/node/node_message.h"

#include <uv.h>

/* What all connections of this process share: the masters' addresses, and a limit on simultaneous
 * connection attempts. */
struct masters {
    uv_loop_t *loop;
    const char *const *addresses; /* NULL-terminated; borrowed */
    unsigned address_count;
    struct node_token token;
    struct tls_config *tls;
    struct node_identity *identity; /* has the addresses; NULL: the node has no certificate */
    struct known_addresses *known;  /* what `addresses` points into then */
    struct link_pool *pool; /* simulated nodes share connections; NULL: each node has its own */
    char *leader;           /* address of the leader, as far as known; NULL: unknown */
    char boot[40];          /* the machine's boot id */
    unsigned connecting;    /* number of attempts in progress */
    struct list waiting;    /* links that wait until they may connect */
    struct buf frame;       /* reused for each message that is sent */
    struct link_problem problem;
    char renewal[IDENTITY_PROBLEM]; /* why the node's certificate cannot be renewed, or "" */
};
/* As in struct node_options; borrowed. */
struct masters_access {
    const char *const *addresses;
    const char *token, *token_file, *ca_file;
    const char *name, *certificate_file, *masters_file; /* instead of addresses and token */
};
int masters_init(struct masters *m, uv_loop_t *loop, const struct masters_access *access,
                 struct error *err);
void masters_free(struct masters *m);

struct master_link;
struct master_link_events {
    void (*hello)(struct master_link *l, struct node_message *m); /* fills in body and status */
    void (*welcome)(struct master_link *l, const struct node_message *m);
    void (*beat)(struct master_link *l, struct node_message *m); /* fills in usage */
    /* Any other message, as listed in proto/node/node_message.h. */
    void (*message)(struct master_link *l, const struct node_message *m);
    void (*renewal_changed)(struct master_link *l); /* the Node's status should say so */
    void (*stopped)(struct master_link *l);         /* after master_link_stop; may be NULL */
};
struct master_link {
    struct masters *masters;
    const struct master_link_events *events;
    const char *name;    /* of the node; borrowed */
    struct link *link;   /* NULL: not connected */
    struct list waiting; /* in masters->waiting */
    uv_timer_t timer;    /* the next attempt to connect, or the next heartbeat */
    uint64_t heard_ms;   /* when the master sent something last */
    unsigned heartbeat_ms;
    unsigned tries;      /* failed attempts since the last welcome */
    unsigned turn;       /* index of the next address to try */
    unsigned failures;   /* since a master last answered */
    unsigned refused_ms; /* a refusal asked to try again after that time; 0: it did not */
    unsigned away_ms;    /* master_link_leave: for how long */
    bool counted;        /* is included in masters->connecting */
    bool welcomed, refused, stopping;
};
void master_link_start(struct master_link *l, struct masters *masters, const char *name,
                       const struct master_link_events *events);
void master_link_stop(struct master_link *l);
/* Closes the connection, if there is one, and connects again after that time. */
void master_link_leave(struct master_link *l, unsigned ms);
/* Sends the message, or drops it if there is no connection. */
void master_link_say(struct master_link *l, const struct node_message *m);

#endif
