/* Inside the real network between masters: peers.c, peers_out.c, peers_in.c, hello.c. */
#ifndef LOGSHIP_RAFT_TRANSPORT_PEERS_INTERNAL_H
#define LOGSHIP_RAFT_TRANSPORT_PEERS_INTERNAL_H

#include "base/buf.h"
#include "base/digest.h"
#include "base/list.h"
#include "base/rate_limit.h"
#include "net/link/link.h"
#include "raft/transport/peers.h"
#include "raft/wire/member_list.h"

#include <uv.h>

enum {
    PEERS_WIRE_VERSION = 4,
    PEERS_QUEUE_MAX = 64 * 1024 * 1024,
    PEERS_FRAME_MAX = 17 * 1024 * 1024,
    PEERS_STUCK_MS = 5000,
    PEERS_HELLO_MS = 6000, /* connect, TLS and hello */
    PEERS_WATCH_MS = 500,
    PEERS_BACKOFF_MIN_MS = 50,
    PEERS_BACKOFF_MAX_MS = 250,
    /* On a cut wire the connection is given up after one and a half election timeouts, and then
     * tried again and again: a peer that was cut off is back in less than a second. */
    PEERS_UNACKED_MS = 1500,
    PEERS_CONNECT_MS = 500,
    PEERS_INCOMING_MAX = 64, /* connections at the listener; more are closed */
};

/* The first frame on every connection, in both directions. */
struct hello {
    char cluster[64];
    uint64_t id;
    struct digest configuration;
    struct str quorum; /* the quorum's part; after hello_read it points into the frame */
};

void hello_write(struct buf *out, const struct hello *h);
int hello_read(struct hello *out, const void *bytes, size_t n, struct error *err);
/* Compares a peer's hello with our own and with the id in its certificate. E_CONFLICT: only the
 * lists of masters differ. */
int hello_check(const struct hello *own, const struct hello *theirs, uint64_t certified,
                struct error *err);
/* "logship-master-2" to 2; 0: not a master's certificate. */
uint64_t hello_certified_id(const struct tls_peer *peer);
struct digest hello_configuration(const struct quorum_server *servers, unsigned count);

/* The connection to one peer, opened again whenever it breaks. */
struct outgoing {
    struct peers *peers;
    uint64_t id;     /* of the slot */
    uint64_t member; /* who holds it, if the log lists the masters; else 0 */
    char *address;   /* NULL: nobody to connect to */
    bool
        changed; /* another master, or another address: the connection is closed at the next look */
    struct link *link; /* NULL: waiting to connect again */
    bool up;           /* hello exchanged */
    unsigned backoff_ms;
    uint64_t retry_at, opened_at, waiting_since; /* loop time; waiting 0: nothing waits */
    bool warned;          /* that this peer cannot be reached; cleared when it is */
    char why_closed[400]; /* as long as the reasons of links */
};

/* A connection that a peer opened to us. */
struct incoming {
    struct list list;
    struct peers *peers;
    struct link *link;
    uint64_t id; /* 0: no hello yet */
    uint64_t opened_at;
};

/* A frame that failed at once; `done` is called on a later turn of the loop. */
struct failed_frame {
    struct list list;
    void (*done)(void *arg, int status);
    void *arg;
    int status;
};

struct peers {
    struct quorum_net net;
    uv_loop_t *loop;
    struct tls_config *tls;
    struct hello own;
    uint64_t
        slot; /* our own. Peers are known by member slot here, by id in certificates and hellos */
    struct quorum *quorum;
    struct link_listener *listener;
    struct outgoing *outgoing; /* one for each slot that may ever be held */
    unsigned count;            /* of the masters in the options */
    bool lists_members;        /* the quorum says who there is (quorum_net.reach) */
    struct list incoming;
    unsigned incoming_count, links; /* links of both kinds that are not closed yet */
    struct list refusals;
    uv_timer_t watch, later;
    unsigned handles;
    bool closing;
    struct rate_limit warnings; /* log lines about refused connections */
    void (*closed)(void *arg);
    void *closed_arg;
};

uint64_t peers_slot(const struct peers *p, uint64_t id, struct str hello); /* 0: not an id */
void peers_report(struct peers *p, uint64_t id, bool up);
void peers_hello(struct peers *p, struct link *l, uint64_t to);
/* E_GONE: the peer was removed from the cluster, and needs our hello to learn it. */
int peers_check_hello(struct peers *p, struct link *l, const void *bytes, size_t n, bool answer,
                      struct hello *theirs, struct error *err);
void peers_try_finish(struct peers *p); /* closing, and everything is closed: p is gone */

/* peers_out.c */
void outgoing_watch(struct outgoing *o, uint64_t now); /* connects, or closes a silent connection */

/* peers_in.c */
int incoming_listen(struct peers *p, const char *address, struct error *err);
void incoming_watch(struct peers *p, uint64_t now);
void incoming_close(struct peers *p, uint64_t slot, const char *why);

#endif
