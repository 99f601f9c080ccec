/* Forwards queries for names outside the cluster to the machine's name servers, and caches the responses briefly.
 * Identical concurrent queries are forwarded only once. While the servers loop our own queries back to us, only a few
 * are forwarded, to detect when the loop has ended. */
#ifndef LOGSHIP_NODE_NETWORK_DNS_DNS_FORWARD_H
#define LOGSHIP_NODE_NETWORK_DNS_DNS_FORWARD_H

#include "node/network/dns/dns_message.h"

struct dns_forward;
struct uv_loop_s;

/* Resolvers use three servers of a resolv.conf, and the forwarder reads up to two such files. */
enum { DNS_SERVERS_PER_FILE = 3, DNS_SERVERS_MAX = 2 * DNS_SERVERS_PER_FILE };
struct dns_forward_options {
    struct uv_loop_s *loop;
    /* The upstream servers. If none are given, they are read from `resolv_conf`. */
    struct ip servers[DNS_SERVERS_MAX];
    /* If this is NULL, /etc/resolv.conf is read. If that file lists only servers on loopback, the upstream servers of
     * systemd-resolved follow them, because it refuses some names, such as those in .local. */
    const char *resolv_conf;
    /* The DNS server's own addresses, which are ignored if resolv.conf lists them. */
    struct ip own[2];
    unsigned port; /* The port of the upstream servers, or 0 for 53. */
};

struct dns_forward *dns_forward_open(const struct dns_forward_options *options);
/* Frees the forwarder. The callbacks of pending queries are called with an empty answer. */
void dns_forward_close(struct dns_forward *f);

/* Receives the complete response message, whose ID differs from the client's. `answer` is empty if no server responded,
 * and is valid only during the call. */
typedef void dns_forward_done(void *arg, struct str answer);
/* Resolves a query from the cache or an upstream server. `message` is the client's complete query. `done` may be called
 * before this function returns. */
void dns_forward_query(struct dns_forward *f, const struct dns_question *q, struct str message,
                       bool over_tcp, dns_forward_done *done, void *arg);

/* --- helpers that do no I/O --- */

/* Adds the name servers in the text of a resolv.conf to the `count` servers in the array, and returns the new count. It
 * skips duplicates and the addresses in `own`. */
unsigned dns_servers_read(struct str resolv_conf, const struct ip own[2],
                          struct ip servers[DNS_SERVERS_MAX], unsigned count);
bool dns_servers_are_on_loopback(const struct ip *servers, unsigned count);
/* Returns whether the response resolves its name to a loopback address. */
bool dns_answer_is_loopback(struct str answer);

#endif
