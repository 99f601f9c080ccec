/* Evaluates the CEL admission policies (kube/admission/policy) that match a review. Policies run before any webhook.
 *
 *   policies.c          matches policies and bindings, evaluates them, and applies the results
 *   policy_params.c     looks up their parameters, which can be objects of any kind
 *   policy_access.c     answers the `authorizer` checks in their expressions
 *   review_view.c       builds the variables that their expressions see */
#pragma once

#include "actors/system/gate.h"
#include "base/map.h"
#include "kube/admission/policy/policy.h"
#include "kube/crd/definition.h"

struct rbac;
struct admission_call;

/* A cache of compiled policies, keyed by object identity, together with a copy of the RBAC table for `authorizer`
 * checks. */
struct policy_cache {
    struct map compiled;
    /* When the cache reaches this size, entries for changed or deleted policies are dropped. */
    size_t sweep_at;
    struct rbac *roles;
    uint64_t roles_revision;
};
void policy_cache_free(struct policy_cache *c);

struct compiled_policy;

/* A policy together with one binding that refers to it. */
struct policy_use {
    struct compiled_policy *compiled;
    const struct policy *policy;
    struct mp spec, binding; /* The specs of the policy and of the binding. */
    struct str binding_name;
    /* The API version in which the policy wants to see the object. */
    const struct kind_version *version;
    bool reinvoked; /* The policy has reinvocationPolicy: IfNeeded. */
    /* The value of admission_call.changes after the policy was last evaluated. */
    unsigned changes_seen;
    /* The policy's parameters. If this is NULL, the policy has none and is evaluated once. */
    struct policy_params *params;
};

struct policy_uses {
    struct policy_use *items;
    size_t count, next; /* `next` is the index of the next policy to evaluate in this round. */
    bool asks_authorizer;
};

/* Finds the matching policies and loads their parameters, and then calls `then`, possibly synchronously. */
void policies_find(struct admission_call *v, void (*then)(struct admission_call *v));
void policies_free(struct admission_call *v);
/* Evaluates the remaining policies and stores a denial in the review's result. The second round evaluates only the
 * policies that ask for reinvocation and have not seen the latest mutation. Returns false if a policy has to wait for a
 * conversion, after which `again` is called. */
bool policies_evaluate(struct admission_call *v, void (*again)(struct admission_call *v));

/* --- policy_params.c --- */

struct policy_params {
    struct mp kind, reference; /* The policy's paramKind and the binding's paramRef. */
    const struct kind_version *version;
    struct object *crd; /* The CRD, if the parameters are custom resources. */
    struct definition *definition;
    struct object **objects;
    size_t count;
    bool converted;    /* A conversion webhook has converted `objects` to `version`. */
    const char *wrong; /* Why the policy cannot be evaluated, or NULL. */
};
/* Looks up the parameter objects. It runs on the core thread. `ns` is the request's namespace, or NULL. */
void policy_params_find(struct policy_params *p, struct world *w, istr ns);
/* Resolves the API version in which custom resource parameters are shown. Call it on the reviewer's thread after
 * policy_params_find. */
void policy_params_open(struct policy_params *p);
void policy_params_free(struct policy_params *p);

/* --- policy_access.c --- */

/* Applies the update to the cached RBAC table, and frees the update. */
void policy_cache_update_roles(struct policy_cache *c, struct role_update *u);
struct policy_access {
    const struct rbac *roles;
    struct mp user; /* The userInfo of the request. */
};
/* The callback for struct cel_authorizer. `context` is a struct policy_access. */
struct cel_decision policy_access_decide(void *context, const struct cel_access *access);

/* --- review_view.c --- */

/* The CEL variables of a request in one API version. A zeroed struct is an empty view. */
struct review_view {
    const struct kind_version *version;
    unsigned changes; /* The value of admission_call.changes when the view was built. */
    struct buf object, old, request, space;
    struct policy_access access;
    struct cel_authorizer authorizer;
};
/* Returns the input for CEL expressions, without `params`. It is valid until the next call. */
struct policy_input review_view_make(struct review_view *w, const struct admission_call *v,
                                     const struct kind_version *version);
void review_view_free(struct review_view *w);
