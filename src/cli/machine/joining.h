/* This machine asks a master to let it in (master/join/join_endpoint.h), and sets its node up. */
#ifndef LOGSHIP_CLI_MACHINE_JOINING_H
#define LOGSHIP_CLI_MACHINE_JOINING_H

#include "cli/machine/machine.h"
#include "net/tls/tls.h"
#include "proto/codec/mp.h"
#include "proto/node/join_token.h"

/* A configuration that trusts only the CA that the token names. Nothing secret is sent for it. */
int joining_trust(const struct join_token *token, struct tls_config **out, struct error *err);

struct joining {
    const char *master; /* its API address */
    struct tls_config *tls;
    const struct join_token *token; /* NULL: `tls` has an administrator's certificate */
    bool as_master, as_node;
};
/* Makes the machine's key unless it has one, and repeats the request while the masters say so. */
int joining_ask(const struct machine *m, const struct joining *j, struct buf *answer,
                struct error *err);
/* With that answer: writes the node's files, starts its agent, and waits until the node is ready. */
int joining_start_node(struct machine *m, const struct joining *j, struct mp answer,
                       struct error *err);
/* Both, for the node beside this machine's master. */
int joining_own_node(struct machine *m, struct error *err);

#endif
