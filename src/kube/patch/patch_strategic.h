/* The private interface between the two halves of strategic merge patch. patch_strategic.c merges maps, and
 * patch_list.c merges lists. */
#pragma once

#include "kube/patch/patch.h"
#include "proto/codec/lookup.h"

/* The schema of a map, given either as a type with named fields or as the one type that all its values have. */
struct shape {
    /* If both are NULL, the schema is unknown. Nested maps are then merged, and lists are replaced. */
    const struct type *fields, *values;
};

int strategic_map(struct shape shape, struct mp target, struct mp patch, struct buf *out,
                  struct error *err);

/* The inputs for merging one list. An input that is absent is MP_END. */
struct list_patch {
    const struct field *field;
    struct mp target, patch;
    struct mp order;   /* The value of the directive $setElementOrder/FIELD. */
    struct mp deleted; /* The value of the directive $deleteFromPrimitiveList/FIELD. */
};
int strategic_list(const struct list_patch *list, struct buf *out, struct error *err);

/* The values of the "$patch" key in a map. */
enum directive { DIRECTIVE_NONE, DIRECTIVE_REPLACE, DIRECTIVE_DELETE, DIRECTIVE_MERGE };
/* Reads the "$patch" key of a map. Returns E_INVALID if its value is not a known directive. */
int strategic_directive(struct mp map, enum directive *out, struct error *err);
