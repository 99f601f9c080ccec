/* Joins this machine to a cluster, or tells the cluster that the machine's address has changed. */
#pragma once

#include "proto/node/join_token.h"
#include "setup/machine/machine.h"

MUST_CHECK int join_run(struct machine *m, const struct join_token *token, struct error *err);
MUST_CHECK int join_move(struct machine *m, struct error *err);
