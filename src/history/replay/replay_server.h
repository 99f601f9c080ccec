/* Serves an earlier state of the cluster as a read-only API (`logship replay --serve`). */
#pragma once

#include "base/error.h"

struct store;
struct world;

/* The options of the server. `ca`, `cert` and `key` must be all set or all NULL. Without them, the server speaks plain
 * HTTP and treats every client as the administrator. `tokens` and `account_key` may be NULL. */
struct replay_serving {
    const char *address, *ca, *cert, *key, *tokens, *account_key;
};

/* Returns E_INVALID if the options do not fit together, and E_DENIED for plain HTTP on an address other than loopback.
 * Call it before the replay, which may take a long time. */
int replay_serving_check(const struct replay_serving *w, struct error *err);
/* Serves the state `w` until the process exits. Clients that log in have the permissions that apply at the end of the
 * log `s`. */
int replay_serve(struct world *w, struct store *s, const struct replay_serving *how,
                 struct error *err);
