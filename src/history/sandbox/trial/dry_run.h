/* Decides commands as a leader would, with all admission plugins and policies, and writes nothing. All happens within
 * the call, on the caller's thread. Webhooks are left out: it has no way to the network. */
#ifndef LOGSHIP_HISTORY_SANDBOX_TRIAL_DRY_RUN_H
#define LOGSHIP_HISTORY_SANDBOX_TRIAL_DRY_RUN_H

#include "actors/system/system.h"

struct dry_run;
struct dry_run *dry_run_new(struct world *w); /* subscribes to it */
void dry_run_free(struct dry_run *d);
struct system *dry_run_system(struct dry_run *d);

struct dry_answer {
    int http;
    struct buf message;  /* of a refusal */
    struct buf warnings; /* of policies, with "; " between them */
    struct doc *body;    /* that would be stored, or NULL */
};
/* Takes over the command. The time is that of the world. */
void dry_run_decide(struct dry_run *d, struct command *c, struct dry_answer *out);
void dry_answer_free(struct dry_answer *a);

#endif
