/* Collects a request's data for the Kubernetes audit log while the request is processed, and sends an audit event at
 * each stage (api/audit/audit_policy.h). These functions do nothing for requests that the audit policy excludes. */
#pragma once

#include "api/audit/audit_policy.h"
#include "api/encoding/status.h"
#include "api/server/request.h"

/* Adds an annotation, such as "policy.example.com/decision", to the request's audit event. The key is copied. If a key
 * is added twice, the first value is kept. Annotations can be added until the response has been sent. */
void request_annotate(struct request *r, const char *key, struct str value);

/* Decides whether the request is audited, and if so sends its first event. `user` is the UserInfo of the authenticated
 * user, or MP_END if authentication failed. */
void request_audit_begin(struct request *r, struct audit_subject *s, struct mp user);
/* Records the user that the client impersonates. `constraint` is the static verb of a constrained mode, or NULL. */
void request_audit_acts_as(struct request *r, struct mp user, const char *constraint);
void request_audit_decided(struct request *r, bool allowed, struct str reason);

/* Records the document that the client sent. If `is_object` is set, its metadata supplies the object name and namespace
 * where the path has none. */
void request_audit_body(struct request *r, struct mp document, bool is_object);
/* Records the object's name, if neither the path nor the document supplied one. */
void request_audit_name(struct request *r, struct str name);
/* Returns whether the audit event has details that are specific to this request's body: the document itself, or Pod
 * Security violations. */
bool request_audit_is_detailed(const struct request *r);
/* Records the next part of the JSON response. A response whose `last` part never arrives is omitted from the event. */
void request_audit_answer(struct request *r, struct str json, bool last);
/* Records that the response is this Status. */
void request_audit_status(struct request *r, const struct status *s);
/* Records that the server cannot complete a response that it has started. */
void request_audit_failed(struct request *r, const char *why);

void request_audit_unref(struct request_audit *a); /* Releases a reference. `a` may be NULL. */
