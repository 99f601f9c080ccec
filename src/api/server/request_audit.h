/* What Kubernetes' audit log tells of a request: gathered on its way, and sent at each stage
 * (api/audit/audit_policy.h). All of this does nothing for requests that the policy leaves out. */
#ifndef LOGSHIP_API_SERVER_REQUEST_AUDIT_H
#define LOGSHIP_API_SERVER_REQUEST_AUDIT_H

#include "api/audit/audit_policy.h"
#include "api/encoding/status.h"
#include "api/server/request.h"

/* Adds an annotation to the request's event, such as "policy.example.com/decision". The key is copied; of two
 * values for one key the first stays. Possible until the answer is sent. */
void request_annotate(struct request *r, const char *key, struct str value);

/* Decides whether the request is recorded, and sends its first event. `user`: the UserInfo of the authenticated
 * user, or MP_END. */
void request_audit_begin(struct request *r, struct audit_subject *s, struct mp user);
/* The user acts as this other one. */
void request_audit_acts_as(struct request *r, struct mp user);
void request_audit_decided(struct request *r, bool allowed, struct str reason);

/* The document that the client sent. `is_object`: it may name the object that the path does not name. */
void request_audit_body(struct request *r, struct mp document, bool is_object);
/* The name of the object, if neither path nor document had it. */
void request_audit_name(struct request *r, struct str name);
/* Does the event tell more than what equal requests have in common: the document, or a pod's violations? */
bool request_audit_is_detailed(const struct request *r);
/* The next part of the answer, in JSON. An answer whose `last` part never comes is left out. */
void request_audit_answer(struct request *r, struct str json, bool last);
/* The answer is this Status. */
void request_audit_status(struct request *r, const struct status *s);
/* The server cannot complete an answer that has begun. */
void request_audit_failed(struct request *r, const char *why);

void request_audit_unref(struct request_audit *a); /* NULL is fine */

#endif
