/* Which requests the rules of webhooks and admission policies are for (admissionregistration.k8s.io/v1:
 * operations, apiGroups, apiVersions, resources, scope). Pure. */
#ifndef LOGSHIP_KUBE_ADMISSION_WEBHOOK_RULES_H
#define LOGSHIP_KUBE_ADMISSION_WEBHOOK_RULES_H

#include "proto/codec/mp.h"
#include "proto/schema/schema.h"

enum rule_operation {
    RULE_CREATE = 1 << 0,
    RULE_UPDATE = 1 << 1,
    RULE_DELETE = 1 << 2,
    RULE_CONNECT = 1 << 3,
};
/* "CREATE" */
const char *rule_operation_name(enum rule_operation operation);

struct rule_request {
    enum rule_operation operation;
    struct str group, version; /* version.p == NULL: any */
    struct str resource;       /* "pods" */
    struct str subresource;    /* "status"; empty: none */
    struct str name;           /* of the object; p == NULL: any */
    bool namespaced;
    bool any_scope; /* it is not known whether its objects are in namespaces */
};
bool rule_matches(struct mp rule, const struct rule_request *r);
bool rules_match(struct mp rules, const struct rule_request *r);
/* The same for the request in any group and version that serves the kind. Those of `r` are not read. */
bool rules_match_kind(struct mp rules, const struct rule_request *r, const struct kind *kind);
/* Turns a request for "pods/binding" into one for "bindings", which does the same. */
void rule_request_for_bindings(struct rule_request *r);

/* The version in which a webhook or policy wants to see the request: with matchPolicy Equivalent, the
 * default, a rule for one version is also for requests in the others. `versions` are those that the kind
 * is served in, `used` is the one that the client used, or NULL. NULL: no rule is for the request. The
 * group and version of `r` are not read. */
const struct kind_version *rules_choose_version(struct mp rules, bool exact,
                                                const struct rule_request *r,
                                                const struct kind_version *const *versions,
                                                size_t count, const struct kind_version *used);

#endif
