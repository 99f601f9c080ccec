/* Accepts the connections of nodes on an edge thread.
 *
 * It checks the join token or the certificate, turns frames into reports for the core, and the core's messages into
 * frames. It also does work that the core need not do: checking and copying documents, decrypting
 * Secrets. Reports go to the core in batches, when the loop's turn ends. If the core is slow, reports
 * wait here, and nodes that share connections are asked for fewer. A node with its own that sends
 * too many meanwhile is disconnected, and reports its whole state when it reconnects. All on the loop's
 * thread. Several gateways may share an address (reuse_port). */
#ifndef LOGSHIP_MASTER_NODES_NODE_GATEWAY_H
#define LOGSHIP_MASTER_NODES_NODE_GATEWAY_H

#include "actors/remote_nodes/remotes.h"
#include "actors/system/gate.h"
#include "net/tls/tls.h"

struct jwt_key;
struct node_gateway;
struct uv_loop_s;

struct node_gateway_options {
    struct uv_loop_s *loop;
    struct inbox *home; /* of the loop's thread */
    struct gate *gate;
    struct remotes *remotes; /* the core's; not used on this thread */
    const char *address;     /* host:port */
    bool reuse_port;
    struct tls_config *tls;
    const char *tokens_file; /* or NULL */
    /* Decrypts a Secret: *out is a new reference to its body. On an error the node does not get the
     * Secret. NULL: Secrets are not encrypted. */
    int (*unseal)(void *ctx, const struct object *secret, struct doc **out, struct error *err);
    void *unseal_ctx;
    /* Signs the tokens with which nodes call the API; NULL: they get no access to it. */
    const struct jwt_key *account_key;
    const char *const *api_addresses; /* of the masters' API servers */
    unsigned api_count;
    /* If they change: appends them as a msgpack array. Else NULL. */
    void (*put_api_addresses)(void *ctx, struct buf *packed);
    void *addresses_ctx;
    /* When it grows, addresses or keys have changed, and nodes get their access anew. May be NULL. */
    const atomic_uint *generation;
    bool takes_certificates; /* a node with a certificate for its name needs no token */
};
int node_gateway_start(struct node_gateway **out, const struct node_gateway_options *options,
                       struct error *err);
/* Closes the listener and all links and detaches from the core; then `stopped` runs. */
void node_gateway_stop(struct node_gateway *g, void (*stopped)(void *arg), void *arg);

#endif
