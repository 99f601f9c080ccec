/* Parses the rules in a pod's spec that concern other pods: pod affinity, pod anti-affinity and topology spread
 * constraints.
 *
 * Each rule selects a set of pods, called its peers, and has a topology key. Nodes that have the same value for that
 * label form a topology domain. This code does no I/O and runs on the core thread. */
#pragma once

#include "kube/selector/selector.h"
#include "proto/object/object.h"

/* The set of pods that a rule selects, by namespace and labels. */
struct peers {
    struct digest id; /* A digest that is equal for sets with the same meaning. */
    istr *namespaces;
    uint32_t namespace_count;
    /* Selects further namespaces in addition to `namespaces`. It may be NULL. */
    struct selector *namespaces_by_labels;
    struct selector *labels;
};

enum rule_kind {
    /* Required affinity. The pod must be in a domain with a pod that matches all of the rule's peer sets. */
    RULE_AFFINITY,
    /* Required anti-affinity. The pod must be in a domain that has no peers. */
    RULE_ANTI_AFFINITY,
    /* A DoNotSchedule spread constraint. The numbers of peers in two domains may differ by at most `skew`. */
    RULE_SPREAD,
    /* Preferred affinity, or preferred anti-affinity if the weight is negative. */
    RULE_PREFERRED_AFFINITY,
    RULE_PREFERRED_SPREAD, /* A ScheduleAnyway spread constraint. */
    /* The reverse effect of required affinity, which makes the peers prefer this pod's domain. */
    RULE_ATTRACTS,
    RULE_REPELLED, /* Other pods have required anti-affinity to this pod. */
    /* Other pods have preferred affinity or anti-affinity to this pod. */
    RULE_PREFERRED_BY_OTHERS,
};

struct pod_rule {
    enum rule_kind kind;
    istr key; /* The rule's topologyKey. */
    /* The peer sets. A pod is a peer only if it matches all of them. */
    const struct peers *peers;
    uint32_t peers_count;
    int32_t weight;
    int32_t skew, domains_min; /* The maxSkew and minDomains of a spread constraint. */
    /* Whether domains include only nodes that match the pod's node affinity, and only nodes whose taints it
     * tolerates. */
    bool honors_affinity, honors_taints;
};

struct pod_rules {
    _Atomic uint32_t refs; /* Views share their rules, and any thread may free a view. */
    uint32_t count;
    struct pod_rule *rules;
    struct peers *peers;
    uint32_t peers_count;
};

/* Parses the rules of a pod and returns a new reference to them, or NULL if the pod has none. */
struct pod_rules *pod_rules_read(istr ns, struct mp labels, struct mp spec);
struct pod_rules *pod_rules_ref(struct pod_rules *r);
void pod_rules_unref(struct pod_rules *r); /* `r` may be NULL. */

/* These two functions identify rules that also affect the peers, by keeping them away from the pod or by influencing
 * where they prefer to run. */
static inline bool rule_repels(const struct pod_rule *r)
{
    return r->kind == RULE_ANTI_AFFINITY;
}
static inline bool rule_attracts(const struct pod_rule *r)
{
    return r->kind == RULE_PREFERRED_AFFINITY || r->kind == RULE_ATTRACTS;
}

/* Returns whether a pod with this namespace and these labels is one of the peers. */
bool peers_include(const struct peers *p, istr ns, struct mp ns_labels, struct mp labels);
