/* The hostnames that requests may have, and the matches of HTTPRoutes' rules for each of them. Pure. */
#ifndef LOGSHIP_NODE_NETWORK_INGRESS_GATEWAY_HOSTS_H
#define LOGSHIP_NODE_NETWORK_INGRESS_GATEWAY_HOSTS_H

#include "node/network/ingress/gateway_internal.h"

/* The matches of one path of a host, most precise first. */
struct path_group {
    const struct rule_match *first;
    unsigned count;
};

/* A hostname on a port. Its requests belong to one listener: the most precise one. */
struct gateway_host {
    struct str name, listener;
    uint16_t port;
    bool tls;
    unsigned id;
    struct rule_match *matches;
    unsigned count, cap;
    struct path_group *groups;
    unsigned group_count;
    struct map exact, prefix;                 /* path -> path_group */
    struct map ingress_exact, ingress_prefix; /* the paths that Ingresses keep */
    char key[];                               /* "PORT/HOSTNAME" */
};

struct host_table {
    struct map by_key;
    struct gateway_host **all; /* in the order of their ids */
    unsigned count, cap;
};

/* NULL: the hostname is too long. */
struct gateway_host *host_need(struct host_table *t, const struct gateway_listener *l,
                               struct str name);
/* Do requests for this hostname belong to this listener? Every listener has its own host by now. */
bool host_belongs_to(const struct host_table *t, const struct gateway_listener *l, struct str name);
/* The most precise host of the port that covers this hostname, or NULL. */
const struct gateway_host *host_serving(const struct host_table *t, uint16_t port, struct str name);
/* The next less precise host of the same listener, or NULL. `name` begins as that of the host. */
const struct gateway_host *host_next_wider(const struct host_table *t, const struct gateway_host *h,
                                           struct str *name);

/* Adds the matches of all rules. `order` numbers those of all routes, the oldest first. */
void host_add_rules(struct gateway_host *h, const struct view_gateway *route, unsigned order);
void hosts_group(struct host_table *t); /* after the last one: fills in the groups */
void hosts_free(struct host_table *t);

/* After hosts_group: writes the lines for the paths that Ingresses keep, and adds notices about the objects
 * that lose a path; gateway_conflicts.c. */
void hosts_settle_conflicts(struct host_table *t, const struct ingress_claims *claims,
                            struct routes *r);

/* Adds the matches that are tried for a path. True: the last one fits every request. */
bool rule_chain_find(struct rule_chain *c, const struct host_table *t, const struct gateway_host *h,
                     struct str path, bool exact);
/* Appends the key of a path's line to its map, and returns that for the target. */
struct buf *path_line_begin(struct routes *r, const struct gateway_host *h, struct str path,
                            bool exact);
/* Appends what HAProxy looks up (routes.h); gateway_paths.c. */
void hosts_write(const struct host_table *t, const struct view_lookup *f, struct routes *r);

#endif
