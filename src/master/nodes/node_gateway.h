/* The node gateway accepts connections from nodes on an edge thread.
 *
 * It checks each node's join token or certificate, turns incoming frames into reports for the core, and turns the
 * core's messages into frames. It also takes work off the core by validating and copying documents and decrypting
 * Secrets. Reports are sent to the core in batches at the end of each event loop iteration.
 *
 * If the core is slow, reports queue up here, and nodes that share a connection are asked to send fewer. A node with a
 * dedicated connection that sends too many in that situation is disconnected, and reports its whole state when it
 * reconnects. Everything runs on the loop's thread. Several gateways may listen on the same address (reuse_port). */
#pragma once

#include "actors/remote_nodes/remotes.h"
#include "actors/system/gate.h"
#include "net/tls/tls.h"

struct jwt_key;
struct node_gateway;
struct uv_loop_s;

struct node_gateway_options {
    struct uv_loop_s *loop;
    struct inbox *home; /* The inbox of the loop's thread. */
    struct gate *gate;
    /* The core's remote nodes. They are only accessed on the core thread. */
    struct remotes *remotes;
    const char *address; /* The address to listen on, as host:port. */
    bool reuse_port;
    struct tls_config *tls;
    const char *tokens_file; /* The file of accepted join tokens (node_tokens.h), or NULL. */
    /* Decrypts a Secret and returns a new reference to its body in *out. If it fails, the node is not sent the Secret.
     * It is NULL if Secrets are not encrypted. */
    int (*unseal)(void *ctx, const struct object *secret, struct doc **out, struct error *err);
    void *unseal_ctx;
    /* The key that signs the tokens with which nodes call the API. If it is NULL, nodes get no API access. */
    const struct jwt_key *account_key;
    const char *const *api_addresses; /* The addresses of the masters' API servers. */
    unsigned api_count;
    /* Appends the current API addresses as a msgpack array, and takes precedence over api_addresses. It is NULL if the
     * addresses never change. */
    void (*put_api_addresses)(void *ctx, struct buf *packed);
    void *addresses_ctx;
    /* A counter that is incremented when addresses or keys change, so that nodes are sent a new token and new
     * addresses. It may be NULL. */
    const atomic_uint *generation;
    /* A node that has a certificate for its name may connect without a token. */
    bool takes_certificates;
};
int node_gateway_start(struct node_gateway **out, const struct node_gateway_options *options,
                       struct error *err);
/* Closes the listener and all links, detaches from the core, and then calls `stopped`. */
void node_gateway_stop(struct node_gateway *g, void (*stopped)(void *arg), void *arg);
