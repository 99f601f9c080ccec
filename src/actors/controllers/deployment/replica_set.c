/* Builds the bodies of a Deployment's ReplicaSets in the format that kubectl and the Kubernetes Deployment controller
 * expect. `kubectl rollout history` and `undo` read the revisions from the annotations. */
#include "actors/controllers/common/object_body.h"
#include "actors/controllers/deployment/deployment_internal.h"
#include "kube/patch/patch.h"
#include "proto/object/edit.h"
#include "proto/object/object_fields.h"

enum { HISTORY_MAX_LEN = 2000 };

/* Returns the revision number for the current ReplicaSet, which must be higher than those of all old ones. */
static int64_t current_revision(const struct rollout *r)
{
    int64_t revision = rollout_current(r)->revision;
    for (size_t i = 0; i + 1 < r->count; i++)
        if (revision <= r->sets[i].revision) revision = r->sets[i].revision + 1;
    return revision ? revision : 1;
}

/* Returns the list of revision numbers that the ReplicaSet has had, including its latest one. The oldest numbers are
 * dropped when the list gets too long. */
static struct str revision_history(const struct doc *body, struct buf *all)
{
    struct str history = body_annotation(body, REVISION_HISTORY_ANNOTATION), first;
    struct str last = body_annotation(body, REVISION_ANNOTATION);
    if (history.n) buf_printf(all, "%.*s,", STR_ARGS(history));
    buf_append(all, last.p, last.n);
    struct str rest = buf_str(all);
    while (rest.n > HISTORY_MAX_LEN && str_split(&rest, ',', &first)) continue;
    return rest;
}

static void merge(struct buf *out, struct mp map, const struct buf *more)
{
    struct error err = {0};
    patch_merge(map, mp_read_buf(more), out, &err);
}

/* Appends `annotations` merged with the Deployment's annotations, except those that apply only to the Deployment
 * itself. */
static void put_copied(struct buf *out, struct mp annotations, const struct object *deployment)
{
    static const struct edit own[] = {{.key = "kubectl.kubernetes.io/last-applied-configuration"},
                                      {.key = "deprecated.deployment.rollback.to"},
                                      {.key = REVISION_ANNOTATION},
                                      {.key = REVISION_HISTORY_ANNOTATION},
                                      {.key = DESIRED_REPLICAS_ANNOTATION},
                                      {.key = MAX_REPLICAS_ANNOTATION}};
    buf_auto struct buf copied = BUF_INIT;
    edit_map(doc_path(deployment->body, "metadata.annotations"), own, COUNT_OF(own), &copied);
    merge(out, annotations, &copied);
}

/* Appends the annotations that the ReplicaSet should have. The ReplicaSet need not exist yet. */
static void put_annotations(struct buf *out, const struct object *deployment,
                            const struct rollout *r, const struct rollout_set *s)
{
    buf_auto struct buf copied = BUF_INIT, own = BUF_INIT, history = BUF_INIT;
    const struct doc *body = s->object ? s->object->body : NULL;
    struct mp annotations = doc_path(body, "metadata.annotations");
    int64_t revision = s->revision;
    if (s == rollout_current(r)) {
        revision = current_revision(r);
        put_copied(&copied, annotations, deployment);
        annotations = mp_read_buf(&copied);
    }
    bool renumbered = revision != s->revision;
    record_write(
        &own,
        RECORD(
            FIELD_IF(renumbered, FIELD_DIGITS(REVISION_ANNOTATION, revision)),
            FIELD_IF(renumbered && s->revision,
                     FIELD_TEXT(REVISION_HISTORY_ANNOTATION, revision_history(body, &history))),
            FIELD_IF(s->resized, FIELD_DIGITS(DESIRED_REPLICAS_ANNOTATION, r->replicas)),
            FIELD_IF(s->resized, FIELD_DIGITS(MAX_REPLICAS_ANNOTATION, r->replicas + r->surge))));
    merge(out, annotations, &own);
}

struct doc *replica_set_next(const struct object *deployment, const struct rollout *r,
                             const struct rollout_set *s)
{
    buf_auto struct buf annotations = BUF_INIT;
    put_annotations(&annotations, deployment, r, s);
    struct doc *body =
        edit_field(s->object->body, FIELD_VALUE("metadata.annotations", &annotations));
    return replace_field(
        body,
        FIELD_EDIT("spec", doc_path(body, "spec"), FIELD_INT("replicas", s->wanted),
                   FIELD_IF(s == rollout_current(r),
                            FIELD_COPY("minReadySeconds", doc_path(deployment->body, "spec")))));
}

/* The template hash is added as a label, so that the selectors of a Deployment's ReplicaSets do not overlap. */
struct doc *replica_set_new(const struct object *deployment, const struct rollout *r,
                            const char *hash)
{
    buf_auto struct buf annotations = BUF_INIT;
    struct mp spec = doc_path(deployment->body, "spec"), selector = mp_get(spec, "selector");
    struct mp template = mp_get(spec, "template"), metadata = mp_get(template, "metadata");
    struct record_field label = FIELD_TEXT(TEMPLATE_HASH_LABEL, hash);
    struct record_field labels = FIELD_EDIT("labels", mp_get(metadata, "labels"), label);
    put_annotations(&annotations, deployment, r, rollout_current(r));
    return RECORD_DOC(
        FIELD_MAP("metadata", labels, FIELD_VALUE("annotations", &annotations),
                  FIELD_OWNERS(deployment)),
        FIELD_MAP("spec", FIELD_INT("replicas", rollout_current(r)->wanted),
                  FIELD_COPY("minReadySeconds", spec),
                  FIELD_EDIT("selector", selector,
                             FIELD_EDIT("matchLabels", mp_get(selector, "matchLabels"), label)),
                  FIELD_EDIT("template", template, FIELD_EDIT("metadata", metadata, labels))));
}
