/* Keeps the files that a node received when it joined up to date: its certificate, the CA's certificate, and the
 * addresses of the masters.
 *
 * A dedicated thread queries the masters at startup, every hour, and soon after node_identity_wake. It presents no
 * client certificate, because that certificate may be what is broken. The node's key proves its identity instead
 * (master/join/join_rules.h). */
#pragma once

#include "node/identity/site_search.h"

struct node_identity;

/* The node's name and the paths of its files. The strings are borrowed, and must outlive the identity. */
struct node_identity_files {
    const char *name;        /* The name of the node. */
    const char *certificate; /* The file with the node's certificate and its key. */
    const char *ca, *masters;
};
/* Starts the thread that keeps the files up to date. `tls` must have been loaded from those files, and must outlive the
 * identity. It is reloaded when the files change. */
int node_identity_start(struct node_identity **out, const struct node_identity_files *files,
                        struct tls_config *tls, struct error *err);
/* Stops the thread and frees the identity, after waiting for any call in progress. `i` may be NULL. */
void node_identity_stop(struct node_identity *i);

/* Makes the thread query the masters soon. Call it when the masters signal a change or cannot be reached. Any thread
 * may call it. */
void node_identity_wake(struct node_identity *i);
/* Copies the current addresses of the masters to *out. Any thread may call it. */
void node_identity_masters(struct node_identity *i, struct known_masters *out);
/* Returns the search for another site, which the thread carries out. The caller must unlock it soon. */
struct site_search *node_identity_lock_search(struct node_identity *i);
void node_identity_unlock_search(struct node_identity *i);
/* TLS blames a master's certificate when this machine's copy of the CA has expired or was replaced, which happens to a
 * node that was off for long. In those cases, this function describes the real cause in *out, which may be `failure`,
 * and returns true. Any thread may call it, and `i` may be NULL. */
bool node_identity_explain(const struct node_identity *i, const struct error *failure,
                           struct error *out);
#define NODE_CA_EXPIRED "this machine's copy of the cluster's CA"
#define NODE_CA_ADVICE                                                                             \
    "replace that file with a master's ca.crt, unless this machine's clock is wrong"
#define NODE_CA_UNKNOWN "the masters have a CA that is not in this machine's copy"
#define NODE_REJOIN_ADVICE                                                                         \
    "if the cluster's CA was replaced while this node was away, run 'logship token create' on a "  \
    "master, and the printed command here, which keeps the node's pods"
enum { IDENTITY_PROBLEM = 400 };
/* Copies the reason why the certificate cannot be renewed, or an empty string, to `out`. Any thread may call it. */
void node_identity_problem(struct node_identity *i, char out[IDENTITY_PROBLEM]);
