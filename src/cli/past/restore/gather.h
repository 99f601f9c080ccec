/* What a restore is about: the objects as they were and as they are now. */
#ifndef LOGSHIP_CLI_PAST_RESTORE_GATHER_H
#define LOGSHIP_CLI_PAST_RESTORE_GATHER_H

#include "base/map.h"
#include "cli/past/ask/past_cli.h"
#include "cli/past/restore/plan.h"

struct restore_from {
    struct past_cli *past;
    char *prefix; /* "/logship/at/MOMENT" */
    struct catalog then, now;
    struct map uids;   /* of the objects in the plan */
    struct buf denied; /* "secrets, jobs.batch": types that the user may not read */
};

/* as_of NULL: just before the object was deleted. E_INVALID: it was not. */
int restore_from_open(struct restore_from *f, struct past_cli *past, const struct past_target *t,
                      const char *as_of, struct error *err);
void restore_from_close(struct restore_from *f);
/* While the object is still being deleted, it cannot be created again: waits for the end of that. */
int restore_wait(struct restore_from *f, const struct past_target *t, struct error *err);
/* Adds the object to the plan; of a namespace, all that was in it. */
int restore_gather(struct restore_from *f, const struct past_target *t, struct restore_plan *plan,
                   struct error *err);

/* GET of an object: E_NOTFOUND if there is none. */
int restore_fetch(struct past_cli *past, const char *prefix, const struct api_type *t,
                  const char *ns, const char *name, struct session_answer *out, struct error *err);

#endif
