/* Internal declarations that topology.c, rule_groups.c and terms.c share. */
#pragma once

#include "actors/scheduler/topology/topology.h"

struct rule_group {
    struct digest id;
    istr ns;
    char *label_bytes;
    struct mp labels;
    /* A reference to the rules of the group's pods, or NULL if they have none. */
    struct pod_rules *rules;
    struct term **own;   /* The term of each rule in `rules`. */
    struct term **terms; /* The terms that count the group's pods as peers. */
    uint32_t term_count, term_cap;
    uint32_t pods;    /* The number of the group's pods that are placed on nodes. */
    struct list idle; /* Links the group into topology.idle while it has no placed pods. */
    struct demands *demands;
    uint64_t demands_version;
};

/* --- topology.c --- */
/* Activates the topology and counts the pods that are already placed. */
void topology_start(struct topology *t);

/* --- rule_groups.c --- */
struct rule_group *topology_group(struct topology *t, const struct pod_view *pod);
void rule_group_free(struct topology *t, struct rule_group *g);
struct pods_change {
    uint32_t node;
    int64_t pods, leaving;
};
/* Applies a change in the group's pods on one node to all affected terms. Returns whether the change may unblock
 * pending pods. */
bool rule_group_count(struct topology *t, struct rule_group *g, const struct pods_change *c);
void rule_group_find_terms(struct topology *t, struct rule_group *g);
void rule_group_forget_terms(struct topology *t, struct rule_group *g);

/* --- terms.c --- */
struct term *topology_term(struct topology *t, const struct pod_view *pod,
                           const struct pod_rule *rule);
void topology_drop_retired(struct topology *t);
void topology_drop_term(struct topology *t, struct term *term);
void rule_group_list_term(struct rule_group *g, struct term *term);
void rule_group_drop_retired(struct topology *t, struct rule_group *g);
void rule_group_count_labels(struct topology *t, const struct rule_group *g, int by);
struct mp topology_namespace_labels(const struct topology *t, istr ns);
