/* The scheduler: a subscriber that gives every pending pod a node.
 *
 * It exists on the leader only, and its indexes follow every change. Each turn it chooses nodes for a
 * batch of pods and sends their bindings. Until a binding is committed the pod counts
 * as if it were on its node; after a refused binding it is tried again a second later. A pod that
 * fits nowhere gets a FailedScheduling event and the PodScheduled condition, in Kubernetes' words,
 * and waits for a change that could help. The cost of a turn is bounded, however many pods wait.
 * A client's pod gets its node in the event that creates it, if no other pod waits and it needs neither volumes nor
 * preemption. Core thread.
 *
 * scheduler.c follows the world, schedule.c and at_once.c place pods, report.c reports those that fit nowhere;
 * placer.h chooses nodes, queue.h holds the pods that wait. */
#ifndef LOGSHIP_ACTORS_SCHEDULER_SCHEDULER_H
#define LOGSHIP_ACTORS_SCHEDULER_SCHEDULER_H

#include "actors/scheduler/ranking/scoring_strategy.h"
#include "actors/system/system.h"

struct scheduler;
/* Subscribes to the system's world. */
struct scheduler *scheduler_start(struct system *s, enum scoring_strategy strategy);
/* Call it only when all commands have been answered (system_is_idle), and before world_free. */
void scheduler_free(struct scheduler *s);
size_t scheduler_pending(const struct scheduler *s);
/* Appends its figures, under Kubernetes' names (base/metric_text.h). */
void scheduler_put_metrics(const struct scheduler *s, struct buf *out);

#endif
