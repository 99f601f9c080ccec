/* What the two halves of the checker share: names and literals (check.c), calls and macros
 * (check_call.c). */
#ifndef LOGSHIP_KUBE_CEL_CHECK_INTERNAL_H
#define LOGSHIP_KUBE_CEL_CHECK_INTERNAL_H

#include "kube/cel/check.h"
#include "kube/cel/unify.h"

struct checker_local {
    struct str name;
    const struct cel_type *type;
};

struct checker {
    struct arena *memory;
    const struct cel_environment *env;
    struct str text;
    struct cel_unifier unifier;
    struct checker_local *locals; /* of the macros around the node, the innermost last */
    uint32_t local_count, local_cap, local_max;
    struct error *err;
    bool failed; /* the first error is in err */
};

/* Sets types in the whole subtree; returns that of the node. */
const struct cel_type *checker_node(struct checker *c, struct cel_node *n);
const struct cel_type *checker_call(struct checker *c, struct cel_node *n);
const struct cel_type *checker_macro(struct checker *c, struct cel_node *n);
const struct cel_type *checker_object(struct checker *c, struct cel_node *n);
/* An item of a literal: with a question mark it gives the value of its optional. */
const struct cel_type *checker_item(struct checker *c, struct cel_node *n);

/* An error, unless types are not checked. Returns dyn. */
const struct cel_type *checker_fail(struct checker *c, uint32_t at, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* "found no matching overload for 'f' applied to '(int, string)'" */
const struct cel_type *checker_no_overload(struct checker *c, uint32_t at, struct str name,
                                           const struct cel_type *const *types, uint32_t count,
                                           bool has_receiver);
/* "a.b.c" of names joined by dots; false: the node is something else, or begins with a local. */
bool checker_path(const struct checker *c, const struct cel_node *n, struct buf *out);

#endif
