/* Plans a restore: which objects to create, which to update, which to leave to the cluster's controllers, and in which
 * order. This module does no I/O. */
#pragma once

#include "base/arena.h"
#include "base/error.h"
#include "kube/manifest/manifest.h"

enum restore_action {
    RESTORE_CREATE,
    RESTORE_CHANGE,
    RESTORE_SAME, /* The live object already matches its earlier version. */
    /* The object is skipped, because something else recreates it or because it must not come back. `reason` says
     * which. */
    RESTORE_SKIP,
    /* The object did not exist at the restore point. If `reason` is set, it says why the object must not be deleted. */
    RESTORE_ADDED,
};

struct restore_item {
    const struct api_type *type;
    /* The object at the restore point. For RESTORE_ADDED, this is the live object. */
    struct mp past;
    struct mp live; /* The object as it is now, or MP_END if it does not exist. */
    /* The managedFields list with the managers that the written fields go back to, or MP_END if it is not known. */
    struct mp owners;
    enum restore_action action;
    const char *reason, *warning;
    const char *conflict; /* Why the write needs --force, or NULL. */
};

struct restore_plan {
    struct restore_item *items;
    size_t count, cap;
    struct arena *memory; /* The arena that holds the documents and reasons. */
};

/* Adds an object to the plan, and copies both documents. */
void restore_plan_add(struct restore_plan *p, const struct api_type *t, struct mp past,
                      struct mp live);
/* Adds an object that did not exist at the restore point. restore_plan_make drops it again if the cluster created it
 * automatically. */
void restore_plan_add_new(struct restore_plan *p, const struct api_type *t, struct mp live);
/* Chooses the action for each object, and sorts the items by enum kind_order. */
void restore_plan_make(struct restore_plan *p);
/* Returns the type's position in the restore order. */
size_t restore_rank(const struct api_type *t);
/* Returns whether the earlier version differs from the live object in any field that a user can change. */
bool restore_differs(const struct restore_item *i);
/* Returns a text if `body` overwrites a value of another object that has taken the name, and otherwise NULL. */
const char *restore_successor_conflict(const struct restore_item *i, struct mp body);
/* Returns the text for a write that is left out because of this conflict. */
const char *restore_conflict_reason(struct arena *memory, const char *conflict);
void restore_plan_free(struct restore_plan *p);

/* Returns E_CONFLICT unless an object is in the recorded cluster as it is in the recording, apart from its status.
 * Either version is MP_END if the object does not exist there. */
int restore_check_recorded(const struct api_type *t, struct mp recorded, struct mp live,
                           struct error *err);

/* Calls `fn` for each field that differs between the live object and `body`. Each field is a map with the keys "path",
 * "old" and "new", as in GET /logship/past/changes. */
void restore_fields(const struct restore_item *item, struct mp body,
                    void (*fn)(void *ctx, struct mp field), void *ctx);
