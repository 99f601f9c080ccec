/* Records requests that change no object: issued tokens, refused requests, and reads of the past.
 *
 * Each becomes an Event in kube-system, so that it is in the log, with the caller and the id of the
 * request. It cannot flood the log: what one user does alike within five minutes is one Event, and
 * an instance writes one a second at most. These limits do not delay reads of old Secrets: the
 * Event is in the log before the client gets its answer. Belongs to the instance's thread. */
#ifndef LOGSHIP_API_AUTH_AUDIT_H
#define LOGSHIP_API_AUTH_AUDIT_H

#include "api/auth/roles/rbac.h"
#include "api/server/request.h"

enum audit_words {
    AUDIT_TOKENS = 1, /* issued to everybody but nodes */
    AUDIT_NODE_TOKENS = 2,
    AUDIT_REFUSED_WRITES = 4, /* everything but get, list and watch */
    AUDIT_REFUSED_READS = 8,
    AUDIT_PAST = 16, /* who reads earlier states, the log, or a backup */
    AUDIT_DEFAULT = AUDIT_TOKENS | AUDIT_REFUSED_WRITES | AUDIT_PAST,
};
/* "tokens,refused-writes", "none", "all"; NULL: the default. False: a word is unknown. */
bool audit_words_parse(const char *text, unsigned *out);

struct audit;
struct audit *audit_new(struct api *a, unsigned policy); /* NULL when there is nothing to record */
void audit_free(struct audit *t);
/* These do nothing without an audit (NULL). */
void audit_tick(struct audit *t, uint64_t now_ms);
/* `what`: "pods in default", "/logship/log"; `details`: of this time. */
void audit_past(struct request *r, struct str what, struct str details);
/* Calls `then` when the log says who reads these Secrets ("default/pw") as of which moment. The same
 * read again within five minutes is only counted. If the Event cannot be written: `otherwise`, or, if
 * that is NULL, the request is refused. */
void audit_old_secrets(struct request *r, struct str secrets, struct str moment,
                       void (*then)(struct request *r),
                       void (*otherwise)(struct request *r, const char *why));
/* The same for the Secrets of the route. moment: "revision", or "since revision". */
void audit_old_route(struct request *r, const char *moment, uint64_t revision,
                     void (*then)(struct request *r));
/* Whether the client may do this, and why. Kubernetes' audit log gets it, too. */
void audit_decided(struct request *r, const struct rbac_access *a, bool allowed, struct str reason);
/* `by`: admission webhooks and policies. This Event is about the object, in its namespace, where `kubectl past why`
 * finds it. It has only their names: their messages may quote a Secret. */
void audit_refused(struct request *r, const struct command *c, struct mp by);
/* `id`: of the token. */
void audit_issued(struct request *r, const struct object *account, const char *id);

#endif
