/* Tells a failure that lasts from one that the next attempt resolves, for work that is repeated about once a minute.
 * These functions do no I/O. */
#pragma once

#include <stdint.h>

/* A zeroed lasting_failure has seen no failure. */
struct lasting_failure {
    uint64_t since_ms; /* The time of the first failure after the last success, or 0. */
    char *text;        /* The latest error if the failure has lasted, and NULL otherwise. */
};

/* Records an attempt. `error` is empty if it has succeeded. `now_ms` must not be 0. */
void lasting_failure_note(struct lasting_failure *f, const char *error, uint64_t now_ms);
void lasting_failure_free(struct lasting_failure *f);
