/* Finds the admission webhooks and policies whose rules may match a request. The index considers only the operation,
 * the API group and the resource, and caches the result per kind, because most writes match no rule and should not pay
 * for the lookup. Versions, selectors and match conditions are checked later, by the code that runs the webhooks and
 * policies. */
#pragma once

#include "actors/objects/command/review.h"

/* The attributes of a request that the index matches against rules. */
struct rule_target {
    const struct kind *kind;
    struct str subresource;
    enum rule_operation operation;
};

/* The number of kinds that struct rule_filter covers. For a kind with a higher index, any rule may match. */
enum { RULE_FILTER_KINDS = 2048 };
/* The part of the rule index that other threads may read. The index updates it while it folds a change, so it is as
 * current as this master's state. */
struct rule_filter {
    atomic_bool has_rules;
    /* For each kind index, a mask of the operations and phases that match a rule (rule_index.c). An element is 0 until
     * the index has examined that kind. */
    _Atomic uint64_t by_kind[RULE_FILTER_KINDS];
};
/* Returns the phases (enum review_phase) for which a rule may match. `f` may be NULL. Any thread may call it. */
unsigned rule_filter_phases(const struct rule_filter *f, const struct rule_target *target);

struct kind_rules;
struct rule_index {
    struct world *world;
    /* The summary of this index that is kept current for other threads, or NULL. */
    struct rule_filter *filter;
    bool is_enforced; /* Webhooks and policies are switched on (see admission_set_security). */
    unsigned disabled_plugins; /* A set of enum admission_switch. */
    size_t configurations;     /* The number of stored webhook configurations and policies. */
    struct kind_rules **by_kind;
    size_t kinds;
    /* The policy bindings, keyed by the kind and name of their policy. The map is built on first use. */
    struct map bindings;
};
void rule_index_init(struct rule_index *x, struct world *w, struct rule_filter *filter);
void rule_index_free(struct rule_index *x);
void rule_index_changed(struct rule_index *x, const struct change *change);
void rule_index_restored(struct rule_index *x);

static inline bool rule_index_has_rules(const struct rule_index *x)
{
    return x->configurations && x->is_enforced;
}
/* Returns the phases (enum review_phase) for which a rule matches. */
unsigned rule_index_phases(struct rule_index *x, const struct rule_target *target);
/* Fills r->configurations with references to the webhook configurations, policies and bindings that match the
 * review. */
void rule_index_list(struct rule_index *x, struct review *r);
