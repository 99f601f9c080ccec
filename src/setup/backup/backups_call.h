/* Requests to /logship/backups (master/backups/backups_endpoint.h). */
#pragma once

#include "client/session.h"

/* Sends a request, and turns a refusal into an error. `query` is "" or starts with a question mark. */
MUST_CHECK int backups_call(struct session *s, const char *method, const char *query,
                            struct str body, struct session_answer *out, struct error *err);
/* Reads /logship/status. */
MUST_CHECK int backups_get_status(struct session *s, struct session_answer *out, struct error *err);
/* Waits until the leader has taken and verified a backup of at least this revision, or fails with its reason. */
MUST_CHECK int backups_await(struct session *s, uint64_t revision, struct error *err);
