/* Declarations that the files of the garbage collector share. The collector deletes objects whose owners
 * (metadata.ownerReferences) no longer exist.
 *
 * owner_index.c tracks the dependents of each owner, and garbage_collector.c acts on them. absent_owner.c and
 * ownership_cycle.c handle two special cases. */
#pragma once

#include "actors/controllers/common/controller.h"
#include "actors/controllers/common/delay_queue.h"
#include "actors/controllers/common/ident_set.h"
#include "actors/controllers/common/recorder.h"
#include "actors/controllers/common/tally.h"

enum owner_state {
    OWNER_STAYS,
    OWNER_ABSENT,
    OWNER_ORPHANS,    /* The owner is being deleted and has the "orphan" finalizer. */
    OWNER_FOREGROUND, /* The owner is being deleted and has the "foregroundDeletion" finalizer. */
};

/* The index entry for a UID that appears in an owner reference, or for an object that is waiting for the collector to
 * remove its finalizer. An object with this UID need not exist. */
struct owner {
    struct uid uid;
    struct delay_queue_item queue_item;
    enum owner_state state;
    bool gone;       /* The collector has seen the change that removed this owner. */
    bool is_made_up; /* The references have a UID that is no UUID, and `uid` is its digest. */
    struct ident_set dependents;
    /* The numbers of references with blockOwnerDeletion, and of those from objects in foreground deletion. */
    uint32_t blocking, in_foreground;
    /* All dependents are checked once when `state` changes. This is the position of that walk. */
    int64_t check_from;
    /* The dependents that need another check, because they have changed or a command for them has completed. They are
     * checked in rounds, and recheck_from is the position of the current one. */
    struct ident_set unchecked;
    int64_t recheck_from;
    uint64_t cause;
    uint64_t next_ms;  /* After a failed command, no round starts before this time. */
    uint32_t refusals; /* The number of attempts in which admission rejected a command. */
    uint64_t backoff_until_ms;
};

/* A command that is in flight. There is at most one for each object. */
struct pending_command {
    struct uid object, owner;
    struct collector *collector;
};

struct collector {
    struct subscriber subscriber;
    struct system *system;
    struct world *world;
    istr user;
    struct map owners;       /* Maps a UID to its struct owner. */
    struct map pending;      /* Maps the UID of an object to its struct pending_command. */
    struct tally crd_scopes; /* The group, kind and scope of each CRD (absent_owner.c). */
    struct delay_queue queue;
    uint64_t now_ms;
    /* The revision at which the collector started, or at which the legacy behavior setting last changed. */
    uint64_t watching_since;
    struct recorder *recorder;
};

/* --- owner_index.c --- */
void owners_changed(struct collector *c, const struct object *before, const struct object *after,
                    uint64_t revision);
void owners_clear(struct collector *c);
/* Has the object checked again by those of its owners that do not keep it. */
void owners_recheck(struct collector *c, const struct object *dependent);
/* Updates the owner's state from its object, which may be NULL. Returns false if that has freed the entry. */
bool owner_refresh(struct collector *c, struct owner *o, const struct object *object);
bool owner_waits(const struct owner *o);
bool owner_is_in_foreground(const struct object *o);
struct owner *owners_find(const struct collector *c, const struct uid *uid);
/* Returns the object with this UID, or NULL if it does not exist or cannot own objects in `dependent_ns`. An owner must
 * be cluster-scoped or in the same namespace as its dependent. */
struct object *owners_object(const struct collector *c, const struct uid *uid, istr dependent_ns);

/* Returns whether an owner that does not exist counts as permanently deleted, so that its dependents may be collected
 * (absent_owner.c). */
bool owner_is_gone(const struct collector *c, const struct object *dependent, struct mp reference);
/* Returns whether a made-up owner UID is a reason to collect this dependent, and records an Event if it is not. */
bool owner_made_up_counts(const struct collector *c, const struct object *dependent);
/* Records an Event if the reference names an owner that the dependent cannot have because of its namespace. */
void owner_check_namespace(const struct collector *c, const struct object *dependent,
                           struct mp reference);
/* Adds a version of a CRD to `crd_scopes` if `sign` is 1, or removes it if `sign` is -1. */
void owner_kinds_update(struct collector *c, const struct object *crd, int sign);

/* Returns whether the object blocks an owner while it waits in foreground deletion for a dependent that is waiting too
 * (ownership_cycle.c). */
bool ownership_cycle_suspected(const struct collector *c, const struct object *o);
/* Returns a copy of the object's body with blockOwnerDeletion set to false in every owner reference. */
struct doc *ownership_cycle_broken(const struct object *o);
