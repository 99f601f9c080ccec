/* Kubernetes audit policies (audit.k8s.io/v1), which determine the requests that are recorded, at which stages, and in
 * how much detail. This code does no I/O. A policy is immutable, so any thread may read it. */
#pragma once

#include "base/error.h"
#include "proto/codec/mp.h"

enum audit_level {
    AUDIT_LEVEL_NONE,
    AUDIT_LEVEL_METADATA,
    AUDIT_LEVEL_REQUEST, /* The event includes the request's metadata and its body. */
    AUDIT_LEVEL_REQUEST_RESPONSE,
    AUDIT_LEVELS
};
/* Returns the level's name, such as "Metadata". */
const char *audit_level_name(enum audit_level level);

enum audit_stage {
    AUDIT_STAGE_RECEIVED = 1,
    /* The response to a long-running request, such as a watch, has started. */
    AUDIT_STAGE_STARTED = 2,
    AUDIT_STAGE_COMPLETE = 4,
    AUDIT_STAGE_PANIC = 8, /* The server failed in the middle of a response. */
};
/* Returns the stage's name, such as "RequestReceived". */
const char *audit_stage_name(enum audit_stage stage);

/* The attributes of a request that policy rules match against. */
struct audit_subject {
    struct str user;  /* The user name. user.p is NULL if the client is not authenticated. */
    struct mp groups; /* The user's groups, as an array of strings. */
    struct str verb;
    /* The path of a non-resource request. path.p is NULL for a resource request. */
    struct str path;
    struct str group, resource, subresource, ns, name;
};

struct audit_verdict {
    enum audit_level level;
    /* The stages for which no event is recorded, as a mask of enum audit_stage. */
    unsigned omitted;
    bool omits_managed_fields;
};

struct audit_policy;
/* Parses a policy from YAML or JSON. Returns E_INVALID with a message that names the offending line or field and says
 * what is expected. */
MUST_CHECK int audit_policy_parse(struct str text, struct audit_policy **out, struct error *err);
void audit_policy_free(struct audit_policy *p); /* `p` may be NULL. */
/* Returns the verdict of the first matching rule. If no rule matches, the level is AUDIT_LEVEL_NONE and no event is
 * recorded. */
struct audit_verdict audit_policy_decide(const struct audit_policy *p,
                                         const struct audit_subject *s);
