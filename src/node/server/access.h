/* Who may use the node's server beside the masters: the masters are asked, as a kubelet asks them. Pure. */
#ifndef LOGSHIP_NODE_ACCESS_H
#define LOGSHIP_NODE_ACCESS_H

#include "base/str.h"

/* A request as access rules name it: a verb on the resource `nodes/SUBRESOURCE`, with this node's name. One of
 * the subresources is enough. */
struct access_attributes {
    const char *verb;            /* "get" */
    const char *subresources[2]; /* "pods", "proxy"; the second may be NULL */
};
/* part: the first of the path, such as "metrics". */
struct access_attributes access_attributes_of(struct str method, struct str part);

/* What the masters are asked. */
struct access_question {
    const char *token; /* a bearer token; NULL: the client has shown a certificate, of this user */
    const char *user, *const *groups; /* groups: NULL-terminated */
    struct access_attributes wanted;
};
/* status: 200, 401: nobody knows the client, 403, or 503: the masters do not answer. */
typedef void access_then(void *arg, int status, const char *text);

#endif
