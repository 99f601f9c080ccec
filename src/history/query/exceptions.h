/* The query parameter `except`, which hides changes from a history search: a comma-separated list of
 * RESOURCE/NAMESPACE/USER. Pure. */
#ifndef LOGSHIP_HISTORY_QUERY_EXCEPTIONS_H
#define LOGSHIP_HISTORY_QUERY_EXCEPTIONS_H

#include "base/error.h"
#include "base/str.h"

int exceptions_check(struct str list, struct error *err); /* E_INVALID: it has another form */
bool exceptions_have(struct str list, const char *resource, struct str ns, struct str user);

#endif
