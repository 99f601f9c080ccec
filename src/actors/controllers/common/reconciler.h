/* A controller that works off a queue of object names. Most controllers are one.
 *
 * The controller defines a constant `struct reconciler_type`; everything else is done here: queue,
 * subscription, and the loop of a turn. It adds the names of objects that may need work, and for
 * each of them `reconcile` compares the wanted state with the actual one and sends commands about
 * the difference. Core thread only. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_COMMON_RECONCILER_H
#define LOGSHIP_ACTORS_CONTROLLERS_COMMON_RECONCILER_H

#include "actors/controllers/common/controller.h"
#include "actors/controllers/common/work_queue.h"

struct reconciler {
    struct subscriber subscriber;
    struct work_queue queue;
    struct system *system;
    struct world *world;
    const struct reconciler_type *type;
    unsigned left; /* duties that are left to others (struct controller) */
};

struct reconciler_type {
    const char *name;
    const char *user; /* in whose name it sends commands */
    size_t size; /* of the controller's struct, which begins with its `struct reconciler`; 0: it has
                    no state of its own */
    unsigned items_per_turn; /* 0: as many as are due */
    bool takes_pods;      /* its index has pods, which come after `restored` (struct subscriber) */
    bool respects_budget; /* does nothing while the system has too many commands to write */

    bool one_at_a_time; /* no item is taken while commands of another are in flight */

    /* May be NULL: sets up the state that is not zero, such as queue.pause_ms. */
    void (*init)(struct reconciler *r, const struct controller_times *times);
    void (*free)(struct reconciler *r); /* may be NULL: frees the state's parts */

    /* After every change: adds the names of the objects that it concerns, and
     * updates the controller's index, if it has one. May be NULL. */
    void (*changed)(struct reconciler *r, const struct change *change);
    /* May be NULL: builds the index from all objects but pods, at the start and after the world was
     * replaced. */
    void (*restored)(struct reconciler *r);
    /* This master leads: adds the names of all objects that may need work. */
    void (*add_all)(struct reconciler *r);
    void (*reconcile)(struct reconciler *r, struct work_item *item);
    void (*turn)(struct reconciler *r, uint64_t now_ms); /* may be NULL: before each turn */
    /* May be NULL: one of the item's commands was done or refused. For Events about it: the next
     * `reconcile` sees the result in the world. command->held is the object before the command. */
    void (*answered)(struct reconciler *r, struct work_item *item, const struct command *command,
                     const struct result *result);
};

struct subscriber *reconciler_start(const struct reconciler_type *type, struct system *s,
                                    const struct controller_times *times);
void reconciler_stop(struct subscriber *s);
void reconciler_leave(struct subscriber *s, unsigned duties); /* sets `left` */

#endif
