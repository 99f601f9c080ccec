/* The steps of an undo for people, and for programs. Values of Secrets are in neither. Pure. */
#ifndef LOGSHIP_CLI_PAST_UNDO_PREVIEW_H
#define LOGSHIP_CLI_PAST_UNDO_PREVIEW_H

#include "cli/past/undo/steps.h"

struct time_zone;

struct undo_style {
    const struct time_zone *zone;
    bool wide, colours;
    bool namespaces; /* objects are of several */
};

/* A table of what is to be done, and a list of what is left out, and why. */
void undo_put_preview(const struct undo_steps *s, const struct undo_style *style, struct buf *out);
/* The line that says what came of a step. */
void undo_put_result(const struct undo_step *step, const struct undo_style *style, struct buf *out);
/* Both as a document. `take_back`: the options of the undo of this undo, a list; MP_END: nothing was done. */
void undo_put_report(const struct undo_steps *s, struct mp take_back, struct buf *packed);

#endif
