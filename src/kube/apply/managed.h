/* Maintains metadata.managedFields, which records which manager owns which fields of an object.
 *
 * Every write through the API is tracked. The writer owns the fields that it added or changed, and their previous
 * owners lose them; a removed field has no owner. Objects that the master writes itself (for controllers, the scheduler
 * and node agents) have no managedFields, because these would differ between pods that otherwise share one body.
 * Changes that controllers make to clients' objects are tracked by actors/objects/kinds/field_owners.h. As in
 * Kubernetes, an update does not add managedFields to an object that has none, and the first apply assigns all existing
 * fields to "before-first-apply".
 *
 * Managers are allocated in an arena, and their strings may point into the object that they were read from. */
#pragma once

#include "kube/apply/typed.h"

enum { MANAGER_NAME_MAX = 128 };

struct manager {
    struct str name, api_version;
    struct str time; /* The time of the entry in RFC 3339 format, with whole seconds. */
    /* The subresource that the manager writes, such as "status", or empty for the main resource. */
    struct str subresource;
    bool applies; /* The operation is Apply rather than Update. */
    struct fieldset fields;
    /* Ready-made FieldsV1 that is written instead of `fields`. */
    struct str encoded;
};

struct managers {
    struct arena *arena; /* The arena that owns the managers and their field sets. */
    struct manager *items;
    uint32_t count, cap;
};

/* Converts documents between the versions of a custom resource that has a conversion webhook. A converted document
 * lives as long as the converter. */
struct version_converter {
    struct mp (*convert)(struct version_converter *self, const struct kind_version *from,
                         const struct kind_version *to, struct mp doc);
};

/* The field manager that is making the current write, and the type and version that it writes. */
struct writer {
    const struct type *type;
    /* The version that is written, or NULL to track the write against `type` alone, as for a Scale. Without a version,
     * nothing is converted and no fields count as reset. */
    const struct kind_version *served;
    struct str manager, api_version;
    /* The subresource that is written, or empty for the main resource. */
    struct str subresource;
    int64_t now_s;
    /* The webhook converter, or NULL if versions are converted by the schema's rules. */
    struct version_converter *converter;
    /* The FieldsV1 of a new object's spec if the caller already knows it, and otherwise empty. */
    struct str spec_fields;
};

/* Parses a managedFields list. Returns E_INVALID if it is malformed. */
MUST_CHECK int managers_read(struct arena *a, struct mp list, struct managers *out,
                             struct error *err);
/* Returns the managers that a write starts from: those that the client sent (`given`), or else those of the live
 * object. The result is empty if there are none, or if the client resets them by sending [{}]. */
struct managers managers_load(struct arena *a, struct mp live, struct mp given);
/* What a caller knows that makes some field sets cheaper to read. */
struct managers_shortcut {
    const struct writer *writer;
    /* If this is set, the sets of the writer's API version are read with typed_read_touched. */
    const struct fieldset *touched;
    /* If `encoded` is not empty, it is the FieldsV1 of `known`, and an entry with those bytes gets that set. */
    struct str encoded;
    struct fieldset known;
};
/* Works like managers_load, with the live object's managedFields in `stored`. `shortcut` may be NULL. */
struct managers managers_load_with(struct arena *a, struct mp stored, struct mp given,
                                   const struct managers_shortcut *shortcut);
/* Adapts the managers' field sets to the current schema, in which some values may have become atomic. */
void managers_fit_schema(struct managers *m, const struct writer *w);
/* Returns whether two managedFields lists are equal apart from their times. */
bool managed_same_owners(struct mp x, struct mp y);
/* Sorts the managers and appends them as managedFields. */
void managers_write(struct managers *m, struct buf *out);

/* Returns the writer's Apply entry if `applies` is set, and its Update entry otherwise. Returns NULL if there is
 * none. */
struct manager *managers_find(struct managers *m, const struct writer *w, bool applies);
/* Like managers_find, but adds an empty entry if there is none. */
struct manager *managers_find_or_add(struct managers *m, const struct writer *w, bool applies);
void manager_set_time(struct arena *a, struct manager *m, int64_t now_s);
/* Removes the managers that own no fields, and keeps the order of the others. */
void managers_drop_empty(struct managers *m);
/* Makes the writer the owner of the fields that it added or changed, and removes them from the other managers. If there
 * are too many Update entries, the oldest ones are merged. */
void managers_track_update(struct managers *m, const struct writer *w, struct mp before,
                           struct mp after);

/* Returns the set without the fields that never have an owner because the system writes them, such as the name and
 * resourceVersion. */
struct fieldset managed_strip(struct arena *a, const struct fieldset *set);
/* Returns whether the named member of `map` never has an owner because the system writes it. */
bool managed_is_untracked(struct typed_view map, struct str name);
/* Returns whether the view is of the object's own top-level metadata. */
bool managed_is_metadata(struct typed_view v);

/* A fast path of managers_track_update for a new object without managers, which walks the document once and builds no
 * set. Returns false if a list has a duplicate element; the caller must then use managers_track_update. */
bool managers_track_create(struct managers *m, const struct writer *w, struct mp doc);

/* Tracks a create (`before` is MP_END), an update or a patch. It appends the managedFields of `after`, or nothing if
 * there are none. `given` is the managedFields list that the client sent. */
void managed_track(const struct writer *w, struct mp before, struct mp after, struct mp given,
                   struct buf *out);
