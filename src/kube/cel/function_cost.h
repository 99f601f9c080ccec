/* What calls cost, in Kubernetes' units. Definitions that pass there must pass here, so the same
 * rules count: when an expression runs by the sizes that values have, and when it is defined by the
 * largest sizes that the schema allows. */
#ifndef LOGSHIP_KUBE_CEL_FUNCTION_COST_H
#define LOGSHIP_KUBE_CEL_FUNCTION_COST_H

#include "kube/cel/run.h"

/* "text" is a tenth of its length, rounded up. */
enum cel_cost {
    CEL_COST_ONE,
    CEL_COST_SAME,     /* one; the result has the size of the argument */
    CEL_COST_FALLBACK, /* nothing; the second argument only counts if the first has no value */
    CEL_COST_TEXT,     /* the text of the first argument; the result is as long */
    CEL_COST_PARSE,    /* the same, and the result has no length */
    CEL_COST_TWICE,    /* twice the text */
    CEL_COST_PREFIX,   /* startsWith, endsWith */
    CEL_COST_TO_BYTES,
    CEL_COST_FROM_BYTES,
    CEL_COST_QUOTE,
    CEL_COST_REPLACE,
    CEL_COST_SPLIT,
    CEL_COST_JOIN,
    CEL_COST_EQUAL,    /* the smaller one */
    CEL_COST_ORDER,    /* of texts: likewise */
    CEL_COST_ADD_TEXT, /* both texts */
    CEL_COST_ADD_LIST,
    CEL_COST_CONTAINS, /* the product of the texts */
    CEL_COST_REGEX,    /* the text times a quarter of the pattern */
    CEL_COST_FIND,
    CEL_COST_IN_LIST,   /* the number of items */
    CEL_COST_TRAVERSE,  /* all items with their texts */
    CEL_COST_SETS,      /* the product of the sizes */
    CEL_COST_SETS_BOTH, /* twice that */
    CEL_COST_NEW_LIST,  /* the size of the new list */
    CEL_COST_FLATTEN,
    CEL_COST_SORT,     /* the square of the size */
    CEL_COST_IN_RANGE, /* containsIP */
    CEL_COST_IN_RANGE_TEXT,
    CEL_COST_RANGE_IN_RANGE, /* containsCIDR */
    CEL_COST_RANGE_IN_RANGE_TEXT,
    CEL_COST_FORMAT_RULE, /* validate */
    CEL_COST_ACCESS,      /* a question to the authorizer: two fit into one expression */
    CEL_COST_SELECTOR,
};

/* How many characters, items or entries a value can have. */
struct cel_sizes {
    uint64_t min, max;
};

/* An argument, as far as the estimate knows it. */
struct cel_estimated {
    struct cel_sizes size;
    const struct cel_type *type;
    bool has_item;                    /* a list whose items are known, */
    struct cel_sizes item;            /* and how large they are */
    const struct cel_value *constant; /* or NULL */
};

uint64_t cel_call_cost(struct cel_run *run, enum cel_cost rule, const struct cel_value *args,
                       unsigned count, struct cel_value result);
/* At most; *result gets the size of the result if the rule knows it. */
uint64_t cel_call_estimate(enum cel_cost rule, const struct cel_estimated *args, unsigned count,
                           struct cel_sizes *result);

/* Sums and products that stay at UINT64_MAX. */
uint64_t cel_sum(uint64_t a, uint64_t b);
uint64_t cel_product(uint64_t a, uint64_t b);
uint64_t cel_scale(uint64_t size, double factor); /* rounded up */

#endif
