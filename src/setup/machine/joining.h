/* The client side of joining a cluster: this machine sends a join request to a master (master/join/join_endpoint.h),
 * and then sets up its node. */
#pragma once

#include "net/tls/tls.h"
#include "proto/codec/mp.h"
#include "proto/node/join_token.h"
#include "setup/machine/machine.h"

/* Creates a TLS configuration that trusts only the CA that the join token names. The CA certificate is fetched from the
 * master without sending any secret. */
int joining_trust(const struct join_token *token, struct tls_config **out, struct error *err);

struct joining {
    const char *master; /* The API address of the master that receives the request. */
    struct tls_config *tls;
    /* The join token, or NULL if `tls` has an administrator's certificate. */
    const struct join_token *token;
    bool as_master, as_node;
    /* For a standby master, the name of its site, and a name for the leading site or NULL. */
    const char *site, *leading_site;
};
/* Sends the join request and stores the response in `answer`. Creates the machine's key first if it has none. Retries
 * for up to a minute while the master reports that it is busy. */
int joining_ask(const struct machine *m, const struct joining *j, struct buf *answer,
                struct error *err);
/* Writes the node's files from the response of joining_ask, starts the node agent, and waits until the node is
 * ready. */
int joining_start_node(struct machine *m, const struct joining *j, struct mp answer,
                       struct error *err);
/* Calls joining_ask and joining_start_node for the node that runs next to this machine's own master. */
int joining_own_node(struct machine *m, struct error *err);
/* Returns whether a master reports the machine's Node as ready. */
bool joining_node_is_ready(const struct machine *m);
/* Restarts the agent of a node that has joined, if its options have changed, and waits until the node is ready. */
MUST_CHECK int joining_restart_node(struct machine *m, struct error *err);
