/* Prunes the result of an apply. It removes the fields that were in the applier's previous configuration, are missing
 * from the new one, and have no other owner. A nested object in which nothing has an owner any more is removed as a
 * whole, including its defaults. This header is internal to src/kube/apply. */
#pragma once

#include "kube/apply/apply.h"

struct prune {
    const struct apply *apply;
    struct arena *arena;
    /* All managers, including the applier with its new configuration. */
    const struct managers *managers;
    /* All fields of the new configuration, including untracked ones such as the name. */
    const struct fieldset *config;
    const struct fieldset *last; /* The fields of the applier's previous configuration. */
    struct str last_version;     /* The API version of the applier's previous configuration. */
};
/* Returns `merged` without the pruned fields. Both documents are in the applier's version. The result is either
 * allocated in the arena or is `merged` itself. */
struct mp apply_prune(const struct prune *p, struct mp merged);
