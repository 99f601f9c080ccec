/* Whether the one who asks may do something: `authorizer.group('apps').resource('deployments')
 * .check('create').allowed()`.
 *
 * Whoever evaluates expressions with such a variable sets run->authorizer, which decides. A variable's
 * value is cel_access_value(CEL_AUTHORIZER, ...); that of authorizer.requestResource is a CEL_RESOURCE_CHECK
 * which describes the request. */
#ifndef LOGSHIP_KUBE_CEL_AUTHORIZER_H
#define LOGSHIP_KUBE_CEL_AUTHORIZER_H

#include "kube/cel/value.h"

/* What is asked. Empty texts were not given. */
struct cel_access {
    struct str verb;
    struct str path; /* of no resource: "/healthz"; then the following are empty */
    struct str group, resource, subresource, namespace, name;
    struct str field_selector, label_selector;
    /* Who: a service account, or the user of the request if both are empty. */
    struct str account_namespace, account_name;
};

struct cel_decision {
    bool allowed;
    struct str reason, error;
};

struct cel_authorizer {
    void *context;
    struct cel_decision (*decide)(void *context, const struct cel_access *access);
};

static inline struct cel_value cel_access_value(enum cel_kind kind, const struct cel_access *access)
{
    return (struct cel_value){.kind = (uint8_t)kind, .access = access};
}

#endif
