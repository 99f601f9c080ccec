/* Follows the pods of a run's namespaces through a watch, and the EndpointSlices that show when they serve. */
#pragma once

#include "base/map.h"
#include "bench/workload/workload_plan.h"
#include "client/concurrent/api_jobs.h"
#include "client/concurrent/api_watch.h"

/* The names of the pods of the built-in benchmarks start with this text. */
#define BENCH_POD_NAME "bench-"

struct tracked_namespace {
    const char *name;
    /* Maps a name to its struct tracked_pod, which is kept after the pod's deletion. */
    struct map pods;
    uint64_t present;
    /* The numbers of pods that a barrier waits for: those of createPods steps with skipWaitToCompletion, and those that
     * all steps have asked for, directly or as replicas. */
    uint64_t skipped, requested;
    const struct plan_step *creator; /* The createNamespaces step that defines it, or NULL. */
    bool measured;                   /* The open measurement counts its pods. */
    bool removed;                    /* The cleanup has seen it disappear. */
};

struct tracked_pod {
    struct tracked_namespace *ns;
    const struct plan_step *creator; /* The createPods step that created it, or NULL. */
    uint64_t since_ns;               /* The time at which it was requested or first seen. */
    struct buf labels; /* A msgpack map, or nothing until the watch has shown the pod. */
    uint8_t stages;    /* A bit for each enum pod_stage that it has ever reached. */
    bool present, terminating;
    bool counted;   /* It counts toward the tracker's goal. */
    bool simulated; /* The client acts as its kubelet. */
    char name[];
};

/* The pods that a barrier is waiting for. */
struct pod_goal {
    struct tracked_namespace *ns;
    struct mp selector;
    enum pod_stage stage;
    uint64_t reached;
};

struct tracker_events {
    /* If this is set, it receives every version of every pod, in any namespace. */
    void (*observed)(void *ctx, struct mp pod, bool deleted);
    /* Called once for each stage that a pod reaches. `node` is the pod's node if the stage is STAGE_SCHEDULED. */
    void (*reached)(void *ctx, struct tracked_pod *pod, enum pod_stage stage, struct str node);
    void (*appeared)(void *ctx, struct tracked_pod *pod);
    void (*terminating)(void *ctx, struct tracked_pod *pod);
};

struct pod_tracker {
    struct api_client *api;
    const struct tracker_events *events;
    void *ctx;
    struct map namespaces; /* Maps a name to its struct tracked_namespace. */
    struct pod_goal goal;
    uint64_t changes; /* The number of pod events so far. */
    /* The following fields are optional. `path` selects some pods instead of all. No event of theirs may be missed. */
    const char *path;
    bool is_multiplexed;
    /* If this is set, events are searched instead of parsed, which leaves more CPU time to a cluster on this machine.
     * All pods must be in this namespace and have BENCH_POD_NAME. Only their appearance and binding are tracked. */
    struct tracked_namespace *skimmed;
    struct api_watch *watch; /* pod_tracker_start sets it. */
};

/* Starts watching from the cluster's current state. EndpointSlices are watched only if `serving` is set. */
int pod_tracker_start(struct pod_tracker *t, bool serving);
/* The client's watches must have been stopped. */
void pod_tracker_free(struct pod_tracker *t);

/* Returns the entry of a pod, and creates it if necessary. */
struct tracked_pod *pod_tracker_entry(struct tracked_namespace *ns, struct str name);
bool tracked_pod_matches(const struct tracked_pod *pod, struct mp selector);
static inline bool tracked_pod_is(const struct tracked_pod *pod, enum pod_stage stage)
{
    return pod->stages & 1u << stage;
}
/* Starts counting the existing pods of a namespace that match the selector and have reached the stage. */
void pod_tracker_set_goal(struct pod_tracker *t, struct pod_goal goal);
