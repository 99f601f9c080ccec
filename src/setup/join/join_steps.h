/* The steps that `logship join` and `logship site follow` share. */
#pragma once

#include "setup/machine/checks/machine_checks.h"
#include "setup/machine/joining.h"

/* Reads TOKEN@ADDRESS from `word`, or from standard input if that is "-", where the whole `logship VERB` command is
 * accepted too. */
MUST_CHECK int join_read_token(const char *word, const char *verb, struct join_token *out,
                               struct error *err);
/* Sets j->tls, which the caller frees, finds the machine's address, and checks the machine. Unless only the checks were
 * asked for, it then locks the machine. */
int join_prepare(struct machine *m, struct joining *j, struct error *err);
/* Moves existing data out of the directory for the master with this ID. Such data belongs to a removed master or an
 * earlier standby master, or predates a restore. */
int join_clear_dir(const struct machine *m, uint64_t id, struct error *err);
/* Sets the master's options from the cluster's response and from the command line. */
void join_take_options(struct machine *m, struct mp answer, bool is_new);
