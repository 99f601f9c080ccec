/* Matches requests against the rules of admission webhooks and policies: the operations, apiGroups, apiVersions,
 * resources and scope of admissionregistration.k8s.io/v1. It does no I/O. */
#pragma once

#include "proto/codec/mp.h"
#include "proto/schema/schema.h"

enum rule_operation {
    RULE_CREATE = 1 << 0,
    RULE_UPDATE = 1 << 1,
    RULE_DELETE = 1 << 2,
    RULE_CONNECT = 1 << 3,
};
/* Returns the operation's name in the API, such as "CREATE". */
const char *rule_operation_name(enum rule_operation operation);

struct rule_request {
    enum rule_operation operation;
    /* The API group and version. If version.p is NULL, any version matches. */
    struct str group, version;
    struct str resource;    /* The resource, such as "pods". */
    struct str subresource; /* The subresource, such as "status", or empty if there is none. */
    struct str name;        /* The object's name. If name.p is NULL, any name matches. */
    bool namespaced;
    /* It is not known whether the resource is namespaced, so any scope matches. */
    bool any_scope;
};
bool rule_matches(struct mp rule, const struct rule_request *r);
bool rules_match(struct mp rules, const struct rule_request *r);
/* Returns whether any rule matches the request in any group and version that serves the kind. The group and version of
 * `r` are ignored. */
bool rules_match_kind(struct mp rules, const struct rule_request *r, const struct kind *kind);
/* Turns a request for "pods/binding" into the equivalent request for "bindings". */
void rule_request_for_bindings(struct rule_request *r);

/* Returns the version in which a webhook or policy is to see the request, or NULL if no rule matches. With the default
 * matchPolicy Equivalent (`exact` is false), a rule for one version also matches requests in other versions. `versions`
 * lists the versions in which the kind is served, and `used` is the one that the client used, or NULL. The group and
 * version of `r` are ignored. */
const struct kind_version *rules_choose_version(struct mp rules, bool exact,
                                                const struct rule_request *r,
                                                const struct kind_version *const *versions,
                                                size_t count, const struct kind_version *used);
