/* A term counts the pods that an affinity, anti-affinity or topology spread rule selects (its peers) in each domain of
 * a topology key.
 *
 * All equivalent rules share one term, so adding or removing a pod updates only a few counters, no matter how many pods
 * have rules that select it. A term also counts the pods that have the rules, because required anti-affinity and
 * preferences constrain both sides. This code does no I/O and runs on the core thread. */
#pragma once

#include "actors/controllers/common/selector_index.h"
#include "actors/scheduler/topology/counted_nodes.h"
#include "actors/scheduler/topology/domain_counts.h"

struct term_entry { /* A term's entry in the selector index, for one namespace. */
    struct selector_index_entry entry;
    struct term *term;
};

struct term {
    struct digest id;
    uint32_t users; /* The number of rules and rankings that use the term. */
    /* The number of rule groups whose pods the term counts. A term without users is freed when this reaches 0. */
    uint32_t listed;
    struct pod_rules *rules; /* A reference to the rules that own the `peers` array. */
    const struct peers *peers;
    uint32_t peers_count;
    struct domains *domains;
    /* The nodes that count for a topology spread constraint, or NULL if all nodes count. */
    struct counted_nodes *counted;
    struct domain_counts counts;
    uint64_t pods; /* The total number of peers in all domains. */
    /* For a topology spread constraint, levels[n] is the number of domains that have exactly n peers (n >= 1). */
    uint32_t *levels;
    /* `filled` is the number of domains that have peers, and `lowest` is the smallest number of peers in any of
     * them. */
    uint32_t levels_cap, lowest, filled;
    /* The numbers of known rule groups that use this term to repel its peers, and to express a preference about
     * them. */
    uint32_t repelling, preference;
    uint32_t attractive; /* The number of domains whose `preference` is positive. */
    bool wanted;         /* Some pods may become schedulable when the number of peers rises. */
    /* The times (topology.at) at which a domain last gained peers, and last lost peers or repelling pods. */
    uint64_t rose, fell;
    uint64_t changed; /* The time (topology.at) at which any count last changed. */
    struct term_entry *entries;
    uint32_t entry_count;
};

/* The amounts that term_count adds to the counts of a node's domain. `at` is the time of the change (topology.at), or 0
 * for a hypothetical change, whose time is not recorded. */
struct term_change {
    uint32_t node;
    uint64_t at;
    int64_t pods; /* The change in the number of peers. */
    int64_t repelling, preference;
};
void term_count(struct term *t, const struct term_change *c);
/* Returns the smallest number of peers in any domain. Domains without counted nodes are ignored. */
uint32_t term_least(const struct term *t);
/* Returns whether a pod with this namespace and these labels is one of the term's peers. */
bool term_selects(const struct term *t, istr ns, struct mp ns_labels, struct mp labels);
