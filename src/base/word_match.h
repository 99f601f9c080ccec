/* Finds whole words in prose and in names such as "FailedMount". */
#pragma once

#include "base/str.h"

/* Returns whether the text contains any of the "|"-separated alternatives in `parts`. Only whole words match. A capital
 * letter starts a new word, so "FailedMount" contains "Mount", but not "Fail". */
bool text_has(struct str text, const char *parts);
