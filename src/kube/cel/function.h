/* Describes CEL functions and operators as data. Each library is a file with a table of rows such as
 *
 *     {"startsWith", "string.(string) bool", strings_starts_with, CEL_COST_PREFIX, 0},
 *
 * One row defines an overload completely. The checker reads its signature, and the evaluator calls its C function with
 * arguments of those types. The estimator and the evaluator apply its cost rule. The last column is the Kubernetes
 * version from which expressions may use it. To add a function, add a row. */
#pragma once

#include "kube/cel/function_cost.h"
#include "kube/cel/run.h"

enum { CEL_ARGS_MAX = 4 };

/* The parameter list of a C function that implements a CEL function. A receiver is passed as args[0]. No argument is
 * ever an error value. */
#define CEL_CALL                                                                                   \
    struct cel_run *run __attribute__((unused)), const struct cel_value *args,                     \
        unsigned count __attribute__((unused))
typedef struct cel_value (*cel_function)(CEL_CALL);

struct cel_function_row {
    /* The function's name. Operators are named as in error messages, such as "_+_". */
    const char *name;
    /* The signature, as "RECEIVER.(TYPES) RESULT" or "(TYPES) RESULT". The letters A and B stand for any type. */
    const char *signature;
    cel_function run;
    enum cel_cost cost;
    /* The first minor Kubernetes version that has this overload, or 0 if all versions have it. */
    unsigned since;
};
/* As a value of `since`, this restricts a function to expressions that construct mutations (makes_changes). */
enum { CEL_SINCE_CHANGES = 2000 };

/* A function row together with its parsed signature. */
struct cel_overload {
    const struct cel_function_row *row;
    struct str name;
    bool has_receiver;
    uint8_t count;
    uint8_t kinds[CEL_ARGS_MAX]; /* The kind of each argument. CEL_DYN accepts any kind. */
    const struct cel_type *params[CEL_ARGS_MAX];
    const struct cel_type *result;
};

/* Returns the array of all overloads with this name and sets *count. Returns NULL if there is no such function. */
const struct cel_overload *cel_overloads(struct str name, uint32_t *count);

/* The function table of each library. Every table ends with a row whose name is NULL. */
extern const struct cel_function_row cel_library_operators[], cel_library_convert[],
    cel_library_strings[], cel_library_time[], cel_library_lists[], cel_library_sets[],
    cel_library_optional[], cel_library_regex[], cel_library_url[], cel_library_quantity[],
    cel_library_semver[], cel_library_network[], cel_library_names[], cel_library_print[],
    cel_library_authorizer[];
