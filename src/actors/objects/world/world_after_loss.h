/* Folds an entry although earlier ones are lost for good, so that the world may lack what its events build on. */
#pragma once

#include "actors/objects/world/world.h"

/* Receives the type, kind, namespace and name of an event that does not fit the state. */
typedef void world_misfit_fn(void *ctx, const struct event *head);

/* Works like world_fold_until, but skips the missing revisions, and leaves out the events whose delta has lost its
 * base. `misfit` may be NULL. A subscriber may see an object removed and created at one revision. */
int world_fold_after_loss(struct world *w, uint64_t index, struct str entry, uint64_t until,
                          world_misfit_fn *misfit, void *ctx, struct error *err);
