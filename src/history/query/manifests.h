/* Versions of one kind's objects as documents, in the form that clients write. The past thread has no API, so the
 * definition of a custom kind comes from the log, too. One thread. */
#ifndef LOGSHIP_HISTORY_QUERY_MANIFESTS_H
#define LOGSHIP_HISTORY_QUERY_MANIFESTS_H

#include "history/query/question.h"
#include "history/query/states/object_states.h"

struct past_form {
    const struct kind_version *version; /* NULL: a custom kind whose definition is not known */
    struct definition *definition;      /* a reference; NULL for a built-in kind */
    const struct seal_keys *seal_key;
};

/* The form of this version of an object: by the present definition, or if that is gone, by the one of its time. */
int past_form_open(struct past_form *f, struct past_question *q, struct object_states *states,
                   const struct object *o);
void past_form_close(struct past_form *f);
static inline const struct type *past_form_type(const struct past_form *f)
{
    return f->version ? f->version->type : NULL;
}
/* False: only a conversion webhook could give the object this form. */
bool past_form_fits(const struct past_form *f, const struct object *o);

/* These append a document; on failure, for a Secret that cannot be decrypted, nothing. The whole object: */
int past_form_put(const struct past_form *f, struct object *o, struct buf *out, struct error *err);
/* Without what the cluster keeps for itself: status, uid, versions, times, managedFields. */
int past_form_put_manifest(const struct past_form *f, const struct object *o, struct buf *out,
                           struct error *err);

/* "(erased)" stands in it, or values are missing. */
bool past_version_is_erased(const struct object *o);

/* For a question about one object, at a moment (NULL: now), which becomes the filter's `until`. E_DENIED: the client
 * may not list it. E_GONE: that past is not kept. */
int past_object_filter(struct past_question *q, struct past_log *log, const char *moment,
                       struct past_filter *out);
/* The same without an object: only the moment counts. */
int past_moment_filter(struct past_question *q, struct past_log *log, const char *moment,
                       struct past_filter *out);

#endif
