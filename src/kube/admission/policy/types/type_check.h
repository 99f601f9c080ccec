/* Checks the expressions of a ValidatingAdmissionPolicy against the kinds that its rules name.
 *
 * Expressions see objects of any kind, so a wrong field is found when one runs. This finds it before, for
 * the policy's status. It stops nothing. */
#ifndef LOGSHIP_KUBE_ADMISSION_POLICY_TYPES_TYPE_CHECK_H
#define LOGSHIP_KUBE_ADMISSION_POLICY_TYPES_TYPE_CHECK_H

#include "proto/codec/mp.h"
#include "proto/schema/schema.h"

/* How to find versions of custom kinds; they live as long as the check. */
struct type_check_kinds {
    void *context;
    /* `resource`: "crontabs"; with `by_kind` "CronTab". NULL: unknown. */
    const struct kind_version *(*find)(void *context, struct str group, struct str version,
                                       struct str resource, bool by_kind);
};

/* Appends the value of status.typeChecking. */
void type_check(struct mp spec, const struct type_check_kinds *custom, struct buf *out);

#endif
