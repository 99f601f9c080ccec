/* Records requests that change no object: issued tokens, refused requests, and reads of the past.
 *
 * Each becomes an Event in kube-system, so that it is in the log, with the caller and the id of the
 * request. It cannot flood the log: what one user does alike within five minutes is one Event, and
 * an instance writes one a second at most. These limits do not delay reads of old Secrets: the
 * Event is in the log before the client gets its answer. Shells, port-forwards, reads of
 * Secrets and tokens have rules of their own (access_recorder.h). Belongs to the instance's thread. */
#ifndef LOGSHIP_API_AUTH_ACCESS_EVENTS_H
#define LOGSHIP_API_AUTH_ACCESS_EVENTS_H

#include "api/auth/roles/rbac.h"
#include "api/server/request.h"
#include "proto/log/audit_words.h"

struct access_events;
struct access_events *access_events_new(struct api *a,
                                        unsigned policy); /* NULL when there is nothing to record */
void access_events_free(struct access_events *t);
/* These do nothing without an audit (NULL). */
void access_events_tick(struct access_events *t, uint64_t now_ms);
/* `what`: "pods in default", "/logship/log"; `details`: of this time. */
void access_note_history_read(struct request *r, struct str what, struct str details);
/* Calls `then` when the log says who reads these Secrets ("default/pw") as of which moment. The same
 * read again within five minutes is only counted. If the Event cannot be written: `otherwise`, or, if
 * that is NULL, the request is refused. */
void access_note_old_secrets(struct request *r, struct str secrets, struct str moment,
                             void (*then)(struct request *r),
                             void (*otherwise)(struct request *r, const char *why));
/* The same for the Secrets of the route. moment: "revision", or "since revision". */
void access_note_old_route(struct request *r, const char *moment, uint64_t revision,
                           void (*then)(struct request *r));
/* Whether the client may do this, and why. Kubernetes' audit log gets it, too. */
void access_note_decision(struct request *r, const struct rbac_access *a, bool allowed,
                          struct str reason);
/* `by`: admission webhooks and policies. This Event is about the object, in its namespace, where `kubectl past why`
 * finds it. It has only their names: their messages may quote a Secret. */
void access_note_refusal(struct request *r, struct str name, struct mp by);
bool access_events_enabled(const struct request *r, unsigned words); /* any of them */
/* These two record the access first, and call `then` to answer the request; not if the client has disconnected. */
void access_note_request(struct request *r, const struct access_record *access,
                         request_handler *then);
/* The token has the id of the request. */
void access_note_token(struct request *r, const struct object *account, request_handler *then);

#endif
