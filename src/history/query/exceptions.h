/* Parses the query parameter `except`, which hides changes from a history search. It is a comma-separated list of
 * RESOURCE/NAMESPACE/USER. These functions do no I/O. */
#pragma once

#include "base/error.h"
#include "base/str.h"

/* Returns E_INVALID if the list is malformed or too long. */
int exceptions_check(struct str list, struct error *err);
bool exceptions_have(struct str list, const char *resource, struct str ns, struct str user);
