/* Declarations shared by the parts of the CEL type checker: names and literals (check.c), calls and macros
 * (check_call.c), and object literals (check_object.c). */
#pragma once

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
    /* The variables of the macros that enclose the current node, with the innermost last. */
    struct checker_local *locals;
    uint32_t local_count, local_cap, local_max;
    struct error *err;
    bool failed; /* The check has failed, and `err` holds the first error. */
};

/* Sets the types in the whole subtree, and returns the type of the node. */
const struct cel_type *checker_node(struct checker *c, struct cel_node *n);
const struct cel_type *checker_call(struct checker *c, struct cel_node *n);
const struct cel_type *checker_macro(struct checker *c, struct cel_node *n);
const struct cel_type *checker_object(struct checker *c, struct cel_node *n);
/* Checks an item of a literal and returns its type. For an item marked with "?", that is the type inside the
 * optional. */
const struct cel_type *checker_item(struct checker *c, struct cel_node *n);

/* Records an error, unless the checker already has one or the environment's `unchecked` flag is set. Returns the type
 * dyn. */
const struct cel_type *checker_fail(struct checker *c, uint32_t at, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Records an error such as "found no matching overload for 'f' applied to '(int, string)'", and returns the type
 * dyn. */
const struct cel_type *checker_no_overload(struct checker *c, uint32_t at, struct str name,
                                           const struct cel_type *const *types, uint32_t count,
                                           bool has_receiver);
/* Appends the dotted name that the node spells, such as "a.b.c". Returns false if the node is not such a name, or if
 * the name starts with a macro variable. */
bool checker_path(const struct checker *c, const struct cel_node *n, struct buf *out);
