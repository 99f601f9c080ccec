/* What a pod demands or prefers about other pods: affinity, anti-affinity and topology spread
 * constraints, read from its spec.
 *
 * Each rule names pods (peers) and a topology key: nodes with the same value of this label are the
 * same place, a domain. Pure; core thread. */
#ifndef LOGSHIP_ACTORS_SCHEDULER_PODS_POD_RULES_H
#define LOGSHIP_ACTORS_SCHEDULER_PODS_POD_RULES_H

#include "kube/selector/selector.h"
#include "proto/object/object.h"

/* The pods with these labels in these namespaces. */
struct peers {
    struct digest id; /* equal for rules that mean the same */
    istr *namespaces;
    uint32_t namespace_count;
    struct selector *namespaces_by_labels; /* these namespaces too */
    struct selector *labels;
};

enum rule_kind {
    RULE_AFFINITY,      /* required affinity: in a domain with a pod that is among all its peers */
    RULE_ANTI_AFFINITY, /* required anti-affinity: in a domain without peers */
    RULE_SPREAD,        /* DoNotSchedule: no domain has `skew` more peers than another */
    RULE_PREFERRED_AFFINITY,  /* preferred affinity; a negative weight: anti-affinity */
    RULE_PREFERRED_SPREAD,    /* ScheduleAnyway */
    RULE_ATTRACTS,            /* the peers of a required affinity like to join the pod */
    RULE_REPELLED,            /* of other pods: they have required anti-affinity to this one */
    RULE_PREFERRED_BY_OTHERS, /* of other pods: they prefer this one near, or not */
};

struct pod_rule {
    enum rule_kind kind;
    istr key;                  /* topologyKey */
    const struct peers *peers; /* all of them must hold */
    uint32_t peers_count;
    int32_t weight;
    int32_t skew, domains_min;           /* maxSkew, minDomains */
    bool honors_affinity, honors_taints; /* domains are only made of nodes that the pod accepts */
};

struct pod_rules {
    uint32_t refs;
    uint32_t count;
    struct pod_rule *rules;
    struct peers *peers;
    uint32_t peers_count;
};

/* NULL: the pod has none. */
struct pod_rules *pod_rules_read(istr ns, struct mp labels, struct mp spec);
struct pod_rules *pod_rules_ref(struct pod_rules *r);
void pod_rules_unref(struct pod_rules *r); /* or NULL */

/* Rules that bind the peers too: they are kept away from the pod, or like to join it. */
static inline bool rule_repels(const struct pod_rule *r)
{
    return r->kind == RULE_ANTI_AFFINITY;
}
static inline bool rule_attracts(const struct pod_rule *r)
{
    return r->kind == RULE_PREFERRED_AFFINITY || r->kind == RULE_ATTRACTS;
}

/* Whether a pod is among these peers. */
bool peers_include(const struct peers *p, istr ns, struct mp ns_labels, struct mp labels);

#endif
