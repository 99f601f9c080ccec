/* The parsed form of an audit policy, which audit_policy_parse.c builds and audit_policy.c evaluates. */
#pragma once

#include "api/audit/audit_policy.h"

/* One rule of a policy. The lists point into the policy's document. A list that is MP_END or empty matches
 * everything. */
struct audit_rule {
    struct mp users, groups, verbs, resources, namespaces, paths;
    struct audit_verdict verdict;
};

struct audit_policy {
    struct buf document;
    struct audit_rule *rules;
    unsigned count;
    unsigned omitted; /* The stages in the policy's top-level `omitStages` field. */
};
