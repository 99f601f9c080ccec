/* A viewer checks what a client is currently allowed to read. It serves responses that cover many objects and continue
 * after the request was authorized, such as GET /logship/log. */
#pragma once

#include "base/str.h"

struct kind;
struct request;
struct viewer;

/* Returns NULL if the client may read everything. The other functions accept NULL. */
struct viewer *viewer_new(struct request *r);
void viewer_free(struct viewer *v);
/* Returns whether the roles are loaded. They are briefly unavailable when the whole state is replaced. */
bool viewer_is_ready(const struct viewer *v);
/* On a shared recording, the viewer_may functions also return false while the source has not decided (delegation.h).
 * viewer_waits then returns true, and calls `then` when the caller should ask again, unless the viewer is freed first.
 * viewer_failure returns why the source cannot decide, or NULL. After a failure, the response would be incomplete. */
bool viewer_waits(const struct viewer *v, void (*then)(void *arg), void *arg);
const char *viewer_failure(const struct viewer *v);
void viewer_give_up(const struct viewer *v); /* Causes a failure instead of further waits. */
/* Returns false if the request is confined to one namespace (history_access.h) and the object is outside it. Such an
 * object should not even be counted as hidden. */
bool viewer_covers(const struct viewer *v, const struct kind *kind, struct str ns, struct str name);
/* Returns whether the client may list this object. `ns` is empty for a cluster-scoped object. */
MUST_CHECK bool viewer_may_read(const struct viewer *v, const struct kind *kind, struct str ns,
                                struct str name);

/* Returns whether the client may read a Secret's earlier values. This requires a separate permission, `get` on
 * secrets/past, because those values may still be in use elsewhere. */
MUST_CHECK bool viewer_may_read_old_secret(const struct viewer *v, struct str ns, struct str name);
/* Returns whether the client may create access reviews about other users in the namespace. */
MUST_CHECK bool viewer_may_review(const struct viewer *v, struct str ns);
