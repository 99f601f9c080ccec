/* Internal declarations shared by trial.c, which runs the passes, and by play_request.c and play_binding.c, which
 * replay one event. */
#pragma once

#include "history/sandbox/trial/dry_run.h"
#include "history/sandbox/trial/trial.h"

/* An event's result with unchanged rules, recorded when it differs from the log. */
struct oddity {
    uint64_t revision;
    bool refused;
    /* The digests of the warnings and the body. All zeros means no warnings, or the same body as in the log. */
    struct digest warnings, body;
    istr node; /* For a binding, the chosen node, or NULL if no node fit. */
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
    /* The scheduler, or NULL if bindings are replayed as recorded. */
    struct scheduler *scheduler;
    struct baseline *baseline;
    /* The changed rules, or NULL in the pass that records the baseline. */
    struct trial_rules *rules;
    /* The result, or NULL in the pass that records the baseline. */
    struct trial_result *result;
    /* The last request that was decided. One request may have several events. */
    struct request_id decided;
    struct map missing, missing_uids; /* The objects that were left out, by name and by uid. */
    /* A ring, indexed by revision, of the users who originally caused the most recent events. */
    struct origin *origins;
};

/* The event that is being replayed. It holds references to its documents, which may be replaced. */
struct played {
    const struct entry_head *head;
    const struct txn *txn;
    uint64_t revision;
    struct event event;
    istr ns;
};

/* play_request and play_binding return false if the event does not happen in this pass. */
bool play_request(struct pass *p, struct played *e);
bool play_binding(struct pass *p, struct played *e);
void pass_forget_missing(struct pass *p);

struct oddity *oddity_add(struct pass *p, uint64_t revision);
/* Returns the baseline's record for this revision, or NULL. */
const struct oddity *oddity_of(const struct pass *p, uint64_t revision);
/* Records a finding, and completes it from the event. Takes ownership of f.why. */
void pass_add_finding(struct pass *p, const struct played *e, struct trial_finding f);

static inline bool is_of_client(const struct txn *txn)
{
    return request_id_is_given(&txn->request);
}
