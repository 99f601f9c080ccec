/* The continue token of a paginated list, which holds the list's revision and the object after which the next page
 * starts. It is the msgpack array [1, revision, namespace or nil, name, expiry] in base64url. Older versions neither
 * write nor read the last element. */
#pragma once

#include "base/buf.h"
#include "base/str.h"

/* A special value of a token's revision: the list continues in whatever state is the newest at that time. */
#define CONTINUE_NEWEST INT64_MAX

struct continue_token {
    uint64_t revision;
    /* The last object of the previous page. ns.p is NULL if it is cluster-scoped. */
    struct str ns, name;
    /* The expiry time by the cluster's clock, or 0 if the token is valid for as long as its revision is kept. */
    int64_t expires_s;
};
/* Returns the encoded token. The caller frees it with mem_free. */
char *continue_token_encode(const struct continue_token *t);
/* Decodes a token into `memory`, which the strings in `out` then point into. Returns false if `text` is not a valid
 * token. */
MUST_CHECK bool continue_token_decode(struct str text, struct buf *memory,
                                      struct continue_token *out);
