/* Removes from the result of an apply the fields that the applier's last configuration had, the new
 * one lacks, and no manager owns. An object in which nothing has an owner any more is removed as a
 * whole, with its defaults. Internal to src/kube/apply. */
#ifndef LOGSHIP_KUBE_APPLY_APPLY_PRUNE_H
#define LOGSHIP_KUBE_APPLY_APPLY_PRUNE_H

#include "kube/apply/apply.h"

struct prune {
    const struct apply *apply;
    struct arena *arena;
    const struct managers *managers; /* the applier among them, with its new configuration */
    const struct fieldset *config;   /* all fields of the new configuration, also its name */
    const struct fieldset *last;     /* the fields of the applier's last configuration */
    struct str last_version;         /* the API version of that configuration */
};
/* Returns the merged object without these fields. Both are in the applier's version, and the result
 * is in the arena or is `merged` itself. */
struct mp apply_prune(const struct prune *p, struct mp merged);

#endif
