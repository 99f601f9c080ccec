/* Quotas: what each allows, what is used of it, and what is reserved.
 *
 * Use is counted change by change, for the namespaces that have quotas; a new quota counts the
 * objects of its namespace once. What was decided and is not committed yet is held (struct
 * quota_hold): it counts as used until its events are folded or have failed. So no quota is ever
 * exceeded, however many creations are in flight. Belongs to admission; core thread only. */
#ifndef LOGSHIP_ACTORS_ADMISSION_QUOTAS_QUOTA_H
#define LOGSHIP_ACTORS_ADMISSION_QUOTAS_QUOTA_H

#include "actors/admission/quotas/quota_measure.h"
#include "actors/objects/command/decision.h"

typedef __int128 quota_sum; /* no number of objects makes it overflow */

/* One resource of spec.hard; amounts are in thousandths. */
struct quota_entry {
    struct str name, hard_text;
    struct measure measure;
    int64_t hard;
    quota_sum used, held;
    int64_t exempt; /* generated token Secrets, which are not in `used` */
    /* `used` is written with the suffixes of this quantity: that of the first object. */
    struct str like;
    int64_t amount; /* of the object that quota_measure saw last */
};

/* Returns the amount for the quota's status. Clients expect it to agree with a list of the objects, so it includes the
 * exempt ones, but they never make the quota look exceeded. */
quota_sum quota_entry_reported(const struct quota_entry *entry);

struct quota {
    struct list link; /* in its namespace, by name */
    struct quota_namespace *ns;
    struct object *object; /* the world's current version; the entries point into its body */
    struct doc *measured;  /* the pod body that the entries' amounts are of, or NULL */
    unsigned count;
    struct quota_entry *entries;
};

/* Of a command, from its decision until its events are folded. */
struct quota_hold {
    struct list link;
    struct quota_namespace *ns;
    struct command *command;
    const struct kind *kind;
    struct doc *before, *after; /* bodies; before NULL: a creation */
};

/* Exists while the namespace has quotas or holds. */
struct quota_namespace {
    istr name;
    struct quotas *all;
    struct list quotas, holds;
};

struct quotas {
    struct world *world;
    struct map namespaces;
    struct quota_observer *observer; /* or NULL */
};

/* Gets every change of what a quota allows or of what is used of it: the controller that writes the
 * status of quotas. */
struct quota_observer {
    void (*changed)(struct quota_observer *o, struct quota *q); /* also: it is new */
};
/* Reports every quota that is there as changed, in the order of (namespace, name). NULL: nobody observes them any
 * more. */
void quotas_observe(struct quotas *q, struct quota_observer *observer);

void quotas_init(struct quotas *q, struct world *w);
void quotas_free(struct quotas *q);
void quotas_changed(struct quotas *q, const struct change *c);
void quotas_restored(struct quotas *q);
void quotas_forget(struct quotas *q); /* the bodies that were measured last */

/* quota_hold.c. Holds what a decided command will use; `after` is the body that it leaves. */
void quotas_hold(struct quotas *q, struct command *c, struct doc *after);
void quotas_release(struct command *c); /* nothing happens when it holds nothing */
void quota_apply_holds(struct quota *q);
void quota_namespace_free_holds(struct quota_namespace *qn);

/* quota_check.c. Whether there is room; else refuses. Pure. `before` MP_END: a creation. */
bool quotas_allow(const struct quotas *q, const struct actor *a, struct mp before,
                  const struct doc *after, struct decision *out);
/* The same for an update of the actor's object. A pod counts with the resources that it holds. */
bool quotas_allow_update(const struct quotas *q, const struct actor *a, struct doc *after,
                         struct decision *out);

/* Whether an update of such an object can use more. Other kinds are checked when they are
 * created. */
bool quotas_watch_updates(const struct kind *kind);

struct quota_namespace *quotas_namespace(const struct quotas *q, istr ns); /* or NULL */
struct quota *quotas_find(const struct quotas *q, istr ns, struct str name);
void quota_namespace_release(struct quota_namespace *qn); /* frees it when it is empty */
/* Appends the amount as text, with the suffixes of `like`. */
void quota_put_amount(struct buf *out, quota_sum milli, struct str like);
/* Sets every entry's `amount` to what the object, with this body and not finished, uses of it. */
void quota_measure(struct quota *q, const struct kind *kind, const struct doc *body);

#endif
