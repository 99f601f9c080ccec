/* The CEL `authorizer` variable, with which an expression checks the permissions of the requesting user:
 * `authorizer.group('apps').resource('deployments').check('create').allowed()`.
 *
 * Code that evaluates expressions with this variable sets run->authorizer, which makes the decisions. The variable's
 * value is cel_access_value(CEL_AUTHORIZER, ...). The value of authorizer.requestResource is a CEL_RESOURCE_CHECK that
 * describes the request. */
#pragma once

#include "kube/cel/value.h"

/* The attributes of an authorization check. An empty string means that the attribute was not specified. */
struct cel_access {
    struct str verb;
    /* A non-resource path, such as "/healthz". If it is set, the resource attributes are empty. */
    struct str path;
    struct str group, resource, subresource, namespace, name;
    struct str field_selector, label_selector;
    /* The service account whose permissions are checked. If both are empty, the requesting user is checked. */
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
