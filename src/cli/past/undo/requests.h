/* What an undo asks of the cluster: ordinary requests, with the user's rights. */
#ifndef LOGSHIP_CLI_PAST_UNDO_REQUESTS_H
#define LOGSHIP_CLI_PAST_UNDO_REQUESTS_H

#include "cli/past/ask/past_cli.h"
#include "cli/past/undo/steps.h"

/* Before the preview: leaves out the steps that the user may not take. An object that was deleted and made again is
 * replaced once more if a dry run says that it cannot be changed. */
int undo_try_steps(struct past_cli *p, struct undo_steps *s, struct error *err);

/* Takes each step that has no note yet, and notes what came of it. One that is refused is tried again at the end: a
 * quota or a policy that stood in its way may be gone by then. `tell` hears of each once. */
void undo_carry_out(struct past_cli *p, struct undo_steps *s,
                    void (*tell)(void *ctx, const struct undo_step *step), void *ctx);

/* The cluster's revision, as a list of the steps' objects tells it; 0: none does. */
uint64_t undo_revision_now(struct past_cli *p, const struct undo_steps *s);
/* Appends the name under which the log has the user's changes; nothing if the cluster does not say. */
void undo_put_user(struct past_cli *p, struct buf *out);

#endif
