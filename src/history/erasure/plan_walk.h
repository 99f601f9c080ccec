/* The passes over an object's versions from which plan.c makes an erasure. */
#pragma once

#include "history/erasure/old_documents.h"
#include "history/erasure/plan_entries.h"
#include "history/erasure/plan_losses.h"

/* The state of a pass over the object's events. They are folded twice: as the log has them (`now`), and as it will have
 * them after the erasure (`then`). */
struct erasure_walk {
    struct erasure_plan *plan;
    struct past_log *log;
    struct erasure erasure;
    uint64_t until;
    struct object *present; /* The object's current version, or NULL if it has been deleted. */
    /* The object's version at the start of the log, if the log starts with a keyframe. */
    struct object *first;
    struct object *now, *then;
    struct plan_losses losses;
    struct old_documents old;
    struct plan_entries entries;
    /* The encoded digests of erased documents that exist only in keyframes. */
    struct buf others;
    uint32_t other_count;
    struct doc_index named; /* The documents that are already listed in `others`. */
    /* Placeholders for the bodies that have old values in the fields to erase. */
    struct doc_index with_old_fields;
    int64_t kept_ms; /* The time of the kept change that is being visited. */
    bool existed;
};

/* Finds the old documents, and the entries that lose them. The caller has set the plan, the log, `until`,
 * `present` and `losses`. */
MUST_CHECK int erasure_walk_run(struct erasure_walk *w, struct error *err);
