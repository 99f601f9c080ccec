/* Codes for the refusals that a client must tell apart from others with the same HTTP status. A master sends the code
 * as the reason of a cause in `details.causes`, as Kubernetes does. Clients up to version 0.3.0 search the
 * messages of these refusals instead, for the same phrases with which today's clients recognize an older master. */
#pragma once

#include "proto/schema/causes.h"

enum refusal_cause {
    REFUSAL_UNSPECIFIED,
    REFUSAL_OBJECT_NOT_IN_HISTORY,
    REFUSAL_NAMESPACE_NOT_IN_HISTORY,
    REFUSAL_DROPPED_BY_RETENTION,
    REFUSAL_GENERATING_KEY,
    REFUSAL_VERSION_TOO_LARGE, /* Kubernetes defines this code. */
};

/* Adds the cause to the list for a Status, unless it is REFUSAL_UNSPECIFIED. */
void refusal_cause_add(struct causes *list, enum refusal_cause cause);
/* Returns whether the body of an error response has this cause. */
bool refusal_has_cause(struct mp body, enum refusal_cause cause);
