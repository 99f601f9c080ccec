/* Reverts selected changes to an object, field by field, and preserves the effects of all other changes. These
 * functions do no I/O.
 *
 * The caller supplies all changes in order. A field gets back the value that it had before the reverted changes, unless
 * another change has set it since, to any value. In that case the field stays as it is, and this is reported.
 *
 * The schema determines what counts as one field (members.h). Something that was added or removed as a whole, such as a
 * container or a probe, is reverted as a whole or not at all. Only collections, such as labels, are split up in that
 * case. An object that a reverted change created is deleted, unless people have changed it since.
 *
 * Texts and lists without keys are merged by line and by element (three_way.h), and stay as a whole if the edits
 * overlap. The parts of one change that belong together (halves.h) are all reverted, or all stay. */
#pragma once

#include "base/map.h"
#include "proto/codec/mp.h"

struct type;

/* To initialize this struct, zero it and set `type`. */
struct revert {
    const struct type *type; /* The object's schema, or NULL if unknown. */
    /* The runs of consecutive changes to revert, with no other change inside a run. */
    struct revert_run *runs;
    size_t count, cap, bytes;
    bool in_run;
    struct map later; /* Maps each path to the revisions at which other changes last set it. */
    /* The revision at which another change last created or deleted the object. */
    uint64_t replaced;
    uint64_t by_people; /* The revision at which other people last changed the object. */
    /* Whether revert_finish has found a field that already has its old value again. */
    bool partly_reverted;
    struct arena *memory;
};

enum revert_author {
    REVERT_TAKEN_BACK,
    REVERT_OTHER_PERSON,
    REVERT_CLUSTER, /* The change was made by a controller or a node. */
};
/* Adds the next change. `before` or `after` is MP_END if the object did not exist. Revisions must increase. */
void revert_add(struct revert *r, struct mp before, struct mp after, uint64_t revision,
                enum revert_author author);

/* A field that is not reverted. */
struct revert_stay {
    struct str path;   /* An empty path means the whole object. */
    uint64_t revision; /* The change that prevents reverting it, or 0 if unknown. */
    bool overlaps; /* The field is a text or a list, and both changes edited the same part of it. */
    /* If not empty, the field stays only because it belongs with this one, which `revision` has changed. */
    struct str tied_to;
};
/* Called once for each field that is not reverted. */
typedef void revert_stays_fn(void *ctx, const struct revert_stay *stay);
/* Writes the desired object to `out`, which must be empty, and writes nothing if the object should be deleted. `now` is
 * the result of the last change, or any later version, whose further differences are preserved. `stays` may be NULL. */
void revert_finish(struct revert *r, struct mp now, struct buf *out, revert_stays_fn *stays,
                   void *ctx);
/* Returns whether the change from `before` to `after`, which is not added yet, reverts the changes so far. */
bool revert_is_done_by(struct revert *r, struct mp before, struct mp after);
void revert_free(struct revert *r);
