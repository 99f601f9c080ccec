/* Inside the garbage collector, which deletes objects whose owners (metadata.ownerReferences) are
 * gone.
 *
 * owner_index.c knows for each owner its dependents; garbage_collector.c acts on them;
 * absent_owner.c and ownership_cycle.c decide two special cases. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_GARBAGE_COLLECTOR_GARBAGE_COLLECTOR_INTERNAL_H
#define LOGSHIP_ACTORS_CONTROLLERS_GARBAGE_COLLECTOR_GARBAGE_COLLECTOR_INTERNAL_H

#include "actors/controllers/common/controller.h"
#include "actors/controllers/common/delay_queue.h"

/* The uid in an owner reference, or an object that waits for the collector to remove its finalizer.
 * The object need not exist. */
struct owner {
    struct uid uid;
    struct delay_queue_item queue_item;
    struct map dependents; /* uid -> struct ident */
    bool gone;             /* this process saw its removal */
    bool waits; /* it exists, is being deleted, and has a finalizer that the collector removes */
    uint64_t cause;
    uint64_t next_ms;  /* its dependents are not checked again before it */
    uint32_t refusals; /* attempts in which admission has refused a command */
    uint64_t backoff_until_ms;
};

struct pending_command { /* in flight; an object has one at most */
    struct uid object, owner;
    struct collector *collector;
};

struct collector {
    struct subscriber subscriber;
    struct system *system;
    struct world *world;
    istr user;
    struct map owners;  /* uid -> struct owner */
    struct map pending; /* uid of the object -> struct pending_command */
    struct delay_queue queue;
    uint64_t now_ms;
};

/* owner_index.c */
void owners_changed(struct collector *c, const struct object *before, const struct object *after,
                    uint64_t revision);
void owners_clear(struct collector *c);
void owners_enqueue_all(struct collector *c); /* those that are gone or wait */
struct owner *owners_find(const struct collector *c, const struct uid *uid);
/* The object with this uid, if it can own an object of this namespace; else NULL: an owner is
 * cluster-scoped or in the same namespace. */
struct object *owners_object(const struct collector *c, const struct uid *uid, istr dependent_ns);

/* absent_owner.c: whether an owner that does not exist is gone for good, so that its dependents are
 * garbage. */
bool owner_is_gone(const struct collector *c, const struct object *dependent, struct mp reference);

/* ownership_cycle.c: whether the object waits for a dependent that waits too, while its own owners
 * wait for it. ownership_cycle_broken returns a body of it that does not block its owners. */
bool ownership_cycle_suspected(const struct collector *c, const struct object *o);
struct doc *ownership_cycle_broken(const struct object *o);

#endif
