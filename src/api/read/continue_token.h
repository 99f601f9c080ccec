/* The continue token of a paged list: its revision, and the object after which the next page
 * begins. Base64url over msgpack [1, revision, namespace or nil, name, expiry]. Earlier releases
 * neither write nor read the last element. */
#ifndef LOGSHIP_API_READ_CONTINUE_TOKEN_H
#define LOGSHIP_API_READ_CONTINUE_TOKEN_H

#include "base/buf.h"
#include "base/str.h"

#include <stdbool.h>

/* In place of a revision: continue in the newest state, whatever it is by then. */
#define CONTINUE_NEWEST INT64_MAX

struct continue_token {
    uint64_t revision;
    struct str ns, name; /* ns.p == NULL: cluster-scoped */
    int64_t expires_s;   /* by the cluster's clock; 0: it is good as long as its revision is kept */
};
char *continue_token_encode(const struct continue_token *t); /* freed with mem_free */
/* Decodes into `memory`, which the slices of `out` point to. False: not one of our tokens. */
bool continue_token_decode(struct str text, struct buf *memory, struct continue_token *out);

#endif
