/* What `logship join` is given: ROLE.ID.SECRET.AUTHORITY@HOST:PORT. Pure.
 *
 *   ROLE        node or master
 *   ID          names the token in lists and in the log; no secret
 *   AUTHORITY   the id of the CA's key (net/tls/key_list.h). The machine says the token only to a server that this
 *               CA vouches for
 *
 * A cluster keeps each token as a Secret in kube-system. That has a digest in place of the token, and no data. */
#ifndef LOGSHIP_PROTO_NODE_JOIN_TOKEN_H
#define LOGSHIP_PROTO_NODE_JOIN_TOKEN_H

#include "base/error.h"
#include "base/str.h"

#define JOIN_PATH         "/logship/join"
#define JOIN_NAMESPACE    "kube-system"
#define JOIN_TOKEN_TYPE   "logship.io/join-token"
#define JOIN_TOKEN_PREFIX "join-token-" /* and its id: the name of the Secret */
/* Its annotations. */
#define JOIN_ROLE    "logship.io/role"
#define JOIN_EXPIRES "logship.io/expires" /* absent: never */
#define JOIN_DIGEST  "logship.io/digest"
#define JOIN_USED_BY "logship.io/used-by" /* of a master's token: the machine, for people */
#define JOIN_KEY     "logship.io/key"     /* the id of that machine's key */
#define JOIN_MEMBER  "logship.io/master"  /* the master that it has become: m4 */
/* A name belongs to the key with which a node has joined: a Secret with this type and JOIN_KEY says so. */
#define JOIN_HOLDER_TYPE   "logship.io/node-key"
#define JOIN_HOLDER_PREFIX "node-key-"

#define NODE_USER_PREFIX "system:node:"
#define NODE_GROUP       "system:nodes"

enum { JOIN_TOKEN_ID = 8, JOIN_TOKEN_SECRET = 32, JOIN_TOKEN_CA_ID = 64 }; /* digits */

struct join_token {
    bool master;
    char id[JOIN_TOKEN_ID + 1], secret[JOIN_TOKEN_SECRET + 1], authority[JOIN_TOKEN_CA_ID + 1];
    char address[272]; /* host:port; "": the text has none */
};
/* The port is 6443 unless one is given. The error never repeats the text, which is a secret. */
int join_token_parse(struct str text, struct join_token *out, struct error *err);

/* Of "host:port", without the brackets around an IPv6 address. */
struct str address_host(const char *address);
bool address_is_wildcard(const char *address);      /* its host is 0.0.0.0 or :: */
char *address_join(struct str host, unsigned port); /* mem_free */

#endif
