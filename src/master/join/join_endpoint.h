/* How machines join, at masters with --manage-keys. On an edge's thread.
 *
 * /logship/join is open to everybody:
 *   GET    {"authority": PEM, "masters": [{"api", "node"}]}: the CA's certificates, that which signs first
 *   GET ?ranges=true   {"podRanges", "serviceRanges"}, which a machine compares with its own network
 *   POST   {"request": a signed request for the certificate of system:node:NAME, "node": whether it wants that,
 *           "token", "listedToken", "cluster", "seen", "peer", "id"}, as in join_rules.h. The answer has
 *          "certificate" for a node, and "id" for a master. Only for a master's token it has "cluster", "options",
 *          "keys" and "new". After 409 with the reason "Busy", 429 and 503, the request is worth repeating
 *
 * /logship/join-tokens is for the group system:masters:
 *   POST ?role=node&seconds=N   {"token", "address"}: a new token, which lasts so long; 0: for ever
 * Tokens are listed and revoked as the Secrets that they are (proto/node/join_token.h). */
#ifndef LOGSHIP_MASTER_JOIN_JOIN_ENDPOINT_H
#define LOGSHIP_MASTER_JOIN_JOIN_ENDPOINT_H

struct request;

enum { JOIN_MASTER_TOKEN_MAX_S = 3600 };

/* Of each edge. Everybody may ask, and a signature takes time to check. */
enum { JOINS_A_SECOND = 100, JOINS_AT_ONCE = 500 };

void join_endpoint_serve(struct request *r);
void token_endpoint_serve(struct request *r);

#endif
