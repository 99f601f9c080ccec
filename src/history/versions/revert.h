/* Takes some changes of an object back, field by field, and leaves what the others did. Pure.
 *
 * It is told of all changes in their order. A field gets the value back that it had before the changes that are taken
 * back, unless another change has set it later, to whatever value. Then it stays, and that is said.
 *
 * What counts as one field is the schema's choice (members.h). Something that was added or removed as a whole, such as
 * a container or a probe, is taken back as a whole or not at all; only maps and lists, such as labels, are taken apart
 * then. An object that was created goes, unless people have changed it since. */
#ifndef LOGSHIP_HISTORY_VERSIONS_REVERT_H
#define LOGSHIP_HISTORY_VERSIONS_REVERT_H

#include "base/map.h"
#include "proto/codec/mp.h"

struct type;

/* Zeroed but for `type` at the beginning. */
struct revert {
    const struct type *type; /* NULL: unknown */
    struct revert_run *runs; /* changes that are taken back, with no others between them */
    size_t count, cap, bytes;
    bool in_run;
    struct map later;   /* by path: when others have set it */
    uint64_t replaced;  /* when others have last created or deleted the object */
    uint64_t by_people; /* when other people have last changed it */
    struct arena *memory;
};

enum revert_author {
    REVERT_TAKEN_BACK,
    REVERT_OTHER_PERSON,
    REVERT_CLUSTER, /* a controller or a node */
};
/* MP_END: the object did not exist. Revisions grow. */
void revert_add(struct revert *r, struct mp before, struct mp after, uint64_t revision,
                enum revert_author author);

/* Is told once of each field that is not taken back, with the revision of the change that is the reason; 0: it is not
 * known. The path is empty for the whole object. */
typedef void revert_stays_fn(void *ctx, struct str path, uint64_t revision);
/* Puts what is to become of the object into the empty `out`; nothing if it is to go. `now` is what the last change
 * left, or any later version: what differs in that one stays. */
void revert_finish(struct revert *r, struct mp now, struct buf *out, revert_stays_fn *stays,
                   void *ctx);
void revert_free(struct revert *r);

#endif
