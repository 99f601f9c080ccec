/* An index from owners to their dependents, for controllers whose objects own objects of one other kind. For example, a
 * Deployment owns ReplicaSets, a StatefulSet owns pods, and a CronJob owns Jobs.
 *
 * An object belongs to the owner that its controller reference names. An owner with a selector (spec.selector) also
 * adopts matching objects that have no controller (orphans), and releases dependents that no longer match.
 *
 * A controller keeps a `struct dependents` next to its reconciler and calls dependents_changed for every change. That
 * call updates the index and adds the affected owners to the work queue. In `reconcile`, the controller first calls
 * dependents_claim and then compares the owner with the list of its dependents. Only the core thread may use the
 * index. */
#pragma once

#include "actors/controllers/common/adoption.h"
#include "actors/controllers/common/reconciler.h"

struct dependents {
    struct reconciler *controller;
    const struct kind *owner_kind, *kind; /* `kind` is the kind of the dependents. */
    struct map owners;                    /* Maps a UID to its struct dependents_owner. */
    struct adoption adoption;
    /* The last body whose controller was looked up. last_owner and last_orphan cache the result of that lookup. */
    struct doc *last_body;
    struct dependents_owner *last_owner;
    bool last_orphan;
    /* The remaining fields are optional. They are NULL unless the controller sets them after dependents_init. */
    /* Returns whether the owner may have this object, apart from its labels. For example, the pods of a StatefulSet
     * must be named after the set. */
    bool (*accepts)(const struct object *owner, const struct object *o);
    /* Called when an object joins an owner (`before` is NULL), changes, or leaves the owner (`after` is NULL). It lets
     * the controller maintain an index by some key other than the owner. */
    void (*moved)(struct dependents *d, const struct object *owner, const struct object *before,
                  struct object *after);
    /* Returns whether the controller is finished with the object. dependents_list omits such objects, so the cost of an
     * owner depends on its current pods even if it has had thousands. */
    bool (*is_settled)(const struct object *o);
    /* A finalizer that is added to objects when they are adopted and removed when they are released. */
    const char *finalizer;
    /* The size of the controller's state for each owner (dependents_state), and a function that frees its parts. */
    size_t state_size;
    void (*state_clear)(void *state);
};

/* Call these two functions from the `init` and `free` callbacks of the reconciler. */
void dependents_init(struct dependents *d, struct reconciler *controller,
                     const struct kind *owner_kind, const struct kind *kind);
void dependents_free(struct dependents *d);
/* Updates the index. Call it from the reconciler's `changed` for every change; it ignores unrelated kinds. */
void dependents_changed(struct dependents *d, const struct change *change);
/* Empties the index. Call it from the reconciler's `restored`. The reconciler's `takes` must list the owners' kind
 * before that of the dependents. */
void dependents_restored(struct dependents *d);

/* A list of objects that are borrowed from the world until the end of the turn. Initialize it with {0}. */
struct object_list {
    struct object **at;
    size_t count;
};
void object_list_free(struct object_list *list);
#define object_list_auto __attribute__((cleanup(object_list_free))) struct object_list

/* Returns the owner's dependents, oldest first, including those that are being deleted. */
struct object_list dependents_list(const struct dependents *d, const struct object *owner);

/* Returns the same objects as dependents_list in constant time. The owner must be in the index. */
const struct ident_set *dependents_set(const struct dependents *d, const struct object *owner);
/* Returns the controller's state for an owner in the index. It starts out zeroed and is freed with the owner. */
void *dependents_state(const struct dependents *d, const struct object *owner);

/* Adopts matching orphans and releases dependents that no longer match. Returns 0 if there are none. Otherwise it has
 * sent commands or the turn has ended during the search, and the owner will be reconciled again. */
unsigned dependents_claim(struct dependents *d, struct work_item *item, const struct object *owner);

/* Returns the revision that caused the controller's current work: the last change of the owner's generation, or the
 * loss of a dependent. After a restart, it returns the owner's last revision. Store the result in the item's `cause`
 * before sending commands, so that `logship log` can trace a pod back to a request. */
uint64_t dependents_cause(const struct dependents *d, const struct object *owner);
