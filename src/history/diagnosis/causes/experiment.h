/* The state of a series of experiments about one symptom. */
#pragma once

#include "history/diagnosis/causes/analysis.h"

enum { SUSPECTS_MAX = 48, RESERVE_MS = SECOND_MS };

struct experiment {
    struct analysis *analysis;
    struct window *window;
    struct fork_plan plan;
    struct object_change *suspects[SUSPECTS_MAX];
    size_t count;
    uint64_t newest; /* Only changes up to this revision are candidates. */
    /* The results of the control runs, by `restarts` and `replaces_pods` of their plans. */
    struct {
        bool has_run, has_symptom;
    } controls[2][2];
};

/* Replaces the suspects by the changes after `good` that can matter to the control plane. */
void collect_candidates(struct experiment *e, uint64_t good);
/* Returns how much more a workload requests after the change, of the resource that the symptom's message names. */
double added_requests(const struct experiment *e, const struct object_change *c);
