/* A leader verifies a keyframe before it offers it to a follower. For a large one, that would block the core thread or
 * the committer long enough to lose the leadership, so the application lends the quorum another thread. */
#pragma once

struct quorum;
struct verification;

/* Arranges for verification_run on any thread, and then for verification_done on the core thread. Both may be called
 * after the quorum was closed. If the job is canceled, only verification_done is called. */
typedef void verification_submit_fn(void *ctx, struct verification *v);
/* Without this call, the quorum verifies all keyframes on the core thread. */
void quorum_set_verifier(struct quorum *q, verification_submit_fn *submit, void *ctx);
void verification_run(struct verification *v);
void verification_done(struct verification *v);
