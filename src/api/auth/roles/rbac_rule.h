/* One rule of an RBAC role, and the access that a client requests. This code does no I/O.
 *
 * The same matching logic decides whether a rule grants an access and whether it covers another rule. A user may write
 * a role only if they are allowed every individual access that it grants, where "*" is treated as a literal value. */
#pragma once

#include "proto/codec/mp.h"

struct rbac_access {
    struct str verb;
    /* The path of a non-resource request, such as "/metrics". path.p is NULL for a resource request. */
    struct str path;
    struct str group, resource, subresource;
    /* The namespace, which is empty for all namespaces or a cluster-scoped resource. A non-resource request has no
     * namespace; a path together with a namespace asks whether the user may grant that path to others in the
     * namespace. */
    struct str ns;
    struct str name; /* The object's name, which is empty for a collection. */
    /* The access covers every name, so only a rule without resourceNames allows it. */
    bool all_names;
    /* If this is not empty, the request lists only the objects on this node. */
    struct str of_node;
};

struct rbac_texts {
    struct str *items;
    uint32_t count;
};
struct rbac_rule {
    struct mp doc; /* The PolicyRule document that the strings point into. */
    struct rbac_texts verbs, groups, resources, names, paths;
    /* The cost of evaluating the whole rule, in units of short string comparisons. */
    size_t cost;
};

/* Compiles a PolicyRule. `doc` must live as long as the rule. */
void rbac_rule_read(struct mp doc, struct rbac_rule *out);
void rbac_rule_free(struct rbac_rule *r);
/* Returns whether the rule allows the access. The namespace is ignored, because the binding determines it. */
bool rbac_rule_allows(const struct rbac_rule *r, const struct rbac_access *a);

/* rbac_rule_each calls `fn` for each individual access that the rule grants, with verbs as the innermost loop. It stops
 * and returns false as soon as `fn` returns false, and returns true otherwise. */
typedef bool rbac_access_fn(void *ctx, const struct rbac_access *a);
bool rbac_rule_each(const struct rbac_rule *r, rbac_access_fn *fn, void *ctx);
