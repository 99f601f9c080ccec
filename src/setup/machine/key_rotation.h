/* Rotates the keys of a running cluster, by performing each step of master/keys/key_change.h on all masters. */
#pragma once

#include "client/session.h"
#include "master/keys/key_change.h"

enum { KEYS_SHOWN_DIGITS = 8 };
enum key_rotation_phase { KEY_ROTATION_USE_NEW, KEY_ROTATION_RETIRE_OLD };

/* Fetches the fingerprints of each master's keys. */
MUST_CHECK int key_rotation_list(struct session *s, struct session_answer *out, struct error *err);
/* Performs one phase and prints its progress. `access` holds the options with which the session was opened. */
MUST_CHECK int key_rotation_run(struct session *s, const struct access_options *access,
                                enum key_kind kind, enum key_rotation_phase phase,
                                struct error *err);
