/* metadata.managedFields: which manager owns which fields of an object.
 *
 * Every write through the API is tracked. The writer owns what it added or changed, and the
 * previous owners lose it; a removed field has no owner. Objects that the master writes itself
 * (controllers, scheduler, node agents) have no managedFields, because these would differ between
 * pods that otherwise share one body; what controllers change in the objects of clients is tracked
 * by actors/objects/kinds/field_owners.h. As in Kubernetes, updates do not add managedFields to an
 * object without them; the first apply assigns all existing fields to "before-first-apply".
 *
 * Managers live in an arena, and their texts may point into the object that they were read from. */
#ifndef LOGSHIP_KUBE_APPLY_MANAGED_H
#define LOGSHIP_KUBE_APPLY_MANAGED_H

#include "kube/apply/typed.h"

enum { MANAGER_NAME_MAX = 128 };

struct manager {
    struct str name, api_version;
    struct str time;        /* RFC 3339, seconds */
    struct str subresource; /* through which it writes: "status"; n == 0: the object itself */
    bool applies;           /* operation Apply, else Update */
    struct fieldset fields;
    struct str encoded; /* FieldsV1 that replaces `fields`; set only by managers_track_create */
};

struct managers {
    struct arena *arena; /* holds everything in here */
    struct manager *items;
    uint32_t count, cap;
};

/* Converts documents between the versions of a custom resource that has a conversion webhook. The
 * result lives as long as the converter. */
struct version_converter {
    struct mp (*convert)(struct version_converter *self, const struct kind_version *from,
                         const struct kind_version *to, struct mp doc);
};

/* The manager that writes an object now, and the type and version that it writes. */
struct writer {
    const struct type *type;
    const struct kind_version *served; /* NULL: the kind has only one version */
    struct str manager, api_version;
    struct str subresource; /* n == 0: the object itself */
    int64_t now_s;
    struct version_converter *converter; /* NULL: the schema converts */
};

/* Reads managedFields. E_INVALID: the list does not have this form. */
int managers_read(struct arena *a, struct mp list, struct managers *out, struct error *err);
/* The managers to start from: those that the client sent (`given`), else those of the live object.
 * A client resets them by sending [{}]: then, as without any, the result is empty. */
struct managers managers_load(struct arena *a, struct mp live, struct mp given);
/* Brings the managers' fields into the form that the present schema gives them. */
void managers_fit_schema(struct managers *m, const struct writer *w);
/* Whether two lists of managedFields are equal apart from their times. */
bool managed_same_owners(struct mp x, struct mp y);
/* Sorts the managers and appends them as managedFields. */
void managers_write(struct managers *m, struct buf *out);

/* The writer's entry for apply or for updates, or NULL. */
struct manager *managers_find(struct managers *m, const struct writer *w, bool applies);
/* The same; adds an empty entry if there is none. */
struct manager *managers_find_or_add(struct managers *m, const struct writer *w, bool applies);
void manager_set_time(struct arena *a, struct manager *m, int64_t now_s);
void managers_drop_empty(struct managers *m); /* drops managers without fields; keeps the order */
/* Gives the writer what it added and changed, and takes it from the others. Entries of old updates
 * are merged if there are too many. */
void managers_track_update(struct managers *m, const struct writer *w, struct mp before,
                           struct mp after);

/* The set without fields that have no owner, since the system writes them: names, revisions. */
struct fieldset managed_strip(struct arena *a, const struct fieldset *set);
bool managed_is_untracked(struct typed_view map,
                          struct str name);    /* whether a member is such a field */
bool managed_is_metadata(struct typed_view v); /* the object's own metadata */

/* The same as managers_track_update for a new object without managers, in one walk and without a
 * set. False: a list has one element twice, and managers_track_update has to be used. */
bool managers_track_create(struct managers *m, const struct writer *w, struct mp doc);

/* Tracks a create (before.type == MP_END), an update or a patch: appends the managedFields of
 * `after`, or nothing if it has none. `given`: the managedFields that the client sent. */
void managed_track(const struct writer *w, struct mp before, struct mp after, struct mp given,
                   struct buf *out);

#endif
