/* Carries out one step of a restore. */
#ifndef LOGSHIP_CLI_PAST_RESTORE_CARRY_OUT_H
#define LOGSHIP_CLI_PAST_RESTORE_CARRY_OUT_H

#include "cli/past/restore/gather.h"

struct restore_run {
    struct restore_from *from;
    struct map uids; /* old uid of an owner -> struct new_uid */
    struct arena *memory;
    bool made_types; /* a definition was created: its type may be served a little later */
    bool
        keeps_existing; /* an object that somebody has created meanwhile is not changed: E_EXISTS */
};

/* The body of the request, into an empty buffer: also for --dry-run. */
void restore_body(struct restore_run *r, const struct restore_item *i, struct buf *out);
/* Appends the object as a manifest for 'kubectl apply'. */
void restore_item_manifest(struct restore_run *r, const struct restore_item *i, struct buf *out);
/* Creates or changes the object. *note: what differs from before, or NULL. */
int restore_carry_out(struct restore_run *r, struct restore_item *i, const char **note,
                      struct error *err);
/* Deletes an object that was added, unless another one has its name by now. */
int restore_remove(struct restore_run *r, const struct restore_item *i, struct error *err);
/* One request with this document as JSON. 0: there is an answer, of whatever status. */
int restore_send(struct restore_run *r, const char *method, const char *path, struct mp body,
                 const char *type, struct session_answer *out, struct error *err);
void restore_run_free(struct restore_run *r);

#endif
