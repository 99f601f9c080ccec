/* ResourceQuota accounting. It tracks the limits of each quota, its usage and its reservations.
 *
 * Usage is updated on every change in a namespace that has quotas, and a new quota counts the objects of its namespace
 * once. A command that is decided but not committed yet has a reservation (struct quota_hold), which counts as usage
 * until its events are folded or have failed. A quota is therefore never exceeded, however many creations are in
 * flight. A large namespace is counted over several turns, during which the writes that the quota limits wait.
 * Admission owns this state, and only the core thread may use it. */
#pragma once

#include "actors/admission/quotas/quota_measure.h"
#include "actors/objects/command/decision.h"

/* This type is wide enough that no number of objects can overflow it. */
typedef __int128 quota_sum;

/* The accounting for one resource in a quota's spec.hard. Amounts are in thousandths of a unit. */
struct quota_entry {
    struct str name, hard_text;
    struct measure measure;
    struct buf classes; /* It holds measure.classes. */
    int64_t hard;
    quota_sum used, held;
    /* The amount for generated token Secrets, which is not included in `used`. */
    int64_t exempt;
    /* The quantity of the first object that was counted. `used` is formatted with the same style of suffix. */
    struct str like;
    int64_t amount; /* The amount that the object most recently passed to quota_measure uses. */
};

/* Returns the usage to report in the quota's status. Clients expect it to agree with a list of the objects, so it
 * includes exempt objects, but those never make the quota appear exceeded. */
quota_sum quota_entry_reported(const struct quota_entry *entry);

struct quota {
    struct list link; /* Links the quota into its namespace's list, which is sorted by name. */
    struct quota_namespace *ns;
    /* The current version of the ResourceQuota. The entries point into its body. */
    struct object *object;
    /* The pod body for which each entry's `amount` was computed, or NULL. */
    struct doc *measured;
    unsigned count;
    struct quota_entry *entries;
    /* How far the existing objects have been counted, or NULL if the usage is complete. */
    struct quota_recount *recount;
};

/* The quota reservation of a command, which lasts from its decision until its events are folded. */
struct quota_hold {
    struct list link;
    struct quota_namespace *ns;
    struct command *command;
    const struct kind *kind;
    /* The object's bodies before and after the command. `before` is NULL for a creation. */
    struct doc *before, *after;
    struct doc *owner; /* The body of the pod that quota_claim_owner has found, or NULL. */
};

/* The quota state of one namespace. It exists while the namespace has quotas or reservations. */
struct quota_namespace {
    istr name;
    struct quotas *all;
    struct list quotas, holds;
};

struct quotas {
    struct world *world;
    struct map namespaces;
    struct list recounts;
    struct map overdue; /* The UIDs of the pods for which quotas_write_off was called. */
    bool need_status;   /* A quota has no effect until somebody writes its status.hard. */
    struct quota_observer *observer; /* The observer of all quotas, or NULL. */
};

/* Is notified whenever the limits or the usage of a quota change. The controller that writes the status of
 * ResourceQuotas implements it. */
struct quota_observer {
    /* Called when a quota is created or updated, and when its usage may have changed. */
    void (*changed)(struct quota_observer *o, struct quota *q);
};
/* Sets the observer. NULL removes it. */
void quotas_observe(struct quotas *q, struct quota_observer *observer);

void quotas_init(struct quotas *q, struct world *w);
void quotas_free(struct quotas *q);
void quotas_changed(struct quotas *q, const struct change *c);
void quotas_restored(struct quotas *q);
/* Counts at most `objects` more objects for the quotas whose usage is incomplete. */
void quotas_count(struct quotas *q, size_t objects);
/* Returns whether the usage of a quota that limits this command is incomplete, so that it cannot be decided yet. */
bool quotas_are_counting(const struct quotas *q, const struct command *c);
/* Stops counting a deleted pod against quotas. Only the leader calls this, because its clock decides when. */
void quotas_write_off(struct quotas *q, const struct object *pod);
/* Drops the references to the most recently measured pod bodies. */
void quotas_forget(struct quotas *q);

/* Reserves the quota that a decided command will use. `after` is the body that the command produces. It is defined in
 * quota_hold.c. */
void quotas_hold(struct quotas *q, struct command *c, struct doc *after);
/* Releases the command's quota reservation, if it has one. */
void quotas_release(struct command *c);
void quota_apply_holds(struct quota *q);
void quota_namespace_free_holds(struct quota_namespace *qn);

/* Returns whether the quotas of the namespace allow the change, and otherwise writes the rejection to `out`. `before`
 * is MP_END for a creation. It reserves nothing and does no I/O. It is defined in quota_check.c. */
bool quotas_allow(const struct quotas *q, const struct actor *a, struct mp before,
                  const struct doc *after, struct decision *out);
/* Checks an update of the actor's object in the same way as quotas_allow. A pod is counted with the resources that it
 * actually holds. */
bool quotas_allow_update(const struct quotas *q, const struct actor *a, struct doc *after,
                         struct decision *out);

/* Returns whether an update of an object of this kind can increase its quota usage. Other kinds are checked only on
 * creation. */
bool quotas_apply_to_updates(const struct kind *kind);

/* Returns NULL if the namespace has no quotas or reservations. */
struct quota_namespace *quotas_namespace(const struct quotas *q, istr ns);
struct quota *quotas_find(const struct quotas *q, istr ns, struct str name);
/* Frees `qn` if it has no quotas or reservations left. */
void quota_namespace_release(struct quota_namespace *qn);
/* Appends the amount as a quantity, with the same style of suffix as `like`. */
void quota_put_amount(struct buf *out, quota_sum milli, struct str like);
/* Returns a new reference to `body`, which is the current or next body of `o`. A PersistentVolumeClaim also gets its
 * status, because its volume may still have another class or size than its spec requests. */
struct doc *quota_body_with_status(const struct object *o, struct doc *body);
/* Sets each entry's `amount` to the usage of an object with this body, assuming that the object has not finished. */
void quota_measure(struct quota *q, const struct kind *kind, const struct doc *body);

/* quota_devices.c counts the devices of claims as extended resources. What a pod requests and then gets through its
 * claim for extended resources counts only once, for the pod. */

/* Sets entry->measure.classes. */
void quota_entry_find_classes(struct quota_entry *entry, struct world *w);
/* Returns the unfinished pod whose claim for extended resources has this name and body, or NULL. */
const struct object *quota_claim_owner(struct world *w, const struct kind *kind, istr ns,
                                       struct str name, const struct doc *body);
/* Returns the claim for which quota_claim_owner returns this version of a pod, or NULL. `pod` may be NULL. */
const struct object *quota_owned_claim(struct world *w, const struct object *pod);
/* Returns the part of a claim's `amount` that already counts for its owner, whose body may be NULL. */
int64_t quota_entry_overlap(const struct quota_entry *entry, const struct doc *owner);
