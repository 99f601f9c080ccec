/* The state of one call of device_allocate, which these files share:
 *
 *   demand.c       compiles the claims
 *   candidates.c   finds the devices that each request could take on its own
 *   search.c       combines them by backtracking
 *   lookahead.c    proves that a partial solution cannot be completed
 *   allocate.c     runs these steps, and finds the cause of a failure
 *   result.c       writes the allocation
 *   explain.c      puts the cause into words
 *
 * This header is private to this directory. */
#pragma once

#include "kube/devices/allocate.h"
#include "kube/devices/reach.h"
#include "kube/devices/selection.h"
#include "kube/devices/taint_rules.h"

enum {
    CLAIM_DEVICES_MAX = 32,
    DEMAND_DEVICES_MAX = 1024, /* This limits the depth of the recursion. */
    ATTEMPT_STEPS_MAX = 1000000,
    DEAD_ENDS = 4096,
};

struct device_class {
    struct mp spec, selectors, config;
    struct digest selectors_key;
    char bytes[]; /* The name, and then the spec. */
};

/* A value of the attribute that a constraint names. */
struct attribute_value {
    struct attribute_value *next;
    uint32_t number, picks;
    struct device_bin bin;
};

struct device_constraint {
    struct str attribute;
    struct mp requests;
    bool is_distinct;
    uint32_t claim;
    uint32_t last_request; /* The last request to which the constraint can apply. */
    /* The remaining members belong to the current attempt. */
    struct map by_bytes;
    struct attribute_value *values;
    uint32_t picks;
    const struct attribute_value *common; /* The value of all picks, if there are any. */
};

/* What an attempt has found out about an option. */
struct option_findings {
    const struct device_class *class;
    uint32_t first, end; /* The range of the option's candidates. */
    uint32_t needed, matching;
    enum device_verdict verdict;
    /* The number of matching devices that are unavailable for each reason. */
    uint32_t unavailable[DEVICE_VERDICTS];
    uint32_t too_small; /* The devices that pass the selectors but lack the requested capacity. */
    struct mp taint;    /* The first taint that has ruled out a device. */
    const struct device_constraint *unmet; /* A device lacks the attribute of this constraint. */
    /* The range of the available devices on which a selector fails. */
    uint32_t first_failure, end_failure;
};

/* One way to satisfy a request: its `exactly`, or one item of its `firstAvailable`. */
struct device_option {
    struct str name; /* The name has the form "request" or "request/subrequest". */
    struct str class_name;
    struct mp selectors, tolerations, capacity;
    struct digest selectors_key;
    uint32_t claim, number;
    uint32_t count; /* This is 0 for all matching devices. */
    bool is_admin;
    struct device_constraint **constraints;
    uint32_t constraint_count;
    struct option_findings found;
};

struct device_request {
    struct str name;
    uint32_t claim;
    struct device_option *options;
    uint32_t option_count;
    /* The fewest devices that the later requests of the claim need. */
    uint32_t later_minimum;
    /* The scratch data of the search, and of lookahead.c. */
    const struct device_option *chosen;
    uint32_t first_pick;
    uint32_t first_edge, end_edge, missing;
    uint64_t visit;
};

struct device_claim {
    struct mp config;
    uint32_t first_request, end_request;
};

struct device_demand {
    struct arena *memory;
    struct device_claim *claims;
    struct device_request *requests;
    struct device_constraint *constraints;
    uint32_t request_count, option_count, constraint_count;
    uint32_t minimum, maximum;
    bool has_admin;
    const char *problem; /* Why the claim with the index `invalid_claim` can never be allocated. */
    uint32_t invalid_claim;
};

struct device_candidate {
    struct device *device;
    const struct device_option *option;
    struct attribute_value **values; /* There is one for each constraint of the option. */
    /* What the option takes from each capacity of a shared device. */
    struct device_draw *shares;
    uint32_t share_count;
};

struct selector_failure {
    const struct device *device;
    uint32_t before; /* The index of the next candidate. */
};

/* A partial solution. The requests before `request` are complete. Its `option` still needs `missing` of the
 * candidates from the index `next` on. */
struct search_position {
    uint32_t request;
    const struct device_option *option;
    uint32_t next, missing;
};

struct device_attempt {
    uint64_t steps, steps_max;
    struct arena *memory;
    struct device_demand *demand;
    const struct object *node;
    struct taint_rules *rules;
    struct slice_parts parts;
    const struct device_pool *bad_pool; /* The node's first incomplete or invalid pool. */
    struct device_candidate *candidates;
    uint32_t candidate_count, candidate_cap;
    struct selector_failure *failures;
    uint32_t failure_count, failure_cap;
    bool has_counters, has_shares;
    /* Whether options may skip the remaining slices once they have plenty of candidates, and whether one has. */
    bool may_skip_slices, has_skipped_slices;

    /* To find out what is to blame, the search can ignore amounts, and the constraints from this one on. */
    bool ignores_counters, ignores_shares;
    const struct device_constraint *constraints_end;
    bool looks_ahead;
    const struct device_candidate *picks[DEMAND_DEVICES_MAX];
    uint32_t pick_count;
    uint64_t *dead_ends, search_number;
    struct lookahead_edge *edges;
    uint32_t edge_count, edge_cap;
    uint64_t stamp; /* The last number that lookahead.c has used for a round or a visit. */

    struct device_outcome outcome;
    /* The details of a failure. The verdict determines which of them are set. */
    struct {
        const struct device_request *request;
        const struct device_option *option;
        const struct device_constraint *constraint;
        const struct device *device;
        const struct device_selected *selected;
    } cause;
};

struct device_inventory {
    device_change_fn *changed;
    void *ctx;
    struct map slices, pools, classes;
    struct taint_rules rules;
    struct buf pool_name;
    struct device_reach reach;
    struct device_selection selection;
    struct device_attempt attempt;
    uint64_t steps;
};

static inline bool device_attempt_is_spent(const struct device_attempt *a)
{
    return a->steps > a->steps_max;
}

static inline enum device_verdict device_pool_verdict(const struct device_pool *bad)
{
    return bad->state == POOL_INVALID ? DEVICES_POOL_INVALID : DEVICES_POOL_INCOMPLETE;
}

/* Extends a hash. It has no seed, so that every process takes the same steps. */
static inline uint64_t device_hash(uint64_t hash, uint64_t value)
{
    for (int i = 0; i < 2; i++, value = 1) {
        hash = (hash + value + 0x9e3779b97f4a7c15u) * 0xbf58476d1ce4e5b9u;
        hash ^= hash >> 31;
    }
    return hash;
}

/* Returns whether a list of request names, which is empty for all of them, covers the option. */
bool device_option_is_listed(const struct device_request *r, const struct device_option *o,
                             struct mp names);

struct device_selectors device_option_selectors(const struct device_option *o);
/* Completes the option's findings, which already have the class. Returns false if the selectors need more steps. */
bool device_option_find_candidates(struct device_inventory *inv, struct device_option *o);
/* Returns whether the candidate can be added to the current picks. */
bool device_candidate_is_possible(struct device_attempt *a, const struct device_candidate *c);

/* Returns false if the position certainly leads to no solution. */
bool device_lookahead(struct device_attempt *a, struct search_position at);
/* Looks for the first solution, and stores it in `picks`. Counters and capacities are unchanged afterwards. */
bool device_search(struct device_attempt *a);
