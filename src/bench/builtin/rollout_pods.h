/* Counts the pods of a rollout by state, from the events of a watch. */
#pragma once

#include "base/error.h"
#include "base/map.h"
#include "proto/codec/mp.h"

struct bench_recorder;

struct rollout_pods {
    struct map pods; /* All current pods, by name. */
    uint64_t ending; /* The number of terminating pods, which the other counts exclude. */
    uint64_t active;
    uint64_t available; /* The number of active pods that are Ready. */
    uint64_t updated;   /* The number of available pods that have the new template. */
    /* If it is set, this records when the pods of the new template are created and bound. */
    struct bench_recorder *recorder;
};
/* Updates the counts from one watch event. The watch must deliver every version of each pod in order, so that the
 * counts are correct at each revision. Pods of the new template have the label template=1. */
int rollout_pods_observe(struct rollout_pods *c, struct mp object, bool deleted, struct error *err);
void rollout_pods_free(struct rollout_pods *c);
