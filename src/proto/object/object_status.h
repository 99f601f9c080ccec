/* The status of one version of an object.
 *
 * The running pods of one template have the same status, except for addresses, timestamps and container IDs. A pod's
 * status is therefore split into two parts. The form is a document that these pods share, with a placeholder, called a
 * hole, for each value that differs. The second part holds the pod's own values for the holes. A pod status whose form
 * matches no other pod's is not split, and neither is the status of any other kind.
 *
 * If the value that status_path finds is a hole, it returns the pod's own value. A map or array that it returns may
 * still contain holes, so the fields listed in object_status.c must be read with status_value. A hole has the type
 * MP_HOLE, and mp_str aborts the process if it is given one. Use status_whole for a status that is passed on, compared
 * or modified as a whole. */
#pragma once

#include "base/hash_set.h"
#include "proto/object/doc.h"

#include <assert.h>

struct own_values;

struct object_status {
    /* The shared form or the whole status. It is NULL if the object has no status. */
    struct doc *form;
    /* The values for the form's holes. If this is NULL, `form` has no holes and is the whole status. */
    struct own_values *own;
};

struct object_status status_ref(struct object_status s);
void status_unref(struct object_status s);
/* Replaces the status with the unsplit document `whole`, and takes over that reference. `whole` may be NULL. */
void status_replace(struct object_status *s, struct doc *whole);

/* Returns the pod's own value if `v` is a hole (MP_HOLE), and `v` itself otherwise. */
struct mp status_value(struct object_status s, struct mp v);
static inline struct mp status_path(struct object_status s, const char *dotted)
{
    return status_value(s, doc_path(s.form, dotted));
}

/* Returns a new reference to the complete status as one document, or NULL if there is no status. */
struct doc *status_whole(struct object_status s);
/* Returns the status as a borrowed document. The status must not be split, which holds for every kind except pods. */
static inline struct doc *status_doc(struct object_status s)
{
    assert(!s.own);
    return s.form;
}
/* Appends `part`, which is a value within the status, with its holes replaced by the pod's own values. */
void status_fill(struct object_status s, struct mp part, struct buf *out);
/* Returns whether the status equals the document, comparing as mp_same does. */
bool status_same(struct object_status s, const struct doc *other);
/* Returns the approximate size of the status in bytes. */
size_t status_size(struct object_status s);
/* Returns the digest of the complete status. The status must exist. */
struct digest status_digest(struct object_status s);

/* Returns whether both are the same instance of a status, rather than merely equal. */
static inline bool status_is(struct object_status a, struct object_status b)
{
    return a.form == b.form && a.own == b.own;
}

/* The maximum number of distinct own values in a split status. */
enum { OWN_VALUES_MAX = 24 };
/* Splits a pod's status into its form and its own values, in the encoding that the log uses (proto/log/split_status.h).
 * Returns false if the status has no own values, or more than OWN_VALUES_MAX. */
bool status_split_for_log(const struct doc *whole, struct buf *form, struct buf *own);

/* The shared forms of the pod statuses in one world (the cluster state). The table is not thread-safe. */
struct status_forms {
    struct hash_set all; /* A set of struct doc *, with a reference to each form. */
    /* When the set reaches this size, the forms that no status uses are dropped. */
    size_t sweep_at;
    /* Scratch buffers that hold the parts of the most recently split status. */
    struct buf form, own;
};
/* If an earlier pod status had the same form, replaces this unsplit status with the shared form and the pod's own
 * values. Otherwise it only remembers the form. */
void status_share(struct status_forms *forms, struct object_status *s);
void status_forms_free(struct status_forms *forms);
