/* The cost of CEL function calls, in the units of Kubernetes. A CRD that Kubernetes accepts must also be accepted here,
 * so the rules are the same. At run time, the cost depends on the actual sizes of the values. At compile time, it is
 * estimated from the maximum sizes that the schema allows. */
#pragma once

#include "kube/cel/run.h"

/* The cost rules for functions. The scan cost of a string is a tenth of its length, rounded up. */
enum cel_cost {
    CEL_COST_ONE,
    CEL_COST_SAME, /* Costs 1, and the result has the size of the argument. */
    /* Costs nothing. The second argument is evaluated only if the first is an empty optional. */
    CEL_COST_FALLBACK,
    CEL_COST_TEXT, /* The scan cost of the first argument. The result has the same length. */
    /* The scan cost of the first argument, whose length says nothing about the result. */
    CEL_COST_PARSE,
    CEL_COST_TWICE,  /* Twice the scan cost of the first argument. */
    CEL_COST_PREFIX, /* The rule for startsWith and endsWith. */
    CEL_COST_TO_BYTES,
    CEL_COST_FROM_BYTES,
    CEL_COST_QUOTE,
    CEL_COST_REPLACE,
    CEL_COST_SPLIT,
    CEL_COST_JOIN,
    CEL_COST_EQUAL,    /* The scan cost of the smaller operand. */
    CEL_COST_ORDER,    /* The scan cost of the shorter of the two strings being ordered. */
    CEL_COST_ADD_TEXT, /* The scan cost of both strings together. */
    CEL_COST_ADD_LIST,
    CEL_COST_CONTAINS, /* The product of the scan costs of both strings. */
    CEL_COST_REGEX,    /* The scan cost of the string, times a quarter of the pattern's length. */
    CEL_COST_FIND,
    CEL_COST_IN_LIST,   /* The number of items in the list. */
    CEL_COST_TRAVERSE,  /* The cost of visiting every item and scanning every string in it. */
    CEL_COST_SETS,      /* The product of the sizes of both lists. */
    CEL_COST_SETS_BOTH, /* Twice the product of the sizes of both lists. */
    CEL_COST_NEW_LIST,  /* The size of the resulting list. */
    CEL_COST_FLATTEN,
    CEL_COST_SORT,     /* A cost that is quadratic in the size of the list. */
    CEL_COST_IN_RANGE, /* The rule for containsIP. */
    CEL_COST_IN_RANGE_TEXT,
    CEL_COST_RANGE_IN_RANGE, /* The rule for containsCIDR. */
    CEL_COST_RANGE_IN_RANGE_TEXT,
    CEL_COST_FORMAT_RULE, /* The rule for validate() of a named format. */
    /* An authorization check. The cost limit of one expression allows two of them. */
    CEL_COST_ACCESS,
    CEL_COST_SELECTOR,
};

/* The minimum and maximum number of characters, items or entries that a value can have. */
struct cel_sizes {
    uint64_t min, max;
};

/* The information that the cost estimator has about one argument of a call. */
struct cel_arg_estimate {
    struct cel_sizes size;
    const struct cel_type *type;
    bool has_item;         /* The argument is a list whose item size is known. */
    struct cel_sizes item; /* The size of the list's items, if has_item is set. */
    /* The argument's value if it is a constant, or else NULL. */
    const struct cel_value *constant;
};

/* Returns the actual cost of a call, from the sizes of its arguments and its result. */
uint64_t cel_call_cost(struct cel_run *run, enum cel_cost rule, const struct cel_value *args,
                       unsigned count, struct cel_value result);
/* Returns the worst-case cost of a call. If the rule determines the size of the result, it also sets *result. */
uint64_t cel_call_estimate(enum cel_cost rule, const struct cel_arg_estimate *args, unsigned count,
                           struct cel_sizes *result);

/* Saturating arithmetic: a result that would overflow is UINT64_MAX. */
uint64_t cel_sum(uint64_t a, uint64_t b);
uint64_t cel_product(uint64_t a, uint64_t b);
/* Returns size * factor, rounded up and capped at UINT64_MAX. */
uint64_t cel_scale(uint64_t size, double factor);
