/* The JWT claims of the tokens with which node agents call the API.
 *
 * The masters sign these tokens with the same key as service account tokens. They have a separate issuer and audience,
 * so that neither this API server nor any other verifier of service account tokens can confuse the two. */
#pragma once

#include "actors/objects/world/world.h"
#include "base/buf.h"

struct node_claims {
    struct str name; /* The name of the Node. */
    uint64_t epoch;  /* The epoch of the credential with which the node has connected. */
    int64_t issued_s, expires_s;
};

/* Appends the claims as JSON. */
void node_claims_write(const struct node_claims *c, struct buf *out);
/* Decodes the claims into `memory`, which the slices in `out` then point into. Returns false if the JSON does not hold
 * the claims of a node. */
MUST_CHECK bool node_claims_read(struct str json, struct buf *memory, struct node_claims *out);
/* Returns whether the claims are valid in this state at this time. They are invalid if the Node does not exist, or was
 * recreated or revoked after the token was issued. */
bool node_claims_are_valid(const struct node_claims *c, struct world *w, int64_t now_s);
/* Appends the user name, which has the form "system:node:NAME". */
void node_claims_username(const struct node_claims *c, struct buf *out);
