/* The names of the API verbs (enum kind_verb), as they appear in discovery and in RBAC rules. */
#pragma once

#include "proto/schema/schema.h"

enum { VERB_NAMES = 8 };
/* Sorted by name. */
extern const struct verb_name {
    uint32_t bit;
    const char *name;
} verb_names[VERB_NAMES];

/* Returns the name of a single verb, or "" if `verb` is not one. */
const char *verb_name(uint32_t verb);
