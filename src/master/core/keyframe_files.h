/* Moves the slow operations on the files of large keyframes to bulk threads. */
#pragma once

#include "master/core.h"
#include "raft/verification.h"

/* Implements verification_submit_fn. `ctx` is a struct bulk. */
void keyframe_files_verify(void *ctx, struct verification *v);
/* Deletes old keyframes. Their names are gone when it returns. */
void keyframe_files_prune(struct store *store, struct bulk *bulk);
