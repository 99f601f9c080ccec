/* Types for authorizing clients of the node's server other than the masters. Like the kubelet, the node delegates
 * authentication and authorization to the masters. This code does no I/O. */
#pragma once

#include "base/str.h"

/* The authorization attributes of a request: a verb on the resource `nodes/SUBRESOURCE` with this node's name.
 * Permission for either of the subresources is sufficient. */
struct access_attributes {
    const char *verb; /* An API verb, such as "get". */
    /* The subresources of `nodes` that each grant access, such as "pods" and "proxy". The second may be NULL. */
    const char *subresources[2];
};
/* Returns the attributes of a request. `part` is the first segment of its path, such as "metrics". */
struct access_attributes access_attributes_of(struct str method, struct str part);

/* An access review that the node sends to the masters. */
struct access_question {
    const char *token; /* The client's bearer token, or NULL if it presented a certificate. */
    /* The user and the NULL-terminated groups from the client's certificate. */
    const char *user, *const *groups;
    struct access_attributes wanted;
};
/* Receives the result of an access review. `status` is 200 if access is allowed, 401 if the client is not
 * authenticated, 403 if access is denied, or 503 if the masters do not respond. */
typedef void access_then(void *arg, int status, const char *text);
