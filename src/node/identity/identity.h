/* Keeps fresh what a node got when it joined: its certificate, the CA's, and the addresses of the masters.
 *
 * A thread of its own asks the masters: at the start, every hour, and soon after node_identity_wake. It shows no
 * certificate there, because its own may be the trouble; its key proves who it is (master/join/join_rules.h). */
#ifndef LOGSHIP_NODE_IDENTITY_IDENTITY_H
#define LOGSHIP_NODE_IDENTITY_IDENTITY_H

#include "node/identity/join_call.h"

struct node_identity;

struct node_identity_files { /* borrowed */
    const char *name;        /* of the node */
    const char *certificate; /* with its key */
    const char *ca, *masters;
};
/* `tls` was loaded from these files. It is refreshed when they change, and must outlive the identity. */
int node_identity_start(struct node_identity **out, const struct node_identity_files *files,
                        struct tls_config *tls, struct error *err);
void node_identity_stop(
    struct node_identity *i); /* waits for a call that is under way; NULL is fine */

/* Something may have changed: the masters said so, or cannot be reached. Any thread. */
void node_identity_wake(struct node_identity *i);
void node_identity_masters(struct node_identity *i, struct known_masters *out); /* any thread */
/* Why the certificate cannot be renewed, or "". Any thread. */
enum { IDENTITY_PROBLEM = 400 };
void node_identity_problem(struct node_identity *i, char out[IDENTITY_PROBLEM]);

#endif
