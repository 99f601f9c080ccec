/* The status of one version of an object.
 *
 * The running pods of one template have the same status, but for addresses, times and the ids of containers.
 * So a pod's status is kept in two parts: a form, which these pods share, with a hole for each such value; and
 * the pod's own values. A status that fits no other pod's stays whole, and so do those of all other kinds.
 *
 * status_path fills the hole that it finds. Of a container that it returns, read the fields named in
 * object_status.c with status_value: a hole has the type MP_HOLE, and mp_str stops the process at one.
 * What leaves the object, or is compared or changed as a whole, is taken with status_whole. */
#ifndef LOGSHIP_PROTO_OBJECT_OBJECT_STATUS_H
#define LOGSHIP_PROTO_OBJECT_OBJECT_STATUS_H

#include "base/hash_set.h"
#include "proto/object/doc.h"

#include <assert.h>

struct own_values;

struct object_status {
    struct doc *form;       /* NULL: there is no status */
    struct own_values *own; /* NULL: the form has no holes, and is the whole status */
};

struct object_status status_ref(struct object_status s);
void status_unref(struct object_status s);
/* Takes the reference to `whole`, which may be NULL. */
void status_replace(struct object_status *s, struct doc *whole);

/* What a hole stands for; any other value as it is. */
struct mp status_value(struct object_status s, struct mp v);
static inline struct mp status_path(struct object_status s, const char *dotted)
{
    return status_value(s, doc_path(s.form, dotted));
}

/* A new reference, or NULL. */
struct doc *status_whole(struct object_status s);
/* The same as a borrowed document, for every kind but pods. */
static inline struct doc *status_doc(struct object_status s)
{
    assert(!s.own);
    return s.form;
}
/* Appends a value of the status with its holes filled. */
void status_fill(struct object_status s, struct mp part, struct buf *out);
bool status_same(struct object_status s, const struct doc *other); /* as mp_same */
size_t status_size(struct object_status s);                        /* about as many bytes */
/* Of the whole status, which must exist. */
struct digest status_digest(struct object_status s);

/* The very same status, and not only an equal one. */
static inline bool status_is(struct object_status a, struct object_status b)
{
    return a.form == b.form && a.own == b.own;
}

/* The two parts as the log has them (log/split_status.h). False: the status has no values of its own, or too many. */
enum { OWN_VALUES_MAX = 24 };
bool status_split_for_log(const struct doc *whole, struct buf *form, struct buf *own);

/* The forms of one world. Not thread-safe. */
struct status_forms {
    struct hash_set all;  /* struct doc *, a reference to each */
    size_t sweep_at;      /* with so many, those that no status has are dropped */
    struct buf form, own; /* of the last status */
};
/* Replaces the whole status of a pod by a form and its own values, if an earlier one had the same form. */
void status_share(struct status_forms *forms, struct object_status *s);
void status_forms_free(struct status_forms *forms);

#endif
