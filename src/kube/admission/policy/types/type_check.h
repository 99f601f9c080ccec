/* Type-checks the expressions of a ValidatingAdmissionPolicy against the kinds that its rules match.
 *
 * Expressions are compiled for objects of any kind, so a wrong field name normally shows up only at run time. This
 * check finds it in advance and reports it in the policy's status. It never blocks a request. */
#pragma once

#include "proto/codec/mp.h"
#include "proto/schema/schema.h"

/* A callback that looks up versions of custom resources. The versions must stay valid during the check. */
struct type_check_kinds {
    void *context;
    /* Returns the matching version, or NULL if it is unknown. `resource` is a resource name such as "crontabs", or a
     * kind name such as "CronTab" if `by_kind` is set. */
    const struct kind_version *(*find)(void *context, struct str group, struct str version,
                                       struct str resource, bool by_kind);
};

/* Checks the policy with this spec, and appends the value of its status.typeChecking. */
void type_check(struct mp spec, const struct type_check_kinds *custom, struct buf *out);
