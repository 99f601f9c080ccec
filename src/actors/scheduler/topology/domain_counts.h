/* A hash table of the pod counts in each domain of a topology key, such as each zone. Most domains have no counts at
 * all, so only those that do are stored. */
#pragma once

#include <stdint.h>

struct domain_count {
    uint32_t domain; /* The domain's number plus 1, or 0 if the slot is free. */
    uint32_t pods;   /* The number of peers (the pods that the term selects) in the domain. */
    /* The number of pods in the domain that have required anti-affinity to the peers. */
    uint32_t repelling;
    /* How strongly the pods in the domain attract the peers, as a sum of weights. A negative sum repels them. */
    int64_t preference;
};
struct domain_counts {
    struct domain_count *entries;
    uint32_t cap, used;
};

/* Returns the counts of a domain, which are all zero if it has no entry. */
const struct domain_count *domain_counts_get(const struct domain_counts *t, uint32_t domain);
/* Returns the counts of a domain for modification, and creates the entry if necessary. */
struct domain_count *domain_counts_at(struct domain_counts *t, uint32_t domain);
void domain_counts_free(struct domain_counts *t);
static inline bool domain_count_is_zero(const struct domain_count *e)
{
    return !e->pods && !e->repelling && !e->preference;
}
