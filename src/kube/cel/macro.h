/* Macros: `list.all(x, x > 0)` declares the variable x for its body.
 *
 * In Kubernetes each macro is a loop over an accumulated result, and every step of that loop costs
 * something. These are the sums, so that costs agree. */
#ifndef LOGSHIP_KUBE_CEL_MACRO_H
#define LOGSHIP_KUBE_CEL_MACRO_H

#include "base/str.h"

enum cel_macro_kind {
    CEL_MACRO_ALL,
    CEL_MACRO_EXISTS,
    CEL_MACRO_EXISTS_ONE,
    CEL_MACRO_FILTER,
    CEL_MACRO_MAP,       /* also transformList */
    CEL_MACRO_TRANSFORM, /* transformMap */
    CEL_MACRO_ENTRIES,   /* transformMapEntry */
    CEL_MACRO_SORT,      /* sortBy */
    CEL_MACRO_OPTIONAL,  /* optMap */
    CEL_MACRO_FLAT,      /* optFlatMap */
};

struct cel_macro {
    const char *name;
    enum cel_macro_kind kind;
    uint8_t variables; /* 1 or 2 */
    uint8_t bodies;    /* 2: a condition, and what to make of the items that pass */
    uint8_t since;     /* the minor version of Kubernetes that has it; 0: all */
    uint8_t per_item;  /* cost of each round, */
    uint8_t per_kept;  /* of an item that passes the condition, */
    uint8_t at_end;    /* and of the result */
};

/* The macro of this name with this number of arguments, variables included; NULL: it is a function. */
const struct cel_macro *cel_macro_find(struct str name, uint32_t arguments, unsigned version);

#endif
