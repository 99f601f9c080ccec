/* The permissions that later releases added to the default roles and bindings.
 *
 * default_roles.tsv holds the current edition of the roles. A role that an older version created gets only the
 * permissions in role_additions.tsv, because any other missing permission was removed by an administrator. */
#pragma once

#include "proto/schema/schema.h"

/* The annotation that records the edition of a role or binding. It exists from edition 3 on, and is set only on objects
 * that have had additions. */
#define ROLE_EDITION_ANNOTATION "logship.io/defaults-edition"
enum { ROLE_EDITION_FIRST = 1, ROLE_EDITION_LAST_UNMARKED = 2, ROLE_EDITION_CURRENT = 4 };

struct role_addition {
    unsigned edition; /* The first edition that has this addition. */
    /* The added rule. For a binding, `role` names the binding, and the rest is empty. */
    struct schema_role_rule rule;
    /* The subject added to a binding, as "KIND NAME", or NULL for a role. */
    const char *subject;
};
extern const struct role_addition role_additions[];
extern const unsigned role_addition_count;
