/* The DNS server that each node runs for its own pods. It resolves cluster names from the node's view of the cluster,
 * and forwards all other names to the machine's name servers. Queries for cluster names therefore never leave the node,
 * and still resolve while the masters are down.
 *
 * From the lowest layer to the highest, the dns_* files are: message (the wire format); hosts and zone (cluster names);
 * cache, servers, attempt and forward (other names); and clients (the UDP and TCP listeners). */
#ifndef LOGSHIP_NODE_NETWORK_DNS_DNS_H
#define LOGSHIP_NODE_NETWORK_DNS_DNS_H

#include "base/error.h"
#include "node/network/view/view.h"

struct dns;
struct uv_loop_s;

struct dns_options {
    struct uv_loop_s *loop;
    struct view *view;
    /* The addresses to listen on. They need not exist yet when the server starts. */
    struct ip addresses[2];
    unsigned port; /* The port to listen on, or 0 for 53. */
    /* The upstream servers for names outside the cluster. If none are given, the machine's name servers are used. */
    struct ip servers[3];
    /* The file that lists the machine's name servers, or NULL for the usual one. It must outlive the server. */
    const char *resolv_conf;
    unsigned forward_port; /* The port of the upstream servers, or 0 for 53. */
};
/* Starts the server. Call it before the first view_settle. */
int dns_open(struct dns **out, const struct dns_options *options, struct error *err);
/* Stops the server. Its sockets are freed once the loop has run again. */
void dns_close(struct dns *d);

struct dns_counts {
    uint64_t questions, forwarded, failed;
};
struct dns_counts dns_counts(const struct dns *d);

#endif
