/* The permissions that later releases added to the default roles and bindings.
 *
 * default_roles.tsv has the current edition of the roles. A role that an earlier release created
 * gets only what is listed here, because anything else that it lacks was removed by an
 * administrator. So whoever adds a permission to an existing role lists it here with a new edition. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_ROLE_ADDITIONS_H
#define LOGSHIP_ACTORS_CONTROLLERS_ROLE_ADDITIONS_H

#include "proto/schema/schema.h"

/* Roles have this annotation since edition 3, if anything was ever added to them. */
#define ROLE_EDITION_ANNOTATION "logship.io/defaults-edition"
enum { ROLE_EDITION_FIRST = 1, ROLE_EDITION_LAST_UNMARKED = 2, ROLE_EDITION_CURRENT = 3 };

struct role_addition {
    unsigned edition;             /* the first one that has this addition */
    struct schema_role_rule rule; /* for a binding, only `role` is set, and names the binding */
    const char *subject;          /* for a binding: "KIND NAME" */
};
extern const struct role_addition role_additions[];
extern const unsigned role_addition_count;

#endif
