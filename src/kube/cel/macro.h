/* CEL macros, such as `list.all(x, x > 0)`, which declares the variable x for its body.
 *
 * Kubernetes expands each macro into a loop with an accumulator, and charges for every step of that expansion. The
 * macro table holds the sums of those charges, so that costs match Kubernetes. */
#pragma once

#include "base/str.h"

enum cel_macro_kind {
    CEL_MACRO_ALL,
    CEL_MACRO_EXISTS,
    CEL_MACRO_EXISTS_ONE,
    CEL_MACRO_FILTER,
    CEL_MACRO_MAP,       /* The map and transformList macros. */
    CEL_MACRO_TRANSFORM, /* The transformMap macro. */
    CEL_MACRO_ENTRIES,   /* The transformMapEntry macro. */
    CEL_MACRO_SORT,      /* The sortBy macro. */
    CEL_MACRO_OPTIONAL,  /* The optMap macro. */
    CEL_MACRO_FLAT,      /* The optFlatMap macro. */
    CEL_MACRO_BIND,      /* cel.bind(name, value, body), which the checker recognizes. */
};

struct cel_macro {
    const char *name;
    enum cel_macro_kind kind;
    uint8_t variables; /* The number of variables that the macro declares, 1 or 2. */
    /* The number of expression arguments. If it is 2, the first is a filter condition and the second transforms the
     * items that pass. */
    uint8_t bodies;
    /* The first minor Kubernetes version that has this macro, or 0 if all versions have it. */
    uint8_t since;
    uint8_t per_item; /* The cost of each iteration. */
    uint8_t per_kept; /* The additional cost of each item that passes the condition. */
    uint8_t at_end;   /* The cost of producing the result after the loop. */
};

/* Returns the macro with this name and number of arguments, counting its variables. Returns NULL if there is none, in
 * which case the call is an ordinary function call. */
const struct cel_macro *cel_macro_find(struct str name, uint32_t arguments, unsigned version);
