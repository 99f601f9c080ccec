/* The rules, as text for the program nft: a table with one set of chains for all services. Pure.
 *
 * What the packets pass (F: 4 or 6), each connection once, as its first packet decides:
 *
 *   claim       marks connections of this node's pods, so that the tables of other nodes on this
 *               machine, perhaps of other clusters, leave those to cluster IPs alone
 *   servicesF   finds the chain for the packet's address, protocol and port: in map outsideF for
 *               clients outside of the cluster where the external traffic policy is Local, else in
 *               map insideF
 *   insideF-N   picks one of N endpoints from map tcpF, udpF or sctpF. Clients that are not pods of
 *               this node get an address of this node, so that answers come back here
 *   outsideF-N  the same, and clients keep their addresses
 *   firstF      takes the first endpoint if the one that was picked has just gone
 *   stickyF     for session affinity: first asks map lastF, which endpoint the client had last
 *   keepF-T     after the choice: notes it in map lastF for T seconds
 *   refuse      for ports without endpoints */
#ifndef LOGSHIP_NODE_NETWORK_SERVICES_RULESET_H
#define LOGSHIP_NODE_NETWORK_SERVICES_RULESET_H

#include "base/buf.h"
#include "node/network/netfilter/nft.h"

#include <stdbool.h>

/* There is one of each for IPv4 and for IPv6: set_of. */
#define SERVICE_SETS(X)                                                                            \
    X(SET_OWN, "own", NFT_RANGES)   /* this node's pods */                                         \
    X(SET_PODS, "pods", NFT_RANGES) /* all pods */                                                 \
    X(SET_SELF, "self", NFT_PLAIN)  /* own endpoints, twice: pods that ask themselves */           \
    X(SET_CLUSTER_IPS, "cluster-ips", NFT_PLAIN) /* other ports there are refused */               \
    X(SET_GUARDED, "guarded", NFT_PLAIN)         /* loadBalancerSourceRanges apply */              \
    X(SET_ADMITTED, "admitted",                                                                    \
      NFT_JOINED_RANGES) /* the ranges, with the address they apply to */                          \
    X(MAP_INSIDE, "inside", NFT_PLAIN)                                                             \
    X(MAP_OUTSIDE, "outside", NFT_PLAIN)                                                           \
    X(MAP_INSIDE_NEW, "inside-new", NFT_PLAIN) /* with affinity: for clients without endpoint */   \
    X(MAP_OUTSIDE_NEW, "outside-new", NFT_PLAIN)                                                   \
    X(MAP_KEEP, "keep", NFT_PLAIN) /* how long affinity lasts */                                   \
    X(MAP_TCP, "tcp", NFT_PLAIN)   /* address, port, number: endpoint */                           \
    X(MAP_UDP, "udp", NFT_PLAIN)                                                                   \
    X(MAP_SCTP, "sctp", NFT_PLAIN)                                                                 \
    X(MAP_LAST, "last", NFT_PLAIN) /* client, address, port: its endpoint */

enum service_set {
#define X(id, name, form) id,
    SERVICE_SETS(X)
#undef X
        SERVICE_SETS_COUNT
};
extern const struct nft_set service_sets[2 * SERVICE_SETS_COUNT];
static inline unsigned set_of(enum service_set set, uint8_t ip_size)
{
    return 2 * (unsigned)set + (ip_size == 16);
}

/* Endpoints for outside clients have numbers from here on. */
enum { OUTSIDE_NUMBERS = 65536 };

/* Chains exist for numbers of endpoints and for times of affinity that were needed once. */
enum { RULESET_BLOCK = 16, RULESET_BLOCKS = OUTSIDE_NUMBERS / RULESET_BLOCK };
struct ruleset {
    uint8_t blocks[RULESET_BLOCKS]; /* of RULESET_BLOCK numbers of endpoints: enum ruleset_state */
    struct ruleset_time {
        uint32_t s;
        uint8_t state;
    } * times;
    unsigned time_count, time_cap;
    bool incomplete; /* something is wanted and not there */
};
void ruleset_free(struct ruleset *f);
void ruleset_want_count(struct ruleset *f, unsigned count); /* 1 to OUTSIDE_NUMBERS */
void ruleset_want_time(struct ruleset *f, uint32_t s);

/* The whole table, asleep, with all chains that were ever wanted. */
void ruleset_write(struct ruleset *f, const char *table, struct buf *out);
/* Only the chains that were wanted since; the table exists. */
void ruleset_write_more(struct ruleset *f, const char *table, struct buf *out);
/* The next time of affinity whose chain was written and still needs its rule (nft_remember), or 0. */
uint32_t ruleset_next_time(struct ruleset *f);

#endif
