/* The claims in the tokens of nodes, with which node agents call the API.
 *
 * The masters sign them with the key of service accounts' tokens. They have an issuer and an audience
 * of their own, so that neither this API nor another program that verifies tokens of service accounts
 * takes one for the other. */
#ifndef LOGSHIP_API_AUTH_CREDENTIALS_NODE_CLAIMS_H
#define LOGSHIP_API_AUTH_CREDENTIALS_NODE_CLAIMS_H

#include "actors/objects/world/world.h"
#include "base/buf.h"

struct node_claims {
    struct str name; /* of the Node */
    int64_t issued_s, expires_s;
};

/* Appends JSON. */
void node_claims_write(const struct node_claims *c, struct buf *out);
/* Decodes into `memory`, which the slices of `out` point to. False: these are no claims of a node. */
bool node_claims_read(struct str json, struct buf *memory, struct node_claims *out);
/* Are they valid in this state, at this time? Not without the Node object, and not for one that was
 * created again since. */
bool node_claims_are_valid(const struct node_claims *c, struct world *w, int64_t now_s);
/* "system:node:NAME" */
void node_claims_username(const struct node_claims *c, struct buf *out);

#endif
