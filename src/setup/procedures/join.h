/* Joins this machine to a cluster, or tells the cluster that the machine's address has changed. */
#pragma once

#include "proto/node/join_token.h"
#include "setup/machine/machine.h"

/* Reads TOKEN@ADDRESS from `word`, or from standard input if that is "-", where the whole `logship VERB` command is
 * accepted too. */
MUST_CHECK int join_read_token(const char *word, const char *verb, struct join_token *out,
                               struct error *err);
MUST_CHECK int join_run(struct machine *m, const struct join_token *token, struct error *err);
MUST_CHECK int join_move(struct machine *m, struct error *err);

struct standby_setup {
    struct machine machine;
    const char *site, *leading_site;
    struct join_token token;
};

/* Sets this machine up as a standby master, and starts it. */
MUST_CHECK int standby_setup_run(struct standby_setup *w, struct error *err);
