/* Shared by scheduler.c (follows the world), pending.c (where pending pods count), schedule.c (places
 * pods), at_once.c (while they are created), claim_volumes.c (gets their volumes), evict.c (makes room
 * for them) and report.c (reports those that fit nowhere), and read by their tests. */
#ifndef LOGSHIP_ACTORS_SCHEDULER_SCHEDULER_INTERNAL_H
#define LOGSHIP_ACTORS_SCHEDULER_SCHEDULER_INTERNAL_H

#include "actors/controllers/common/pod_finder.h"
#include "actors/controllers/common/recorder.h"
#include "actors/scheduler/pods/pod_uids.h"
#include "actors/scheduler/pods/queue.h"
#include "actors/scheduler/pods/volumes.h"
#include "actors/scheduler/preemption/preemption.h"
#include "actors/scheduler/scheduler.h"
#include "base/histogram.h"
#include "base/rate_limit.h"

/* For metrics (scheduler_metrics.c). */
struct scheduler_counts {
    uint64_t bound, refused, unschedulable; /* attempts; one for a group of equal pods */
    struct histogram times;                 /* from a pod's arrival to its binding */
};

/* A pod that counts on its node until its event is folded, or its creation has failed. */
struct placement {
    struct list link; /* in at_once.under_way */
    struct command *command;
    struct doc *body;
    istr node;
    uint64_t order;
};

struct at_once {
    struct world *world;
    struct pod_placer hook;
    struct list under_way; /* struct placement, in the order of their events */
    uint64_t count;
    struct bound_status status; /* of the last one */
};

struct scheduler {
    struct subscriber subscriber;
    struct system *system;
    struct placer placer;
    struct preemption preemption;
    struct queue queue;
    struct pod_uids uids;
    struct pod_finder finder; /* finds the pods of a disruption budget */
    struct at_once at_once;
    bool helped;                /* something changed that may make room for blocked groups */
    uint64_t woken_ms;          /* when they were last tried again */
    struct rate_limit work;     /* nodes that may be looked at */
    struct rate_limit commands; /* reports that may be sent */
    struct volume_index volumes;
    struct driver_index drivers;
    bool claim_freed;    /* a pod with claims was preempted, and has gone */
    bool claims_changed; /* a claim or volume changed since the claims of pods were checked */
    uint64_t claims_checked_ms;
    struct recorder *recorder;
    istr who; /* the user of its commands */
    const struct kind *kind_budget;
    struct scheduler_counts counts;
};

/* A pending pod counts on the node that was chosen for it until its binding is committed or
 * refused, and on the node where other pods go to make room for it. Then nobody else takes this
 * room. The pod is in no group meanwhile. */
void pending_assume(struct scheduler *s, struct pending *p, istr node);
void pending_unassume(struct scheduler *s, struct pending *p);
void pending_nominate(struct scheduler *s, struct pending *p, istr node);
void pending_unnominate(struct scheduler *s, struct pending *p);
/* What is known of the pod; changes when it enters a group. */
const struct pod_view *pending_view(struct scheduler *s, const struct pending *p);
/* Puts the pod into the group of pods like it. */
void pending_regroup(struct scheduler *s, struct pending *p);
/* Looks again at its claims, and at what other pods demand of it. True: it moved to another
 * group. */
bool pending_moves(struct scheduler *s, struct pending *p);
/* Puts the pod into the group where its current version belongs: by its body, and by the node where
 * room is made. */
void pending_enter(struct scheduler *s, struct pending *p, const struct object *pod);
/* The pod has changed: moves it if it belongs elsewhere now. */
void pending_follow(struct scheduler *s, struct pending *p, const struct object *pod);
/* The pod's volumes count against the node's limits (sign 1), or no longer (-1). */
void pod_count_volumes(struct scheduler *s, istr node, istr ns, struct str name, struct doc *body,
                       int sign);
/* The pod as a resident of its node. */
struct resident pod_resident(struct scheduler *s, const struct object *pod);

/* Makes room for the first pod of a group that fits nowhere: evicts pods of lower priority. Returns
 * how many commands were sent; 0: that does not help. */
unsigned evict_for(struct scheduler *s, struct pending *p);
/* The same for a pod that lacks only a ReadWriteOncePod claim: evicts the less important pod that has it. */
unsigned evict_holder(struct scheduler *s, struct pending *p);
/* The same for a pod for which room was made before: gives it a node, or lets it wait. */
unsigned evict_again(struct scheduler *s, struct pending *p);

extern const struct rate_limit schedule_rate;
/* The pod gets this node: at once, or when its claims have their volumes there. */
void pod_bind(struct scheduler *s, struct pending *p, istr node);
void pod_send_binding(struct scheduler *s, struct pending *p);
void pod_report_bound(struct scheduler *s,
                      const struct result *r); /* counts it, and records an Event */
void schedule_turn(struct subscriber *sub, uint64_t now_ms);

void at_once_start(struct scheduler *s);
void at_once_created(struct scheduler *s,
                     const struct object *pod); /* it counts by itself from now on */
void at_once_forget(struct scheduler *s);

/* Gets volumes on the pod's node for those of its claims that wait for it. False: there are none. */
bool pod_claims_volumes(struct scheduler *s, struct pending *p);
/* Binds the pods whose claims are bound now. Returns how many. */
unsigned claiming_turn(struct scheduler *s, uint64_t now_ms);
struct volume_source pending_volume_source(struct scheduler *s);

extern const struct rate_limit report_rate;
/* Sends reports within `left` commands. Explaining looks at nodes, until the placer's work reaches
 * `work_end`. */
void report_turn(struct scheduler *s, uint64_t now_ms, unsigned left, uint64_t work_end);
/* No node fits this group of pods: queue FailedScheduling events for them. */
void report_queue_group(struct scheduler *s, struct pod_group *group);
/* Why no node fits the pods of this group as long as nobody is evicted. The caller frees it. */
char *report_explain(struct scheduler *s, struct pod_group *group);
/* A new leader does not know what the last one reported: begins again with every group. */
void report_restart(struct scheduler *s);

#endif
