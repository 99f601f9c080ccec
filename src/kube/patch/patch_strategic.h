/* The two halves of strategic merge: maps (patch_strategic.c) and lists (patch_list.c). Private to
 * them. */
#ifndef LOGSHIP_KUBE_PATCH_PATCH_STRATEGIC_H
#define LOGSHIP_KUBE_PATCH_PATCH_STRATEGIC_H

#include "kube/patch/patch.h"
#include "proto/codec/lookup.h"

/* The schema of a map: its fields, or the one type of all its values. */
struct shape {
    const struct type *fields, *values; /* both NULL: unknown; maps merge, lists are replaced */
};

int strategic_map(struct shape shape, struct mp target, struct mp patch, struct buf *out,
                  struct error *err);

/* The inputs of a merge of lists; missing ones are MP_END. */
struct list_patch {
    const struct field *field;
    struct mp target, patch;
    struct mp order;   /* $setElementOrder/field */
    struct mp deleted; /* $deleteFromPrimitiveList/field */
};
int strategic_list(const struct list_patch *list, struct buf *out, struct error *err);

/* The value of "$patch" in a map. E_INVALID: it is no directive. */
enum directive { DIRECTIVE_NONE, DIRECTIVE_REPLACE, DIRECTIVE_DELETE, DIRECTIVE_MERGE };
int strategic_directive(struct mp map, enum directive *out, struct error *err);

#endif
