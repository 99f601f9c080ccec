/* Finds the webhooks and policies whose rules match a kind of request. It looks only at the operation, the group and
 * the resource, and keeps the result for each kind: most writes match no rule, and must not pay for the question.
 * Versions, selectors and conditions are checked by the reviewer. */
#ifndef LOGSHIP_ACTORS_ADMISSION_RULE_INDEX_H
#define LOGSHIP_ACTORS_ADMISSION_RULE_INDEX_H

#include "actors/objects/command/review.h"

/* What a rule can name. */
struct rule_target {
    const struct kind *kind;
    struct str subresource;
    enum rule_operation operation;
};

/* The part of the index that other threads may read. The index updates it while it folds a change, so it is as
 * current as this master's state. */
enum { RULE_FILTER_KINDS = 2048 };
struct rule_filter {
    atomic_bool has_rules;
    _Atomic uint64_t by_kind[RULE_FILTER_KINDS]; /* 0: the index has not looked at the kind yet */
};
/* Returns the phases (enum review_phase) for which a rule may match. `f` may be NULL. Any thread. */
unsigned rule_filter_phases(const struct rule_filter *f, const struct rule_target *target);

struct kind_rules;
struct rule_index {
    struct world *world;
    struct rule_filter *filter; /* or NULL */
    bool is_enforced;           /* admission_set_security */
    size_t configurations;      /* the number of stored webhook configurations and policies */
    struct kind_rules **by_kind;
    size_t kinds;
    struct map bindings; /* by the kind and name of their policy; built when it is first needed */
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
/* Gives the review the configurations that match it. */
void rule_index_list(struct rule_index *x, struct review *r);

#endif
