/* The CEL validation rules in a CRD's schema (x-kubernetes-validations).
 *
 * The rules are compiled once with their schema, and are then checked on every object that is written. A rule sees its
 * value as `self` and, in an update, the previous value as `oldSelf`. The previous value is found by following
 * properties, map keys, and the keys of items in lists of type map.
 *
 * Validation ratchets, so existing violations may remain: if a value or one that encloses it did not change, a rule
 * that fails or gives an error causes only a warning. Transition rules, which use `oldSelf`, always cause errors. */
#pragma once

#include "base/map.h"
#include "kube/cel/cel.h"
#include "kube/structural/structural.h"

struct cel_rules;

/* The options for compiling validation rules. */
struct cel_rules_options {
    /* `version` and `strict` have the same meaning as in struct cel_environment. `strict` also enforces the limits on
     * estimated cost. */
    unsigned version;
    bool strict;
    /* The set of expression texts that are already stored, or NULL. They are compiled without the restrictions of
     * `version` and `strict`, but the cost limits still apply to them. */
    const struct map *stored;
};

/* Compiles all rules in a schema, and returns NULL if it has none. `path` is the location of the schema within its CRD.
 * Rules that are invalid or too expensive are added to `wrong`, worded as in Kubernetes. The result is allocated in
 * `memory` and points into the schema. */
const struct cel_rules *cel_rules_compile(struct arena *memory, struct mp schema,
                                          const struct structural *structural,
                                          const struct cel_rules_options *terms, const char *path,
                                          struct causes *wrong);
/* Adds the texts of all expressions in a schema, or in a list of schemas, to the set `out`. The keys point into
 * `schema`. */
void cel_rules_collect_expressions(struct mp schema, struct map *out);

/* Checks an object against the rules. The object must already conform to its schema. `old` is the object before the
 * update, or MP_END for a new object. */
void cel_rules_check(const struct cel_rules *rules, struct mp object, struct mp old,
                     struct causes *errors, struct causes *warnings);

/* Checks each default value in the schema against the rules, except those below additionalProperties. The fields of
 * the errors are relative to the schema. If `fills` is set, a default gets the defaults of its own fields first, and is
 * not checked as its own previous value. */
void cel_rules_check_defaults(const struct cel_rules *rules, bool fills, struct causes *wrong);

/* Resolves a rule's fieldPath against the schema, and appends it as error messages show it: ".a['b']" becomes "a[b]" if
 * a is a map. Returns E_INVALID if the path is malformed or refers to no field. */
int cel_rules_field_path(const struct structural *s, struct str path, struct buf *out,
                         struct error *err);
