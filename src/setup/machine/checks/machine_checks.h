/* Examines a machine before `logship init` or `join` changes it. The functions print their findings to stderr, and
 * write nothing to disk. */
#pragma once

#include "net/tls/tls.h"
#include "proto/node/join_token.h"
#include "setup/machine/machine.h"

/* Validates --ignore-check and --mtu, and passes --mtu on to the node and, if `creates_cluster` is set, to the
 * master. */
int machine_checks_take_options(struct machine *m, bool creates_cluster, struct error *err);

/* The next two functions need m->address, and return E_CONFLICT if a check that is not ignored has found an error. On a
 * machine that is or was a member, only a port that is in use is an error, so that no check blocks a repair. */
/* Checks the first master of a new or restored cluster. */
int machine_checks_for_init(struct machine *m, bool restores, struct error *err);
/* Checks a joining machine against the cluster. It also sets m->ranges, and passes the cluster's MTU on to the node. */
int machine_checks_for_join(struct machine *m, const struct join_token *token,
                            struct tls_config *tls, struct error *err);
/* Warns of conflicts with the cluster's ranges, which a restore learns only from the backup, and passes the cluster's
 * MTU on to the node. */
void machine_checks_for_restored_options(struct machine *m);
/* Looks for the reason why no trusted connection to the token's master could be made. `failure` is the result of
 * joining_trust. */
void machine_checks_explain(const struct join_token *token, int failure);
