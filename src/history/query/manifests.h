/* Converts historical versions of objects to documents in the form that clients write. The history thread has no API
 * server, so the CRD of a custom resource is also read from the log. Only one thread may use a past_form. */
#pragma once

#include "history/query/question.h"
#include "history/query/states/object_states.h"

struct past_form {
    /* The API version to output, or NULL for a custom resource whose CRD is unknown. */
    const struct kind_version *version;
    struct definition *definition; /* A reference to the CRD, or NULL for a built-in kind. */
    const struct seal_keys *seal_key;
};

/* Chooses the output form for this version of an object. For a custom resource it uses the current CRD or, if that was
 * deleted, the CRD at the time of the version. */
int past_form_open(struct past_form *f, struct past_question *q, struct object_states *states,
                   const struct object *o);
void past_form_close(struct past_form *f);
static inline const struct type *past_form_type(const struct past_form *f)
{
    return f->version ? f->version->type : NULL;
}
/* Returns whether the object can be output in this form. It cannot if that requires a conversion webhook, or if the CRD
 * is unknown. */
bool past_form_fits(const struct past_form *f, const struct object *o);

/* Appends the whole object as a document. Fails and appends nothing if the object is a Secret that cannot be
 * decrypted. */
int past_form_put(const struct past_form *f, struct object *o, struct buf *out, struct error *err);
/* Works like past_form_put, but omits the fields that the cluster maintains: status, uid, resourceVersion, generation,
 * creationTimestamp and managedFields. */
int past_form_put_manifest(const struct past_form *f, const struct object *o, struct buf *out,
                           struct error *err);

/* Returns whether the version has lost values, because they were replaced with "(erased)", removed, or have expired. */
bool past_version_is_erased(const struct object *o);

/* Builds the filter for a query about one object at a point in time, which becomes the filter's `until`. A NULL
 * `moment` means now. Returns E_DENIED if the client may not list the object, and E_GONE if that history is no longer
 * retained. */
int past_object_filter(struct past_question *q, struct past_log *log, const char *moment,
                       struct past_filter *out);
/* Works like past_object_filter for a query that names only a point in time and no object. */
int past_moment_filter(struct past_question *q, struct past_log *log, const char *moment,
                       struct past_filter *out);
