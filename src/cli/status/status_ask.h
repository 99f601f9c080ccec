/* Asks a master for /logship/status. If the one of the kubeconfig does not answer, any other master of the same
 * cluster that the kubeconfig knows is as good. */
#ifndef LOGSHIP_CLI_STATUS_STATUS_ASK_H
#define LOGSHIP_CLI_STATUS_STATUS_ASK_H

#include "cli/access/session.h"

struct status_answer {
    struct session_answer document;
    char server[300]; /* that answered */
};
/* Waits up to timeout_ms for each master. `message` gets the reason for a failure, or else a warning if another master
 * than that of the kubeconfig gave the answer. Both end with a line break. */
int status_ask(const struct access_options *o, unsigned timeout_ms, struct status_answer *out,
               struct buf *message);
void status_answer_free(struct status_answer *a);

#endif
