/* A rollout: a deployment and its replica sets, as numbers.
 *
 * rollout_plan decides the next size of each replica set. It is pure, and takes one step at a time:
 * the controller carries it out, and plans again when the replica sets' status shows its effect. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_DEPLOYMENT_ROLLOUT_H
#define LOGSHIP_ACTORS_CONTROLLERS_DEPLOYMENT_ROLLOUT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct object;

struct rollout_set {
    struct object *object; /* NULL: it does not exist yet */
    uint64_t age;          /* the revision that created it */
    int64_t revision;      /* its number in the history, 0: none */
    int64_t size;          /* spec.replicas */
    /* The result of the plan: its next size, and whether it is written, even if it is the same. */
    int64_t wanted;
    bool resized;
    /* Its status lags behind its pods. These are safe whether or not it has seen the size: at most
     * so many pods, and at least so many available ones. */
    int64_t pods, available;
    /* The deployment's replicas when the set got its size, and with the surge; -1: unknown. */
    int64_t scaled_for, scaled_max;
};

struct rollout {
    int64_t replicas;           /* spec.replicas */
    int64_t surge, unavailable; /* as numbers of pods */
    bool recreate, paused;
    bool halted;              /* no current set can be created (halt.c), so it only scales */
    bool observed;            /* the status of each replica set has seen its last change */
    bool old_pods;            /* recreate: pods of old sets exist, maybe terminating */
    struct rollout_set *sets; /* the old ones, oldest first; then the current one */
    size_t count;             /* at least 1 */
    bool creates;             /* result: the current set is to be created */
};

/* The replica set with the deployment's template; all others are old. */
static inline struct rollout_set *rollout_current(const struct rollout *r)
{
    return &r->sets[r->count - 1];
}

void rollout_plan(struct rollout *r);

#endif
