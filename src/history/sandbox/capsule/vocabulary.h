/* Fixed lists of words that reveal nothing about a particular cluster. These functions do no I/O. */
#pragma once

#include "base/str.h"

/* Returns whether `word` is one of the space-separated words in `list`. */
bool word_list_has(const char *list, struct str word);
/* Returns whether the text starts, or ends, with one of the space-separated words in `list`. */
bool word_list_starts(const char *list, struct str text);
bool word_list_ends(const char *list, struct str text);

/* Returns whether the cluster's own messages use this word, ignoring case. */
bool vocabulary_has(struct str word);
