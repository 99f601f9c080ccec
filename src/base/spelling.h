/* Finds the word that a user probably meant. This code does no I/O. */
#pragma once

#include "base/str.h"

struct spelling {
    struct str typed;
    const char *closest; /* The most similar word so far, or NULL if none is similar enough. */
    size_t distance;
};

void spelling_consider(struct spelling *s, const char *word);
