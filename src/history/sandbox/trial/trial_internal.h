/* Shared by trial.c (the passes), play_request.c and play_binding.c (one event of a pass). */
#ifndef LOGSHIP_HISTORY_SANDBOX_TRIAL_TRIAL_INTERNAL_H
#define LOGSHIP_HISTORY_SANDBOX_TRIAL_TRIAL_INTERNAL_H

#include "history/sandbox/trial/dry_run.h"
#include "history/sandbox/trial/trial.h"

/* What came of an event when nothing was changed, if that is not what the log says. */
struct oddity {
    uint64_t revision;
    bool refused;
    struct digest warnings, body; /* all zero: none, and as in the log */
    istr node;                    /* of a binding; NULL: none fitted */
};
struct baseline {
    struct map by_revision;
    uint64_t odd_bindings;
};

enum { ORIGINS = 1 << 16 };
struct origin {
    uint64_t revision;
    istr user;
};

struct pass {
    struct world *world;
    struct dry_run *dry_run;
    struct scheduler *scheduler; /* or NULL */
    struct baseline *baseline;
    struct trial_rules *rules;        /* NULL: this pass writes the baseline */
    struct trial_result *result;      /* likewise */
    struct request_id decided;        /* the last request: it may have several events */
    struct map missing, missing_uids; /* objects that were left out */
    struct origin *origins;           /* of the last events, by their revisions */
};

/* The event that is being played. Its documents are references, and may be replaced. */
struct played {
    const struct entry_head *head;
    const struct txn *txn;
    uint64_t revision;
    struct event event;
    istr ns;
};

/* False: the event does not take place. */
bool play_request(struct pass *p, struct played *e);
bool play_binding(struct pass *p, struct played *e);
void pass_forget_missing(struct pass *p);

struct oddity *oddity_add(struct pass *p, uint64_t revision);
const struct oddity *oddity_of(const struct pass *p, uint64_t revision); /* or NULL */
/* Fills in what the event tells; takes over f.why. */
void pass_find(struct pass *p, const struct played *e, struct trial_finding f);

static inline bool is_of_client(const struct txn *txn)
{
    return request_id_is_given(&txn->request);
}

#endif
