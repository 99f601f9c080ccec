/* Requests /logship/status from a master. If the kubeconfig's master does not respond, the other masters of the same
 * cluster in the kubeconfig are tried. */
#pragma once

#include "client/session.h"

struct status_answer {
    struct session_answer document;
    char server[300]; /* The URL of the master that responded. */
};
/* Fetches the status, waiting up to `timeout_ms` for each master. On failure, `message` receives the reason. On
 * success, it receives a warning if the response came from a master other than the kubeconfig's. The message ends with
 * a line break. */
MUST_CHECK int status_ask(struct session *s, const struct access_options *o, unsigned timeout_ms,
                          struct status_answer *out, struct buf *message);
