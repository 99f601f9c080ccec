/* Finds whole words in prose and in names such as "FailedMount". */
#pragma once

#include "base/str.h"

/* Returns whether the text contains any of these parts, which "|" separates. A part never matches a piece of a word.
 * Capitals divide words too, so "FailedMount" has "Mount", but not "Fail". */
bool text_has(struct str text, const char *parts);
