#include "actors/controllers/common/pod_template.h"
#include "actors/controllers/job/job_internal.h"
#include "base/mem.h"
#include "proto/object/finalizers.h"
#include "proto/object/object_fields.h"

#include <stdio.h>

/* Adds the JOB_COMPLETION_INDEX environment variable to each container in the list at `path` that does not set it
 * already. */
static struct doc *with_index_variable(struct doc *body, const char *path)
{
    static const char name[] = "JOB_COMPLETION_INDEX";
    struct record_field variable =
        RECORD(FIELD_TEXT("name", name),
               FIELD_MAP("valueFrom",
                         FIELD_MAP("fieldRef", FIELD_TEXT("apiVersion", "v1"),
                                   FIELD_TEXT("fieldPath",
                                              "metadata.labels['" JOB_INDEX_ANNOTATION "']"))));
    record_list_auto struct record_list list = {0};
    struct mp containers = doc_path(body, path);
    if (containers.type != MP_ARRAY) return body;
    mp_each(it, containers) {
        struct mp env = mp_get(it.value, "env");
        bool set = false;
        mp_each(v, env) set |= mp_is(mp_get(v.value, "name"), name);
        record_list_add(
            &list, FIELD_EDIT(NULL, it.value,
                              FIELD_IF(!set, FIELD_ARRAY("env", FIELD_ITEMS_OF(env), variable))));
    }
    return replace_field(body, FIELD_LIST(path, &list));
}

/* Labels the pod with the Job's name and UID, unless the Job sets manualSelector. Both the current and the legacy keys
 * are set, because clients use either. The templates of Jobs that an older Logship version stored have only the legacy
 * keys. */
static struct doc *with_job_labels(const struct job_view *v, struct doc *body)
{
    const struct ident *id = v->job->id;
    if (mp_bool(mp_get(v->spec, "manualSelector"), false)) return body;
    return replace_field(body, FIELD_EDIT("metadata.labels", doc_path(body, "metadata.labels"),
                                          FIELD_UID("batch.kubernetes.io/controller-uid", &id->uid),
                                          FIELD_TEXT("batch.kubernetes.io/job-name", id->name),
                                          FIELD_UID("controller-uid", &id->uid),
                                          FIELD_TEXT("job-name", id->name)));
}

struct job_pod_maker job_pod_maker_of(const struct job_view *v)
{
    struct job_pod_maker m = {.view = v};
    struct doc *body = pod_template_body(v->job, mp_get(v->spec, "template"), &m.node);
    struct doc *tracked = body_with_finalizer(body, JOB_TRACKING_FINALIZER);
    doc_unref(body);
    m.body = with_job_labels(v, tracked);
    if (!v->indexed) return m;
    m.body = with_index_variable(m.body, "spec.initContainers");
    m.body = with_index_variable(m.body, "spec.containers");
    return m;
}

/* Annotates the new pod with the failure counts of its index, which it inherits from the pod that it replaces. */
static struct doc *with_failures(const struct job_view *v, struct doc *body, int32_t index)
{
    int64_t counted = 0, ignored = 0;
    const struct job_slot *slot = job_pods_slot(v->all, index);
    if (slot && slot->replaced) {
        const struct job_pod *p = slot->replaced;
        counted = job_pod_failures(p->row.object, false);
        ignored = job_pod_failures(p->row.object, true) - counted;
        ++*(p->action == FAILURE_IGNORE ? &ignored : &counted);
    }
    return replace_field(
        body, FIELD_EDIT("metadata.annotations", doc_path(body, "metadata.annotations"),
                         FIELD_DIGITS(JOB_FAILURES_ANNOTATION, counted),
                         FIELD_IF(ignored, FIELD_DIGITS(JOB_IGNORED_ANNOTATION, ignored))));
}

struct doc *job_pod_body(const struct job_pod_maker *m, int32_t index, char *prefix, size_t size)
{
    /* Five random characters follow the prefix, which makes a pod name of at most 63 characters. */
    enum { PREFIX_MAX = 58 };
    const struct job_view *v = m->view;
    struct str name = object_name(v->job),
               common = mp_str(doc_path(m->body, "metadata.generateName"));
    struct doc *body = doc_ref(m->body);
    if (index < 0) {
        snprintf(prefix, size, "%.*s", STR_ARGS(common));
        return body;
    }
    char number[16], host[300];
    int digits = snprintf(number, sizeof number, "%d", index);
    int room = PREFIX_MAX - digits - 2, length = name.n < (size_t)room ? (int)name.n : room;
    snprintf(prefix, size, "%.*s-%s-", length, name.p, number);
    snprintf(host, sizeof host, "%s-%s", name.p, number);
    struct mp metadata = doc_path(body, "metadata");
    struct record_field label = FIELD_TEXT(JOB_INDEX_ANNOTATION, number);
    body = replace_field(
        body,
        FIELD_EDIT("metadata", metadata, FIELD_EDIT("labels", mp_get(metadata, "labels"), label),
                   FIELD_EDIT("annotations", mp_get(metadata, "annotations"), label),
                   FIELD_TEXT("generateName", prefix)));
    if (v->backoff_per_index >= 0) body = with_failures(v, body, index);
    return replace_field(body, FIELD_TEXT("spec.hostname", host));
}
