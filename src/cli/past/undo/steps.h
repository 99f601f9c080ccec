/* The steps of an undo, made from the plan of a master (GET /logship/past/undo): one for each object, in the order in
 * which they are carried out. Pure. */
#ifndef LOGSHIP_CLI_PAST_UNDO_STEPS_H
#define LOGSHIP_CLI_PAST_UNDO_STEPS_H

#include "cli/past/ask/catalog.h"

enum undo_action { UNDO_CREATE, UNDO_CHANGE, UNDO_REPLACE, UNDO_DELETE, UNDO_NONE };

struct undo_step {
    struct mp planned; /* its item of the plan */
    const struct api_type *type;
    const char *ns, *name; /* "": it has no namespace */
    enum undo_action action;
    struct mp now, wanted; /* manifests; MP_END: there is none */
    /* Of an object that was deleted and made again: the old one, if that may take the place of the new one. */
    struct mp replacement;
    const char *reason; /* why the object is left out, or NULL */
    bool impossible;    /* else it is left out on purpose */

    bool done;
    const char *note; /* why it failed, or what differs from before; NULL: nothing */
};

struct undo_steps {
    struct mp plan; /* borrowed */
    struct undo_step *items;
    size_t count;
    struct arena *memory;
};

void undo_steps_make(struct undo_steps *s, struct mp plan);
void undo_steps_free(struct undo_steps *s);
void undo_step_leave(struct undo_step *step, const char *reason, bool impossible);
size_t undo_steps_count(const struct undo_steps *s, enum undo_action action);

/* Calls fn for each field that the step changes, as restore_fields does. */
void undo_step_fields(const struct undo_step *step, void (*fn)(void *ctx, struct mp field),
                      void *ctx);

/* What was previewed, against the object as it is by now. E_CONFLICT: somebody has changed what the step is about, and
 * the error says what. For a change, `body` gets the live object with it; other fields keep their new values. */
int undo_step_check(const struct undo_step *step, struct mp live, struct buf *body,
                    struct error *err);

#endif
