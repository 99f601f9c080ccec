/* What `logship join` is given: ROLE.ID.SECRET.AUTHORITY@HOST:PORT. Pure.
 *
 *   ROLE        node or master
 *   ID          names the token in lists and in the log; no secret
 *   AUTHORITY   the id of the CA's key (net/tls/key_list.h). The machine says the token only to a server that this
 *               CA vouches for
 *
 * A cluster keeps each token as a Secret in kube-system. That has a digest in place of the token, and no data. */
#ifndef LOGSHIP_PROTO_NODE_INVITATION_H
#define LOGSHIP_PROTO_NODE_INVITATION_H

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

enum { INVITATION_ID = 8, INVITATION_SECRET = 32, INVITATION_AUTHORITY = 64 }; /* digits */

struct invitation {
    bool master;
    char id[INVITATION_ID + 1], secret[INVITATION_SECRET + 1], authority[INVITATION_AUTHORITY + 1];
    char address[272]; /* host:port; "": the text has none */
};
/* The port is 6443 unless one is given. The error never repeats the text, which is a secret. */
int invitation_parse(struct str text, struct invitation *out, struct error *err);

/* Of "host:port", without the brackets around an IPv6 address. */
struct str address_host(const char *address);
bool address_is_wildcard(const char *address);      /* its host is 0.0.0.0 or :: */
char *address_join(struct str host, unsigned port); /* mem_free */

#endif
