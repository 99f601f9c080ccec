/* What the plan of an erasure needs if the log has entries of which no copy is left. The object's events then do not
 * show all of its versions, so the plan takes the version from the first keyframe after each such hole. */
#pragma once

#include "history/erasure/plan.h"

struct plan_loss {
    uint64_t before;        /* The last revision before the hole. */
    uint64_t keyframe;      /* The revision of the first keyframe after it. */
    struct object *version; /* The object in that keyframe, or NULL. */
};

struct plan_losses {
    struct plan_loss *items; /* They ascend, and holes before the same keyframe are one item. */
    size_t count;
};

/* Returns E_CONFLICT if a hole has no keyframe after it yet. The caller frees *out, even on failure. */
MUST_CHECK int plan_losses_find(struct plan_losses *out, const struct erasure_plan *p,
                                struct past_log *log, struct error *err);
void plan_losses_free(struct plan_losses *l);
/* Reads the object at this revision from a replay. *out is NULL if it does not exist. */
MUST_CHECK int plan_replay_version(const struct erasure_plan *p, struct past_log *log,
                                   uint64_t revision, struct object **out, struct error *err);
/* Returns the loss after which, and before whose keyframe, this revision lies, or NULL. */
const struct plan_loss *plan_losses_at(const struct plan_losses *l, uint64_t revision);
/* Works like past_fold, but after a loss it also applies an event whose object's creation or removal is lost, because
 * that event's documents must be erased all the same. */
struct object *plan_losses_fold(const struct plan_losses *l, struct object *before,
                                const char *cluster, const struct past_event *e);
