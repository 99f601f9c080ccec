/* The plan of a restore: what to create, what to change, what to leave to the cluster's controllers,
 * and in which order. Pure. */
#ifndef LOGSHIP_CLI_PAST_RESTORE_PLAN_H
#define LOGSHIP_CLI_PAST_RESTORE_PLAN_H

#include "cli/past/ask/catalog.h"

enum restore_action {
    RESTORE_CREATE,
    RESTORE_CHANGE,
    RESTORE_SAME,  /* it is as it was */
    RESTORE_LEAVE, /* others make it anew, or it must not come back; `reason` says which */
    RESTORE_ADDED, /* it was not there then; `reason`, if any, says why it must not be removed */
};

struct restore_item {
    const struct api_type *type;
    struct mp past; /* the object as it was; one that was added: as it is */
    struct mp live; /* as it is now; MP_END: there is none */
    enum restore_action action;
    const char *reason;
};

struct restore_plan {
    struct restore_item *items;
    size_t count, cap;
    struct arena *memory; /* of the documents and reasons */
};

/* Adds an object; copies the documents. */
void restore_plan_add(struct restore_plan *p, const struct api_type *t, struct mp past,
                      struct mp live);
/* Adds an object that was not there then. What the cluster makes by itself is dropped when the plan is made. */
void restore_plan_add_new(struct restore_plan *p, const struct api_type *t, struct mp live);
/* Decides on each object and sorts them: namespaces and definitions first, then accounts and roles,
 * policies, configuration, volumes, Services, and last what runs. */
void restore_plan_make(struct restore_plan *p);
size_t restore_rank(const struct api_type *t); /* its place in that order */
bool restore_differs(
    const struct restore_item *i); /* from the live object, in what a user can change */
void restore_plan_free(struct restore_plan *p);

/* Calls fn for each field that the step changes, with the keys "path", "old" and "new" (a document as in
 * GET /logship/past/changes). */
void restore_fields(const struct restore_item *item, struct mp body,
                    void (*fn)(void *ctx, struct mp field), void *ctx);

#endif
