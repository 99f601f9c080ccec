/* Internal functions for a master's small state files, which store_open, store_verify and the tests need in addition to
 * store.h. */
#pragma once

#include "store/findings.h"
#include "store/store_internal.h"

/* --- hard_state.c --- */
/* The size of each of the two copies of term and vote in the file `slots`. */
enum { HARD_STATE_SIZE = SMALL_FILE_COPY };
struct hard_state_value {
    uint64_t sequence, term, vote;
};
int hard_state_create(struct store *s, struct error *err);
/* Returns false only if the directory certainly lacks this file. */
bool store_has(const struct store *s, const char *name);
int hard_state_require(const struct store *s, struct error *err);
int hard_state_open(struct store *s, struct error *err);
void hard_state_check(const struct store *s, uint64_t *out_term, struct store_findings *f);
void hard_state_encode(const struct hard_state_value *v, unsigned char out[HARD_STATE_SIZE]);
MUST_CHECK int hard_state_decode(const unsigned char *bytes, struct hard_state_value *out);

/* --- stale_disk.c --- */
/* The size of each of the two copies of the stale-disk evidence in the file `past`. */
enum { STALE_DISK_SIZE = SMALL_FILE_COPY };
bool stale_disk_copy_is_intact(const unsigned char *copy);
