/* The scheduler's internal state, shared by these files and read by their tests:
 *
 *   scheduler.c       tracks changes to the world
 *   pending.c         manages pods that are not bound yet
 *   schedule.c        places pods from the queue
 *   at_once.c         places pods while they are being created
 *   claim_volumes.c   obtains volumes for their claims
 *   device_*.c        allocate devices for them (devices.h)
 *   evict.c           preempts other pods for them
 *   coverage.c        tracks which pods the PodDisruptionBudgets cover
 *   report.c          reports pods that fit on no node */
#pragma once

#include "actors/controllers/common/pod_finder.h"
#include "actors/controllers/common/recorder.h"
#include "actors/scheduler/devices.h"
#include "actors/scheduler/pods/pod_uids.h"
#include "actors/scheduler/pods/queue.h"
#include "actors/scheduler/pods/volumes.h"
#include "actors/scheduler/preemption/preemption.h"
#include "actors/scheduler/scheduler.h"
#include "base/histogram.h"
#include "base/rate_limit.h"

enum attempt_result { ATTEMPT_SCHEDULED, ATTEMPT_UNSCHEDULABLE, ATTEMPT_ERROR, ATTEMPT_RESULTS };

/* The counters that scheduler_metrics.c exports. */
struct scheduler_counts {
    /* Scheduling attempts by outcome. A failed attempt counts once for a whole group of equivalent pods. */
    uint64_t bound, refused, unschedulable;
    struct histogram times; /* The time from a pod's arrival to its binding. */
    /* The time of each search for a node, and of each whole attempt, which includes the binding. */
    struct histogram searches, attempts[ATTEMPT_RESULTS];
    /* The start of the current attempt, whose search may take several turns if `is_searching` is set. */
    uint64_t attempt_began_ms;
    bool is_searching;
};

/* A node reservation for a pod that is placed while it is being created. It lasts until the creation event is folded or
 * the creation fails. */
struct placement {
    struct list link; /* Links the placement into at_once.under_way. */
    struct command *command;
    struct doc *body;
    istr node;
    uint64_t order;
    uint64_t began_ms; /* The time at which the search for the node began. */
};

struct at_once {
    struct world *world;
    struct pod_placer hook;
    struct list under_way; /* The list of struct placement, in the order of their events. */
    uint64_t count;
    /* The status of the last pod placed, cached so that pods can share it. */
    struct bound_status status;
};

/* The versions of budgets for whose pods the coverage has yet to be recomputed. */
struct coverage {
    struct object **budgets;
    size_t budget_count, budget_cap;
    struct pod_search *search; /* The unfinished search for the pods of `selector`, or NULL. */
    struct selector *selector;
    size_t visited; /* The number of pods visited since budgets last shared a search. */
};

struct scheduler {
    struct subscriber subscriber;
    struct system *system;
    struct placer placer;
    struct preemption preemption;
    struct queue queue;
    struct pod_uids uids;
    struct pod_finder finder; /* Finds the pods that a PodDisruptionBudget selects. */
    struct coverage coverage;
    struct at_once at_once;
    bool holds_reports;
    /* While the existing pods are delivered, this caches the `startTime` field of the last status form, because
     * consecutive pods usually share the form. It holds a reference to the form. */
    struct {
        struct doc *form;
        struct mp field;
    } start;
    bool helped;       /* Something has changed that may allow blocked groups to be scheduled. */
    bool is_waking;    /* Only some of the blocked groups have been made ready so far. */
    uint64_t woken_ms; /* The time at which the blocked groups were last retried. */
    struct rate_limit work;     /* Limits the rate at which nodes are examined. */
    struct rate_limit retries;  /* Measures the work of retries that have found no node. */
    struct rate_limit commands; /* Limits the rate at which unschedulable pods are reported. */
    struct volume_index volumes;
    struct driver_index drivers;
    struct scheduler_devices devices;
    bool is_legacy;   /* Legacy behavior is enabled, or the setting has not been delivered yet. */
    bool claim_freed; /* A pod with claims was preempted and has left its node. */
    struct recorder *recorder;
    istr who; /* The user name under which the scheduler sends commands. */
    struct scheduler_counts counts;
};

/* These functions reserve and release capacity on a node for a pending pod, so that no other pod takes it. A pod is
 * assumed on its chosen node until its binding is committed or rejected. It is nominated for a node while pods there
 * are being preempted for it. The pod must not be in a group during these calls. */
void pending_assume(struct scheduler *s, struct pending *p, istr node);
void pending_unassume(struct scheduler *s, struct pending *p);
void pending_nominate(struct scheduler *s, struct pending *p, istr node);
void pending_unnominate(struct scheduler *s, struct pending *p);
/* Returns the current version of the pod. */
struct object *pending_object(struct scheduler *s, const struct pending *p);
/* Returns the scheduler's view of the pod. The view can change when the pod enters a group. */
const struct pod_view *pending_view(struct scheduler *s, const struct pending *p);
/* Moves the pod into the group of pods that are equivalent to it. */
void pending_regroup(struct scheduler *s, struct pending *p);
/* Re-evaluates the pod's claims and the constraints that other pods place on it. Returns true if the pod left
 * its group as a result. */
bool pending_reevaluate(struct scheduler *s, struct pending *p);
/* Reevaluates the pods that a problem with this claim may hold up. Only the first pod of a blocked group is retried,
 * and that one may be waiting for another claim. */
void pending_claim_changed(struct scheduler *s, const struct object *claim);
/* Puts the pod into the group that matches the body and the nominated node of this version. */
void pending_enter(struct scheduler *s, struct pending *p, const struct object *pod);
/* Handles a change to a pending pod, moving it to another group if necessary. */
void pending_follow(struct scheduler *s, struct pending *p, const struct object *pod);
/* Adds the pod's volumes to the count for the node's volume limits if `sign` is 1, or subtracts them if it is -1. */
void pod_count_volumes(struct scheduler *s, istr node, istr ns, struct str name, struct doc *body,
                       int sign);
/* Returns the record that describes a bound pod to preemption (preemption/residents.h). */
struct resident pod_resident(struct scheduler *s, const struct object *pod);
/* Empties the cache of start times. */
void pod_start_forget(struct scheduler *s);

/* Returns whether the pod, which may be NULL, uses capacity on a node. */
bool pod_counts(const struct object *pod);

void coverage_budget_changed(struct scheduler *s, struct object *before, struct object *after);
/* Returns whether some pods may have the wrong budgets. No victims may be chosen until coverage_turn has caught up. */
bool coverage_is_stale(const struct scheduler *s);
void coverage_turn(struct scheduler *s);
void coverage_forget(struct scheduler *s);

/* Preempts pods of lower priority for `p`, the first pod of a group that fits on no node. The pod is nominated for the
 * victims' node, or bound immediately if only nominations were in its way. Returns the number of commands sent, or 0 if
 * preemption would not help. */
unsigned evict_for(struct scheduler *s, struct pending *p);
/* Handles a pod that is unschedulable only because pods of lower priority hold its ReadWriteOncePod claims, by
 * evicting those pods. Returns the number of commands sent. */
unsigned evict_holders(struct scheduler *s, struct pending *p);
/* Retries a pod that already has a nominated node. The pod is bound, continues to wait for its victims, or loses the
 * nomination. Returns the number of commands sent. */
unsigned evict_again(struct scheduler *s, struct pending *p);

extern const struct rate_limit schedule_rate, schedule_retry_rate;
/* Retries the blocked groups after the full pause, because an earlier attempt would end like the last one. */
void schedule_retry_later(struct scheduler *s);
/* Binds the pod to this node, either immediately or once its claims have volumes there. */
void pod_bind(struct scheduler *s, struct pending *p, istr node);
void pod_send_binding(struct scheduler *s, struct pending *p);
struct command *pod_binding_command(struct scheduler *s, const struct pending *p);
/* Counts a rejected binding, and retries the pod later. `p` is NULL if the pod is no longer pending. */
void pod_binding_refused(struct scheduler *s, struct pending *p, const struct result *r);
/* Counts a successful binding and records a Scheduled event. */
void pod_report_bound(struct scheduler *s, const struct result *r);
void schedule_turn(struct subscriber *sub, uint64_t now_ms);

void at_once_start(struct scheduler *s);
/* Releases the reservation of a pod whose creation has been folded. From then on, the pod is counted like any other. */
void at_once_created(struct scheduler *s, const struct object *pod);
void at_once_forget(struct scheduler *s);

/* Starts obtaining volumes on the pod's assumed node for its unbound claims. If a claim cannot get a volume there, the
 * pod gives up the node and is retried later. Returns false only if all claims are already bound. */
bool pod_claims_volumes(struct scheduler *s, struct pending *p);
/* Binds the waiting pods whose claims have become bound, and returns how many there were. A pod whose claims have
 * failed or timed out gives up its node and is retried later. */
unsigned claiming_turn(struct scheduler *s, uint64_t now_ms);
/* Has the next claiming_turn check the pods that wait for this claim. */
void claiming_wake(struct scheduler *s, const struct object *claim);
struct volume_source pending_volume_source(struct scheduler *s);

extern const struct rate_limit report_rate;
/* Reports unschedulable pods, sending at most `left` commands. Building a message examines nodes, which stops when the
 * placer's work counter reaches `work_end`. */
void report_turn(struct scheduler *s, uint64_t now_ms, unsigned left, uint64_t work_end);
/* Queues FailedScheduling reports for a group of pods that fit on no node. */
void report_queue_group(struct scheduler *s, struct pod_group *group);
/* Returns the reason why the group's pods fit on no node without preemption. The caller frees the result with
 * mem_free. */
char *report_explain(struct scheduler *s, struct pod_group *group);
/* Restarts reporting for every group, because a new leader does not know what the previous one reported. */
void report_restart(struct scheduler *s);
