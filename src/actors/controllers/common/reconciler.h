/* The framework for controllers that process a queue of object names, which most controllers do.
 *
 * A controller defines a constant `struct reconciler_type`, and this module provides the queue, the subscription and
 * the loop that runs in each turn. The controller queues the names of objects that may need work. For each name, its
 * `reconcile` callback compares the desired state with the actual state and sends commands to remove the difference.
 * Only the core thread may use a reconciler. */
#pragma once

#include "actors/controllers/common/controller.h"
#include "actors/controllers/common/work_queue.h"

struct reconciler {
    struct subscriber subscriber;
    struct work_queue queue;
    struct system *system;
    struct world *world;
    const struct reconciler_type *type;
    /* The duties that `--controllers` has disabled. Bit k stands for duties[k] of struct controller. */
    unsigned left;
};

struct reconciler_type {
    const char *name;
    const char *user; /* The user in whose name the controller sends its commands. */
    /* The size of the controller's struct, whose first member must be its `struct reconciler`. It is 0 if the
     * controller has no state of its own. */
    size_t size;
    /* The kinds that the controller indexes, and whether it waits for all others to start (see struct subscriber). */
    const char *takes;
    bool starts_last;
    /* No item is reconciled while the actor system has too many commands to write (see controller_budget). */
    bool respects_budget;

    /* No item is reconciled while commands of another item are in flight. */
    bool one_at_a_time;

    /* Initializes the state that does not start out as zero, such as queue.pause_ms. It may be NULL. */
    void (*init)(struct reconciler *r, const struct controller_times *times);
    /* Frees what the controller's struct owns, but not the struct itself. It may be NULL. */
    void (*free)(struct reconciler *r);

    /* Called after every change. It queues the names of the affected objects and updates the controller's index, if
     * there is one. It may be NULL. */
    void (*changed)(struct reconciler *r, const struct change *change);
    /* Empties the index, which `changed` then fills with the kinds in `takes`. It is called at the start and after the
     * world has been replaced, and may be NULL. */
    void (*restored)(struct reconciler *r);
    /* Queues the names of all objects that may need work. It is called when this master becomes the leader, and again
     * by controllers_resync and when a feature gate opens. It must not walk a kind itself, but use work_queue_scan. */
    void (*add_all)(struct reconciler *r);
    void (*reconcile)(struct reconciler *r, struct work_item *item);
    /* Called at the start of each turn. It may be NULL. */
    void (*turn)(struct reconciler *r, uint64_t now_ms);
    /* Called when one of the item's commands has been applied or rejected. It may be NULL. It is meant for recording
     * Events, since the next `reconcile` sees the result in the world anyway. command->held is the version of the
     * object before the command. */
    void (*answered)(struct reconciler *r, struct work_item *item, const struct command *command,
                     const struct result *result);
};

struct subscriber *reconciler_start(const struct reconciler_type *type, struct system *s,
                                    const struct controller_times *times);
void reconciler_stop(struct subscriber *s);
/* Stores the disabled duties in the reconciler's `left` field. */
void reconciler_leave(struct subscriber *s, unsigned duties);
