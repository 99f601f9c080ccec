/* Adds, removes, moves and replaces the masters of a running cluster. The functions print their progress. */
#pragma once

#include "client/session.h"
#include "setup/local/passed_options.h"

#define MEMBERS_PATH "/logship/masters"

/* Requests a change such as "add" with its subject, and stores the ID of the new or changed master in *id. `to` is the
 * new address for "move", and otherwise NULL. */
MUST_CHECK int members_send_change(struct session *s, const char *change, const char *subject,
                                   const char *to, unsigned long long *id, struct error *err);
MUST_CHECK int members_move(struct session *s, const char *name, const char *to, struct error *err);
/* `dir` is the directory of a local cluster, or NULL. */
MUST_CHECK int members_remove(const struct access_options *access, const char *dir,
                              const char *name, struct error *err);

/* These functions start a new master in a local cluster, and wait until it votes. Each step is saved before the next
 * one starts, so that another run can resume after an interruption. */
MUST_CHECK int members_add_local(const struct access_options *access, const char *dir,
                                 struct error *err);
MUST_CHECK int members_replace_local(const char *dir, unsigned long long lost,
                                     const struct passed_options *given, struct error *err);
