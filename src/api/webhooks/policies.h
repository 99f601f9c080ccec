/* Admission policies that a review is for (kube/admission/policy): the first to be heard, before any webhook.
 *
 *   policies.c          which policies and bindings match, and what follows from them
 *   policy_params.c     their parameters, which are objects of any kind
 *   policy_access.c     what their expressions ask the authorizer
 *   review_view.c       what they see */
#ifndef LOGSHIP_API_WEBHOOKS_POLICIES_H
#define LOGSHIP_API_WEBHOOKS_POLICIES_H

#include "actors/system/gate.h"
#include "base/map.h"
#include "kube/admission/policy/policy.h"
#include "kube/crd/definition.h"

struct rbac;
struct admission_call;

/* Compiled policies by their names, and the table of roles, as long as they do not change. */
struct policy_cache {
    struct map compiled;
    size_t sweep_at; /* At so many, outdated ones are dropped. */
    struct rbac *roles;
    uint64_t roles_revision;
};
void policy_cache_free(struct policy_cache *c);

struct compiled_policy;

/* A policy with one binding that names it. */
struct policy_use {
    struct compiled_policy *compiled;
    const struct policy *policy;
    struct mp spec, binding; /* binding: its spec */
    struct str binding_name;
    const struct kind_version *version; /* that the policy wants to see */
    bool reinvoked;                     /* reinvocationPolicy: IfNeeded */
    unsigned changes_seen;              /* of the object, when it had its turn */
    /* NULL: it has none, and is evaluated once. */
    struct policy_params *params;
};

struct policy_uses {
    struct policy_use *items;
    size_t count, next; /* next: to be evaluated in this round */
    bool asks_authorizer;
};

/* Finds the policies, and calls `then`, now or later. */
void policies_find(struct admission_call *v, void (*then)(struct admission_call *v));
void policies_free(struct admission_call *v);
/* Evaluates the rest of them; a refusal is in the review's result. In the second round only those that want another
 * turn after a change. False: one waits for a conversion, after which `again` is called. */
bool policies_evaluate(struct admission_call *v, void (*again)(struct admission_call *v));

/* --- policy_params.c --- */

struct policy_params {
    struct mp kind, reference; /* paramKind, paramRef */
    const struct kind_version *version;
    struct object *crd; /* of a custom kind */
    struct definition *definition;
    struct object **objects;
    size_t count;
    bool converted;    /* by a webhook, into `version` */
    const char *wrong; /* why the policy cannot be evaluated, or NULL */
};
/* Core thread: finds the objects. `ns`: that of the request, or NULL. */
void policy_params_find(struct policy_params *p, struct world *w, istr ns);
/* Afterwards on the home thread: which version of a custom kind they are shown in. */
void policy_params_open(struct policy_params *p);
void policy_params_free(struct policy_params *p);

/* --- policy_access.c --- */

/* Applies the update to the table of roles, and frees it. */
void policy_cache_update_roles(struct policy_cache *c, struct role_update *u);
struct policy_access {
    const struct rbac *roles;
    struct mp user; /* userInfo of the request */
};
/* For struct cel_authorizer; `context` is a struct policy_access. */
struct cel_decision policy_access_decide(void *context, const struct cel_access *access);

/* --- review_view.c --- */

/* The request as one version shows it. {0} is an empty one. */
struct review_view {
    const struct kind_version *version;
    unsigned changes; /* of the object, when it was made */
    struct buf object, old, request, space;
    struct policy_access access;
    struct cel_authorizer authorizer;
};
/* What expressions see, without parameters; valid until the next call. */
struct policy_input review_view_make(struct review_view *w, const struct admission_call *v,
                                     const struct kind_version *version);
void review_view_free(struct review_view *w);

#endif
