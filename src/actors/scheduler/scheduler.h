/* The scheduler is a subscriber that assigns a node to every pending pod.
 *
 * It exists only on the leader, runs on the core thread, and updates its indexes with every change. In each turn, it
 * chooses nodes for a batch of pods and sends their bindings. Until its binding is committed, a pod is assumed to be on
 * its node. If the binding is rejected, the pod is retried a second later. A pod that fits on no node gets a
 * FailedScheduling event and a PodScheduled condition in Kubernetes' wording, and waits for a change that could help.
 * The cost of a turn is bounded, however many pods are waiting.
 *
 * A pod that a client creates gets its node in the creation event itself, provided that no other pod is waiting and the
 * pod needs no volumes, ResourceClaims or preemption.
 *
 * scheduler.c tracks changes to the world, schedule.c and at_once.c place pods, and report.c reports unschedulable
 * pods. ranking/placer.h chooses nodes, and pods/queue.h holds the waiting pods. */
#pragma once

#include "actors/scheduler/ranking/scoring_strategy.h"
#include "actors/system/system.h"

struct scheduler;
/* Creates the scheduler and subscribes it to the actor system's world. */
struct scheduler *scheduler_start(struct system *s, enum scoring_strategy strategy);
/* Frees the scheduler. Call it only when all commands have been answered (system_is_idle), and before world_free. */
void scheduler_free(struct scheduler *s);
/* While reports are held, pods are still placed, but those that fit nowhere are not told why. */
void scheduler_hold_reports(struct scheduler *s, bool holds);
size_t scheduler_pending(const struct scheduler *s);
/* Checks the next `slots` slots of the table of pod views, and frees those of pods that are gone. The scheduler does
 * that slowly by itself, but a view may hold values that have been erased. So may the cached selectors
 * of devices, which are dropped too. */
void scheduler_sweep(struct scheduler *s, size_t slots);
/* Appends the scheduler's metrics, using the same names as Kubernetes (base/metric_text.h). */
void scheduler_put_metrics(const struct scheduler *s, struct buf *out);
