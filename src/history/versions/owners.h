/* Gives the fields that an undo or a restore writes back to the field managers that used to own them, so that their
 * next server-side apply does not conflict with the undo. These functions do no I/O. */
#pragma once

#include "proto/codec/mp.h"

struct type;

/* A version of an object. Both values are MP_END if the object did not exist. */
struct owned_version {
    struct mp manifest, managed_fields;
};

/* The versions before and after each run of consecutive changes that are reverted. To initialize it, zero it. */
struct owners_history {
    struct owners_run *runs;
    size_t count, cap;
    bool in_run;
};

/* Adds the next change of the object. `reverted` says whether the undo reverts it. */
void owners_add(struct owners_history *h, struct owned_version before, struct owned_version after,
                bool reverted);
/* Appends a managedFields list that says who should own the fields that the undo affects, once `now` has been replaced
 * with `wanted`. If `whole` is set, it covers all fields, for an object that is created again. */
void owners_put_former(const struct owners_history *h, const struct type *type,
                       struct owned_version now, struct mp wanted, bool whole, struct buf *out);
void owners_free(struct owners_history *h);

/* Appends the managedFields list `live` after moving the fields in the list `former` to their managers there. The
 * manager called `writer` gives up all other fields too. Returns false, and appends nothing, if that is no change. */
bool owners_hand_back(struct mp live, struct mp former, const char *writer, struct buf *out);
