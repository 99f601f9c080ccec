/* A trial: the accepted changes of some time, played against other rules. What would have been refused, or placed
 * elsewhere? Pure, apart from reading the events.
 *
 * The events are played twice, each time into a world of its own, and every request and binding is decided again.
 * The first time nothing is changed. Whatever comes out differently even then, such as a binding that was decided on an
 * older state, is noted as the baseline and does not count. So a trial that changes nothing finds nothing.
 *
 * The second time, what is refused is left out, and so is all that it owns: it uses no quota and no node. Controllers
 * do not run. What they did is played as it was, and their new objects are admitted like all others. Deletions always
 * take place. */
#ifndef LOGSHIP_HISTORY_SANDBOX_TRIAL_TRIAL_H
#define LOGSHIP_HISTORY_SANDBOX_TRIAL_TRIAL_H

#include "actors/scheduler/ranking/scoring_strategy.h"
#include "history/sandbox/trial/rules.h"

enum trial_outcome {
    TRIAL_REFUSED,
    TRIAL_WARNED,
    TRIAL_CHANGED, /* stored with other values */
    TRIAL_MOVED,
    TRIAL_NO_NODE,
    TRIAL_OUTCOMES
};

struct trial_finding {
    enum trial_outcome outcome;
    int64_t time_ms;
    struct request_id request;
    istr user;
    istr origin;      /* whose request led a controller to this; NULL: not known */
    const char *verb; /* create, update, delete, bind */
    const struct kind *kind;
    istr ns;
    char *name;
    char *why;     /* the refusal, the warnings, or the fields that differ; or NULL */
    istr from, to; /* nodes */
};
enum { TRIAL_FINDINGS_MAX = 100000 };

struct trial_result {
    struct trial_finding *findings; /* the first ones, in the order of the log */
    size_t count, cap;
    uint64_t outcomes[TRIAL_OUTCOMES];
    uint64_t requests, bindings; /* that were decided again; requests also of controllers */
    uint64_t left_out;           /* new objects whose owner or namespace was refused */
    /* That say nothing: erased, or refused or placed elsewhere also when nothing is changed. */
    uint64_t unclear_requests, unclear_bindings;
    enum scoring_strategy strategy; /* the one that explains the real bindings best */
    struct buf idle_rules;          /* see trial_rules_put_idle */
};
void trial_result_free(struct trial_result *r);

/* The past. Both are called two or three times. Transactions have the documents of their callers. */
struct trial_past {
    int (*state)(void *ctx, struct world **out, struct error *err);
    int (*read)(void *ctx, entry_wants_fn *wants, entry_event_fn *fn, void *fn_ctx,
                struct error *err);
    void *ctx;
};
struct trial_options {
    struct trial_rules *rules;
    bool places;                           /* bindings are decided again, too */
    const enum scoring_strategy *strategy; /* NULL: as it was */
};
int trial_run(const struct trial_past *past, const struct trial_options *options,
              struct trial_result *out, struct error *err);

#endif
