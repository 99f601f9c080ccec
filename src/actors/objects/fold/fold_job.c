/* A Job without a manual selector selects its pods by its UID. The UID is derived from the revision that creates the
 * Job, which is not yet known when the creation is decided. The labels and the selector are therefore written during
 * the fold. */
#include "actors/objects/fold/fold_job.h"

#include "proto/object/edit.h"

static const char template_labels[] = "spec.template.metadata.labels";

#define PREFIX "batch.kubernetes.io/"

/* Adds a label to the map at the path `labels`, taking over the reference to `body`. A label that the user has set is
 * kept, because the API has already rejected wrong values. */
static struct doc *with_label(struct doc *body, const char *labels, const char *key,
                              struct str text)
{
    struct mp map = doc_path(body, labels);
    if (mp_get(map, key).type != MP_END) return body;
    buf_auto struct buf value = BUF_INIT, all = BUF_INIT;
    mp_put_str(&value, text);
    edit_map(map, &(struct edit){key, buf_str(&value)}, 1, &all);
    struct doc *more = edit_doc(body, labels, buf_str(&all));
    doc_unref(body);
    return more;
}

/* A Job that has no labels inherits those of its pod template, including the ones added here. */
static struct doc *body_with_uid(const struct object *o, bool prefixed)
{
    static const char selector[] = "spec.selector.matchLabels";
    char uid[UID_TEXT];
    uid_text(&o->id->uid, uid);
    bool bare = !object_labels(o).count;
    struct doc *body = doc_ref(o->body);
    body = with_label(body, template_labels, "job-name", object_name(o));
    body = with_label(body, template_labels, "controller-uid", str_of(uid));
    if (prefixed) {
        body = with_label(body, template_labels, PREFIX "job-name", object_name(o));
        body = with_label(body, template_labels, PREFIX "controller-uid", str_of(uid));
    }
    body = with_label(body, selector, prefixed ? PREFIX "controller-uid" : "controller-uid",
                      str_of(uid));
    if (!bare) return body;
    struct mp labels = doc_path(body, template_labels);
    struct doc *named = edit_doc(body, "metadata.labels", labels.raw);
    doc_unref(body);
    return named;
}

void fold_job_uid(struct object *job, bool prefixed)
{
    struct doc *given = job->body;
    job->body = body_with_uid(job, prefixed);
    doc_unref(given);
}
