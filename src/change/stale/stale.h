/* Finds the objects that were made under the changes that an undo reverts, and that keep their effect until they are
 * replaced. The evidence is a trace of the change in the object, or the diagnosis. This module does no I/O. */
#pragma once

#include "change/steps/steps.h"
#include "proto/codec/mp_search.h"
#include "proto/record/record.h"
#include "proto/schema/schema.h"

/* A master adds this member to the objects that it supplies, because a creationTimestamp has only whole seconds. */
#define CREATED_REVISION "createdRevision"
/* It also adds the revision of the last write, because on a recording the resourceVersion is not a revision. */
#define WRITTEN_REVISION "writtenRevision"

/* The current objects, as far as the user may read them. An empty `ns` means all namespaces, or none. */
struct stale_source {
    /* Calls `fn` for each object, but may omit those last written by the revision `after`. Returns false if it could
     * not list them all. */
    bool (*each)(struct stale_source *s, const struct kind *kind, const char *ns, uint64_t after,
                 void (*fn)(void *ctx, struct mp object), void *ctx);
    /* Appends the object, or nothing. */
    void (*get)(struct stale_source *s, const struct kind *kind, const char *ns, const char *name,
                struct buf *out);
    /* Appends the response of what-broke, or nothing if that fails. This callback may be NULL. */
    void (*diagnose)(struct stale_source *s, const char *ns, struct buf *out);
};

/* Adds the items of a plan's `staleObjects` (docs/reference/undo.md). Returns false if some could not be checked. */
bool stale_find(const struct undo_steps *steps, struct stale_source *source,
                struct record_list *out);

bool listed_pod_is_ready(struct mp pod);
/* Returns false if the pod has finished or is being deleted. */
bool listed_pod_is_active(struct mp pod);
/* Returns 0 if the pod has no node, 1 if it is still pending, and 2 if it is running. */
int listed_pod_progress(struct mp pod);
/* Returns whether the claim has never had a volume, so that it cannot hold data. */
bool listed_claim_is_empty(struct mp claim);
