/* Forwards queries for names outside the cluster to the machine's name servers, and caches the responses briefly.
 * Identical concurrent queries are forwarded only once. While the servers loop our own queries back to us, only a few
 * are forwarded, to detect when the loop has ended. */
#ifndef LOGSHIP_NODE_NETWORK_DNS_DNS_FORWARD_H
#define LOGSHIP_NODE_NETWORK_DNS_DNS_FORWARD_H

#include "node/network/dns/dns_message.h"

struct dns_forward;
struct uv_loop_s;

enum { DNS_SERVERS_MAX = 3 };
struct dns_forward_options {
    struct uv_loop_s *loop;
    /* The upstream servers. If none are given, they are read from /etc/resolv.conf, or from systemd-resolved's
     * resolv.conf if the former lists only loopback servers. */
    struct ip servers[DNS_SERVERS_MAX];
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

/* Parses the name servers from the text of a resolv.conf, skipping loopback addresses and those in `own`. Returns their
 * number. */
unsigned dns_servers_read(struct str resolv_conf, const struct ip own[2],
                          struct ip servers[DNS_SERVERS_MAX]);

#endif
