/* Records requests that do not change any object: token issuance, rejected requests, and reads of history.
 *
 * Each one becomes an Event in kube-system, so that the log contains it together with the caller and the request ID.
 * These Events cannot flood the log, because identical actions by one user within five minutes share one Event (two
 * for a rejection that keeps repeating), and an instance writes at most one Event per second.
 * Reads of old Secrets are exempt from these limits: their Event is in
 * the log before the client gets the response. Shells, port-forwards, reads of live Secrets and tokens follow separate
 * rules (access_recorder.h). This module may be used only on the instance's thread. */
#pragma once

#include "api/auth/roles/rbac.h"
#include "api/server/request.h"
#include "proto/log/audit_words.h"

struct access_events;
/* Returns NULL if nothing is to be recorded, because `policy` is 0 or the instance is read-only. */
struct access_events *access_events_new(struct api *a, unsigned policy);
void access_events_set_policy(struct access_events *t, unsigned policy);
void access_events_free(struct access_events *t);
/* This function and those after it record nothing if the instance's access_events is NULL. */
void access_events_tick(struct access_events *t, uint64_t now_ms);
/* Records a read of history. `what` names what was read, such as "pods in default" or "/logship/log", and `details`
 * describes this particular read. */
void access_note_history_read(struct request *r, struct str what, struct str details);
/* Records that the user reads these Secrets (such as "default/pw") as of `moment`, and calls `then` once the Event is
 * in the log. A repetition of the same read within five minutes is only counted. If the Event cannot be written,
 * `otherwise` is called instead; if `otherwise` is NULL, the request is rejected. */
void access_note_old_secrets(struct request *r, struct str secrets, struct str moment,
                             void (*then)(struct request *r),
                             void (*otherwise)(struct request *r, const char *why));
/* Calls access_note_old_secrets for the Secrets that the request's route names. `moment` is "revision" or "since
 * revision". */
void access_note_old_route(struct request *r, const char *moment, uint64_t revision,
                           void (*then)(struct request *r));
/* Passes an authorization decision and its reason to the Kubernetes audit log. A denial is also recorded as an Event,
 * if the audit setting covers it. */
void access_note_decision(struct request *r, const struct rbac_access *a, bool allowed,
                          struct str reason);
/* Records that admission rejected a write. `by` lists the webhooks and policies that rejected it. The Event refers to
 * the object and is stored in the object's namespace, where `kubectl past why` finds it. It contains only the names in
 * `by`, because their messages may quote a Secret. */
void access_note_refusal(struct request *r, struct str name, struct mp by);
/* Returns whether any of the --audit categories in the mask `words` is recorded for this request. */
bool access_events_enabled(const struct request *r, unsigned words);
/* Records the access first, and then calls `then` to serve the request, unless the client has disconnected. */
void access_note_request(struct request *r, const struct access_record *access,
                         request_handler *then);
/* Records that a token is issued for the account, and then calls `then` as access_note_request does. If a node
 * requested the token, the request is only counted in a shared Event, and `then` is called immediately. The token's ID
 * is the request ID. */
void access_note_token(struct request *r, const struct object *account, request_handler *then);
