/* Functions and operators, as data.
 *
 * A library is a file with a table of rows like
 *     {"startsWith", "string.(string) bool", strings_starts_with, CEL_COST_PREFIX, 0},
 * and one row tells everything: the checker reads the types, the evaluator calls the function with
 * arguments of these types, the estimate and the evaluator take the cost, and an expression may use it
 * from a version of Kubernetes on. To add a function is to add a row. */
#ifndef LOGSHIP_KUBE_CEL_FUNCTION_H
#define LOGSHIP_KUBE_CEL_FUNCTION_H

#include "kube/cel/function_cost.h"
#include "kube/cel/run.h"

enum { CEL_ARGS_MAX = 4 };

/* The parameters of a function. The receiver is args[0]; arguments are no errors. */
#define CEL_CALL                                                                                   \
    struct cel_run *run __attribute__((unused)), const struct cel_value *args,                     \
        unsigned count __attribute__((unused))
typedef struct cel_value (*cel_function)(CEL_CALL);

struct cel_function_row {
    const char *name; /* of operators as in messages: "_+_" */
    /* "RECEIVER.(TYPES) RESULT" or "(TYPES) RESULT"; the letters A and B stand for any type. */
    const char *signature;
    cel_function run;
    enum cel_cost cost;
    unsigned since; /* the minor version of Kubernetes that has it; 0: all */
};
enum { CEL_SINCE_CHANGES = 2000 }; /* only for expressions that make changes */

/* A row with its signature read. */
struct cel_overload {
    const struct cel_function_row *row;
    struct str name;
    bool has_receiver;
    uint8_t count;
    uint8_t kinds[CEL_ARGS_MAX]; /* of the arguments; CEL_DYN: any */
    const struct cel_type *params[CEL_ARGS_MAX];
    const struct cel_type *result;
};

/* All overloads of a name, next to each other; NULL: there is no such function. */
const struct cel_overload *cel_overloads(struct str name, uint32_t *count);

/* Tables end with a row without a name. */
extern const struct cel_function_row cel_library_operators[], cel_library_convert[],
    cel_library_strings[], cel_library_time[], cel_library_lists[], cel_library_sets[],
    cel_library_optional[], cel_library_regex[], cel_library_url[], cel_library_quantity[],
    cel_library_semver[], cel_library_network[], cel_library_names[], cel_library_print[],
    cel_library_authorizer[];

#endif
