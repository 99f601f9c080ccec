#include "actors/controllers/statefulset/stateful_pod.h"

#include "actors/controllers/common/checked_create.h"
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/pod_template.h"
#include "actors/controllers/statefulset/statefulset_internal.h"
#include "proto/object/object_fields.h"

#include <stdio.h>

#define POD_NAME_LABEL  "statefulset.kubernetes.io/pod-name"
#define POD_INDEX_LABEL "apps.kubernetes.io/pod-index"

void stateful_pod_name(const struct object *set, int64_t ordinal, char out[STATEFUL_NAME])
{
    snprintf(out, STATEFUL_NAME, "%s-%lld", set->id->name, (long long)ordinal);
}

void stateful_pod_failed(struct stateful_set *s, const char *pod, const char *why)
{
    recorder_event(s->controller->recorder, s->object, "Warning", "FailedCreate",
                   "Create Pod %s in StatefulSet %s failed error: %s", pod, s->object->id->name,
                   why);
}

/* --- bodies --- */

/* Builds a record field with `labels` plus the labels for the pod's name and ordinal. `revision` is the field for the
 * revision label, or FIELD_NONE. */
#define FIELD_POD_LABELS(key, labels, name, ordinal, revision)                                     \
    FIELD_EDIT(key, labels, FIELD_TEXT(POD_NAME_LABEL, name),                                      \
               FIELD_DIGITS(POD_INDEX_LABEL, ordinal), revision)

static bool is_claim_template(struct mp templates, struct str volume)
{
    mp_each(it, templates)
        if (str_eq(mp_str(mp_path(it.value, "metadata.name")), volume)) return true;
    return false;
}

/* Lists one volume for each claim template, followed by the pod template's volumes whose names no claim template
 * uses. */
static void list_volumes(struct record_list *list, const struct object *set, struct mp volumes,
                         int64_t ordinal)
{
    struct mp templates = doc_path(set->body, "spec.volumeClaimTemplates");
    mp_each(it, templates) {
        char claim[STATEFUL_NAME];
        stateful_claim_name(set, it.value, ordinal, claim);
        record_list_add(list,
                        RECORD(FIELD_TEXT("name", mp_path(it.value, "metadata.name")),
                               FIELD_MAP("persistentVolumeClaim", FIELD_TEXT("claimName", claim))));
    }
    mp_each(it, volumes)
        if (!is_claim_template(templates, mp_str(mp_get(it.value, "name"))))
            record_list_add(list, FIELD_VALUE(NULL, it.value));
}

/* Appends the pod as a complete Kubernetes object. */
static void put_pod(struct buf *out, const struct object *set, const struct doc *template,
                    const char *name, int64_t ordinal, struct str revision)
{
    record_list_auto struct record_list volumes = {0};
    struct mp metadata = doc_path(template, "metadata"), spec = doc_path(template, "spec");
    struct record_field labels =
        FIELD_POD_LABELS("labels", mp_get(metadata, "labels"), name, ordinal,
                         FIELD_IF(revision.n, FIELD_TEXT(REVISION_LABEL, revision)));
    list_volumes(&volumes, set, mp_get(spec, "volumes"), ordinal);
    record_write(out, RECORD(FIELD_EDIT("metadata", metadata, FIELD_TEXT("name", name), labels),
                             FIELD_EDIT("spec", spec, FIELD_TEXT("hostname", name),
                                        OMIT_EMPTY(FIELD_TEXT(
                                            "subdomain", doc_path(set->body, "spec.serviceName"))),
                                        FIELD_LIST("volumes", &volumes))));
}

void stateful_pod_put_first(const struct object *set, struct buf *out)
{
    char name[STATEFUL_NAME];
    istr node;
    struct doc *template = pod_template_body(set, doc_path(set->body, "spec.template"), &node);
    stateful_pod_name(set, 0, name);
    put_pod(out, set, template, name, 0, (struct str){0});
    doc_unref(template);
}

/* --- commands --- */

static const struct object *revision_for(const struct stateful_set *s, int64_t ordinal)
{
    return ordinal < s->current_end ? s->current : s->index->revisions.latest;
}

void stateful_pod_create(struct stateful_set *s, int64_t ordinal)
{
    char name[STATEFUL_NAME];
    stateful_pod_name(s->object, ordinal, name);
    if (world_get(s->controller->reconciler.world, kind_pod, s->item->ns, str_of(name))) {
        stateful_pod_failed(s, name,
                            "a pod with this name exists, but does not belong to the StatefulSet");
        return; /* The set is reconciled again when that pod is removed. */
    }
    if (!stateful_claims_prepare(s, ordinal)) return;
    const struct object *revision = revision_for(s, ordinal);
    istr node;
    struct doc *template = pod_template_body(s->object, revision_template(revision), &node);
    buf_auto struct buf whole = BUF_INIT, why = BUF_INIT;
    put_pod(&whole, s->object, template, name, ordinal, revision_label(revision));
    doc_unref(template);
    struct command *c = checked_create(s->item, kind_pod, mp_read_buf(&whole), &why);
    if (!c) {
        stateful_pod_failed(s, name, why.data);
        return; /* Only a change of the template can fix this. */
    }
    c->node = node;
    stateful_send(s, c);
}

void stateful_pod_restore(struct stateful_set *s, const struct stateful_pod *pod)
{
    const struct object *o = pod->row.object;
    struct mp labels = object_labels(o);
    if (pod->deleting || str_eq(mp_str(mp_get(labels, POD_NAME_LABEL)), object_name(o))) return;
    struct command *c = command_on_version(COMMAND_UPDATE, o, s->item->queue->user, s->item->cause);
    c->body = edit_field(o->body, FIELD_POD_LABELS("metadata.labels", labels, o->id->name,
                                                   pod->row.key, FIELD_NONE));
    stateful_send(s, c);
}
