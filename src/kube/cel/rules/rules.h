/* The validation rules of a schema: x-kubernetes-validations.
 *
 * They are compiled once with their schema, and then checked on every object that is written. A rule
 * sees its value as `self`, and on updates the value before as `oldSelf`: that is found along
 * properties, keys of maps, and the items of lists of type map, which their keys identify.
 *
 * What was broken before may stay so: if a value did not change, or lies in one that did not change,
 * a rule that fails, or gives an error, is a warning. Rules about the change itself are always errors. */
#ifndef LOGSHIP_KUBE_CEL_RULES_RULES_H
#define LOGSHIP_KUBE_CEL_RULES_RULES_H

#include "base/map.h"
#include "kube/cel/cel.h"
#include "kube/structural/structural.h"

struct cel_rules;

/* What expressions may use. */
struct cel_rules_terms {
    unsigned version; /* and `strict`: as in struct cel_environment; strict also limits the cost */
    bool strict;
    /* Texts of expressions for which neither counts, since they are stored already; or NULL. */
    const struct map *stored;
};

/* NULL: the schema has no rules. `path` leads to the schema within its definition. What is wrong with
 * rules, or makes them too dear, becomes a cause in Kubernetes' words. Everything lies in `memory` and
 * refers to the schema. */
const struct cel_rules *cel_rules_compile(struct arena *memory, struct mp schema,
                                          const struct structural *structural,
                                          const struct cel_rules_terms *terms, const char *path,
                                          struct causes *wrong);
/* Puts the texts of all expressions in a schema, or in several, into a set: slices of it. */
void cel_rules_texts(struct mp schema, struct map *out);

/* `old`: the object before the update; MP_END for a new one. The object fits its schema. */
void cel_rules_check(const struct cel_rules *rules, struct mp object, struct mp old,
                     struct causes *errors, struct causes *warnings);

/* The same for each default value in the schema that `path` leads to. */
void cel_rules_check_defaults(const struct cel_rules *rules, const char *path,
                              struct causes *wrong);

/* Appends the path of a field below a value, as errors show it: ".a['b']" is "a[b]" if a is a map.
 * E_INVALID: it leads nowhere. */
int cel_rules_field_path(const struct structural *s, struct str path, struct buf *out,
                         struct error *err);

#endif
