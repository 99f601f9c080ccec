/* The cluster's network on this node: routes to other nodes' pods, services, names and policies.
 *
 * A thread of its own follows the masters' records, keeps them in a view (view/view.h), and passes
 * what changes to the parts: routes, services, dns, policies. What the parts have put into the
 * kernel stays in force while the agent or the masters are away. In its directory, `view` keeps the
 * view over a restart, and `socket` gives it to others. */
#ifndef LOGSHIP_NODE_NETWORK_NETWORK_H
#define LOGSHIP_NODE_NETWORK_NETWORK_H

#include "base/error.h"
#include "base/str.h"
#include "node/network/policies/policies.h"
#include "node/network/view/self.h"

struct network;
struct node_api;

struct network_options {
    struct network_self self;
    struct node_api *api;
};

int network_start(struct network **out, const struct network_options *options, struct error *err);
void network_stop(struct network *n); /* its rules stay in force */

/* --- for other threads --- */

/* Appends why pods' packets do not pass this machine, and the cure; nothing if they do. */
void network_put_problem(struct network *n, struct buf *out);
/* Appends which objects this node leaves out, and why; nothing if it serves all. */
void network_put_unserved(struct network *n, struct buf *out);
/* The node obeys masters that know less than it has seen, or others (node/link/masters_seen.h): they
 * tell everything anew. `n` may be NULL: then it is only forgotten what the directory keeps. */
void network_forget(struct network *n, const char *dir);

/* To be called when a pod has its addresses, before its first container starts. Returns when the
 * policies that select the pod are in force, as of pod->revision of the cluster at least, or after
 * timeout_ms: E_TIMEOUT, the pod must wait. Blocking. */
int network_pod_up(struct network *n, const struct policies_pod *pod, unsigned timeout_ms,
                   struct error *err);
void network_pod_down(struct network *n, struct ip ip); /* the first address of the pod */

/* Removes the rules, routes and devices that a stopped node left on this machine. */
void network_remove(const char *dir);

#endif
