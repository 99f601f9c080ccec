/* Admits pods in small forks of the cluster, which hold only what admission reads and run its real plugins and
 * policies. They have only the objects that the user may read.
 *
 * The changes of those objects that the undo reverts are numbered from the oldest. State N keeps the first N of them
 * and has the others reverted. So state 0 is the cluster after the undo, and a pod that is newer than N of the changes
 * was admitted in state N, apart from what the undo does not touch. */
#pragma once

#include "change/stale/search.h"

struct admission_change {
    const struct undo_step *step;
    const struct kind *kind;
    const char *ns;      /* The namespace whose pods it can affect, or "" for all. */
    bool is_of_policies; /* Mutating policies read the object. */
};

struct admission_forks {
    struct admission_change *changes;
    size_t change_count;
    /* The remaining fields belong to forks.c. */
    struct stale_search *search;
    struct policy_parameter *parameters;
    bool has_policies, has_opaque_policy;
    struct map inputs;  /* The struct admission_inputs of each namespace, and of "". */
    struct map answers; /* Each struct admitted, by the digest of its request and state. */
    struct admission_fork *kept;
};

struct admission_forks *admission_forks_new(struct stale_search *s);
void admission_forks_free(struct admission_forks *f);
/* Returns whether the forks have everything that decides the change's effect on the pods of this namespace. */
bool admission_forks_cover(struct admission_forks *f, const struct admission_change *change,
                           struct str ns);

/* If neither field is set, the fork has failed. */
struct admitted {
    struct mp pod;       /* The metadata and spec that would be stored. */
    const char *refusal; /* The message with which admission would refuse the pod. */
};
/* Admits a request that has a pod's metadata and spec. The result lives as long as the search, and equal requests are
 * admitted only once. */
struct admitted admission_forks_admit(struct admission_forks *f, size_t state, struct mp request);
