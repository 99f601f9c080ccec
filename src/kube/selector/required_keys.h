/* Lists the label keys that a selector requires, for indexes that also handle set-based requirements. */
#pragma once

#include "kube/selector/selector.h"

/* The strings live as long as the selector. */
struct required_key {
    struct str key;
    const struct str *values; /* The allowed values, without duplicates. */
    size_t count;             /* The length of `values`, or 0 if any value may match. */
};

/* Iterates over the keys that every selected object must have. Start with *at set to 0. */
bool required_keys_next(const struct selector *s, size_t *at, struct required_key *out);
