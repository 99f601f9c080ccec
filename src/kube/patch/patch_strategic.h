/* The private interface between the two halves of strategic merge patch. patch_strategic.c merges maps, and
 * patch_list.c merges lists. three_way_patch.c uses them to join two patches. */
#pragma once

#include "kube/patch/patch.h"
#include "proto/codec/lookup.h"

#define ORDER_PREFIX  "$setElementOrder/"
#define DELETE_PREFIX "$deleteFromPrimitiveList/"

enum strategic_mode {
    STRATEGIC_LENIENT, /* This is the mode of patch_strategic. */
    STRATEGIC_EXACT,   /* This is the mode of patch_strategic_exactly. */
    /* The target is itself a patch, so nulls and directives are kept for the server. */
    STRATEGIC_JOIN,
};

/* The schema of a map, given either as a type with named fields or as the one type that all its values have. */
struct shape {
    /* If both are NULL, the schema is unknown. Nested maps are then merged, and lists are replaced. */
    const struct type *fields, *values;
    enum strategic_mode mode;
};

int strategic_map(struct shape shape, struct mp target, struct mp patch, struct buf *out,
                  struct error *err);
/* Works like strategic_map, but checks that the patch is a map and leaves `out` unchanged on failure. */
int strategic_root(struct shape shape, struct mp target, struct mp patch, struct buf *out,
                   struct error *err);

/* The inputs for merging one list. An input that is absent is MP_END. */
struct list_patch {
    const struct field *field;
    enum strategic_mode mode;
    struct mp target, patch;
    struct mp order;   /* The value of the directive $setElementOrder/FIELD. */
    struct mp deleted; /* The value of the directive $deleteFromPrimitiveList/FIELD. */
};
int strategic_list(const struct list_patch *list, struct buf *out, struct error *err);
/* Returns E_INVALID if the list has a merge key and the element lacks it. */
int strategic_check_key(const struct field *list, struct mp element, struct error *err);

/* The values of the "$patch" key in a map. */
enum directive { DIRECTIVE_NONE, DIRECTIVE_REPLACE, DIRECTIVE_DELETE, DIRECTIVE_MERGE };
/* Reads the "$patch" key of a map. Returns E_INVALID if its value is not a known directive. */
int strategic_directive(struct mp map, enum directive *out, struct error *err);
