/* Manages ControllerRevisions, which record the history of the pod template of a StatefulSet or DaemonSet.
 *
 * Each revision holds one template, and the revision with the highest number holds the owner's current template. A pod
 * names its revision in a label. Revisions have the format that the Kubernetes controllers use, because kubectl reads
 * them: `kubectl rollout undo` applies a revision's data to the owner as a patch.
 *
 * Templates are compared by content. Revisions that Kubernetes or another Logship version has written are therefore
 * recognized and do not trigger a rollout. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_COMMON_REVISIONS_H
#define LOGSHIP_ACTORS_CONTROLLERS_COMMON_REVISIONS_H

#include "actors/controllers/common/dependents.h"

/* The pod label that names the pod's revision. */
#define REVISION_LABEL "controller-revision-hash"

struct revisions {
    struct object_list all; /* The owner's revisions, in ascending order of their numbers. */
    /* The revision that holds the owner's current template. New pods use it. */
    const struct object *latest;
    struct buf template; /* The owner's template, normalized by pod_template_plain. */
    /* Caches for each entry of `all` whether it holds `template`: 1 if it does, -1 if not, and 0 if it has not been
     * compared. */
    signed char *same;
};
void revisions_free(struct revisions *r);
#define revisions_auto __attribute__((cleanup(revisions_free))) struct revisions

/* Reads the owner's revisions into `r`. Returns false if it had to send a command first, either because the owner's
 * template has no revision yet, or because an old revision needs the highest number after a rollback. */
bool revisions_read(struct revisions *r, const struct dependents *d, struct work_item *item,
                    const struct object *owner);

/* Returns the value of REVISION_LABEL for pods of this revision. */
struct str revision_label(const struct object *revision);
struct mp revision_template(const struct object *revision);
/* Returns the revision whose pods have this label value, or NULL if there is none. */
const struct object *revisions_find(const struct revisions *r, struct str label);
/* Returns whether a pod with this label value has the owner's current template. */
bool revisions_is_latest(const struct revisions *r, struct str label);

/* revisions_trim deletes the oldest unused revisions that exceed spec.revisionHistoryLimit. This callback returns
 * whether any pod uses the revision with the given label value. */
typedef bool revision_used_fn(void *ctx, struct str label);
void revisions_trim(const struct revisions *r, struct work_item *item, const struct object *owner,
                    revision_used_fn *is_used, void *ctx);

#endif
