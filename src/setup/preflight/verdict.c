#include "setup/preflight/verdict.h"

#include "actors/controllers/statefulset/stateful_pod.h"
#include "api/encoding/versions.h"
#include "api/write/pipeline.h"
#include "base/mem.h"
#include "kube/crd/served.h"
#include "kube/defaults/defaults.h"
#include "kube/recreate/recreate.h"
#include "kube/validation/validate.h"
#include "proto/object/condition.h"
#include "proto/object/legacy_behavior.h"
#include "proto/object/owners.h"
#include "proto/object/pod.h"
#include "proto/record/record.h"

struct stored_object {
    const struct kind_version *listed;
    struct pipeline pipeline;
    struct mp doc; /* The object in the version `listed`. */
    struct str ns, name;
};

/* --- who creates an object --- */

static const struct {
    const struct kind *const *kind, *const *controller;
} controlled[] = {
    {.kind = &kind_pod, .controller = &kind_replicaset},
    {.kind = &kind_pod, .controller = &kind_rc},
    {.kind = &kind_pod, .controller = &kind_statefulset},
    {.kind = &kind_pod, .controller = &kind_daemonset},
    {.kind = &kind_pod, .controller = &kind_job},
    {.kind = &kind_replicaset, .controller = &kind_deployment},
    {.kind = &kind_job, .controller = &kind_cronjob},
    {.kind = &kind_pvc, .controller = &kind_pod},
    {.kind = &kind_pvc, .controller = &kind_statefulset},
    {.kind = &kind_resourceclaim, .controller = &kind_pod},
};

/* Returns whether the cluster itself creates the object, which is then exempt from the rules for a client's writes. If
 * it comes from a template, the findings belong to the owner of that template. */
static bool is_created_by_cluster(const struct kind *kind, struct mp doc)
{
    struct mp owner = object_controller(doc), metadata = mp_get(doc, "metadata");
    const struct kind *controller =
        owner.type == MP_MAP
            ? kind_by_gvk(mp_str(mp_get(owner, "apiVersion")), mp_str(mp_get(owner, "kind")), NULL)
            : NULL;
    for (size_t i = 0; i < COUNT_OF(controlled); i++)
        if (*controlled[i].kind == kind && *controlled[i].controller == controller) return true;
    /* The new version resets these to its own values. */
    for (unsigned i = 0; i < schema_bootstrap_object_count; i++) {
        const struct schema_bootstrap_object *b = &schema_bootstrap_objects[i];
        if (b->kind == kind && b->restored_part && mp_is(mp_get(metadata, "name"), b->name))
            return true;
    }
    if (kind == kind_event) return true;
    if (kind == kind_pod)
        return mp_get(mp_get(metadata, "annotations"), MIRROR_ANNOTATION).type != MP_END;
    /* The controllers are no field managers, and their endpoints may have addresses that a client could not write. */
    return (kind == kind_endpoints || kind == kind_endpointslice) &&
           !mp_get(metadata, "managedFields").count;
}

/* Returns whether a client has written the object through this API version. */
static bool was_written_in(struct mp doc, const struct kind_version *v)
{
    mp_each(it, mp_path(doc, "metadata.managedFields"))
        if (mp_is(mp_get(it.value, "apiVersion"), v->api_version) &&
            !mp_str(mp_get(it.value, "subresource")).n)
            return true;
    return false;
}

/* --- the pipeline --- */

/* Appends the stored form of `doc`, as if it had been written through the pipeline's API version. */
static void put_stored(const struct stored_object *o, const struct pipeline *p, struct mp doc,
                       struct buf *out)
{
    buf_auto struct buf own = BUF_INIT;
    record_write(out, FIELD_EDIT(NULL, version_to_stored(o->listed, doc, &own),
                                 FIELD_TEXT("apiVersion", p->served->api_version)));
}

/* Decodes `doc` as the body of a request. Returns false if it adds an error instead. */
static bool decode_body(const struct stored_object *o, const struct pipeline *p, struct mp doc,
                        struct buf *out, struct causes *errors)
{
    buf_auto struct buf pruned = BUF_INIT;
    struct causes unknown = {0};
    struct error err = {0};
    int rc = served_prune(o->listed, doc, false, &pruned, &unknown, &err);
    causes_free(&unknown);
    if (rc)
        causes_add(errors, "FieldValueInvalid", "", "%s", err.text);
    else
        put_stored(o, p, mp_read_buf(&pruned), out);
    return !rc;
}

static const char *same_owner(void *uid, struct str old_uid)
{
    buf_clear(uid);
    buf_printf(uid, "%.*s", STR_ARGS(old_uid));
    return ((struct buf *)uid)->data;
}

/* Tries the request with which `kubectl past restore` would create the object. */
static void try_create(const struct stored_object *o, const struct pipeline *p,
                       struct causes *errors)
{
    buf_auto struct buf body = BUF_INIT, stored = BUF_INIT, uid = BUF_INIT;
    pipeline_created_auto struct pipeline_created created = {0};
    const struct api_type type = {.key = p->kind->key, .group = p->kind->group};
    recreate_new_body(&type, o->doc, same_owner, &uid, &body);
    if (!decode_body(o, p, mp_read_buf(&body), &stored, errors)) return;
    /* The spec of a CertificateSigningRequest has the fields of its requester's UserInfo. */
    const struct pipeline_creation creation = {
        .doc = mp_read_buf(&stored), .ns = o->ns, .user = mp_get(o->doc, "spec")};
    pipeline_create(p, &creation, &created, errors);
}

/* Some removed API versions allow more than the current one. With legacy behavior, a manifest that was written for such
 * a version still works. */
static void find_create(const struct stored_object *o, struct causes *errors)
{
    struct pipeline p = o->pipeline;
    try_create(o, &p, errors);
    for (unsigned i = 0; errors->count && p.is_legacy && i < p.kind->version_count; i++) {
        struct causes others = {0};
        p.served = &p.kind->versions[i];
        if (p.served == o->pipeline.served || !was_written_in(o->doc, p.served)) continue;
        try_create(o, &p, &others);
        if (!others.count) causes_free(errors);
        causes_free(&others);
    }
}

static void find_update(const struct stored_object *o, struct mp old, struct causes *errors)
{
    buf_auto struct buf stored = BUF_INIT, next = BUF_INIT;
    struct causes warnings = {0};
    /* An update excuses a CRD's rules for unchanged values, except for transition rules such as `self > oldSelf`. Those
     * judge the update, and say nothing about the object. */
    struct pipeline p = o->pipeline;
    p.skips_crd_rules = true;
    if (!decode_body(o, &p, o->doc, &stored, errors)) return;
    pipeline_begin_update(&p, mp_read_buf(&stored), old, o->ns, o->name, &next);
    pipeline_finish_update(&p, &next, old, errors, &warnings);
    causes_free(&warnings);
}

static bool has_cause(const struct causes *list, const struct cause *c)
{
    for (size_t i = 0; i < list->count; i++)
        if (!strcmp(list->items[i].field, c->field) && !strcmp(list->items[i].reason, c->reason))
            return true;
    return false;
}

/* A creation drops the status, and an update excuses it while it does not change, so it needs a check of its own. */
static void find_status(const struct stored_object *o, struct mp old, struct verdict *out)
{
    struct causes all = {0}, warnings = {0};
    pipeline_validate(&o->pipeline, old, (struct mp){0}, &all, &warnings);
    for (size_t i = 0; i < all.count; i++) {
        const struct cause *c = &all.items[i];
        if (!has_cause(&out->of[VERDICT_CREATE], c))
            causes_add(&out->of[VERDICT_STATUS], c->reason, c->field, "%s", c->message);
    }
    causes_free(&all);
    causes_free(&warnings);
}

/* --- pod templates --- */

/* As in Kubernetes, the template of a StatefulSet is validated only when the controller creates a pod from it. */
static void find_stateful_pod(struct mp set, struct causes *errors)
{
    buf_auto struct buf pod = BUF_INIT, complete = BUF_INIT;
    struct object_parts parts = {0};
    struct causes of_pod = {0};
    if (object_split(kind_statefulset, set, &parts, NULL)) return;
    struct object *o =
        object_new(ident_new(kind_statefulset, NULL, parts.name), parts.body, parts.status);
    object_seal(o);
    stateful_pod_put_first(o, &pod);
    object_unref(o);
    defaults_apply(kind_pod, mp_read_buf(&pod), &complete);
    validate_inherited(kind_pod, mp_read_buf(&complete), &of_pod);
    validate_support(kind_pod, mp_read_buf(&complete), &of_pod);
    for (size_t i = 0; i < of_pod.count; i++) {
        const struct cause *c = &of_pod.items[i];
        mem_auto char *field = mem_printf("spec.template.%s", c->field);
        causes_add(errors, c->reason, field, "%s", c->message);
    }
    causes_free(&of_pod);
}

static void find_pods(const struct stored_object *o, struct mp old, struct causes *errors)
{
    const struct kind *kind = o->pipeline.kind;
    struct mp conditions = mp_path(old, "status.conditions");
    bool is_finished = kind == kind_job && (condition_is_true(conditions, STR("Complete")) ||
                                            condition_is_true(conditions, STR("Failed")));
    bool has_controller = strcmp(kind->key, "podtemplates") != 0;
    if (is_finished || !has_controller || pod_template_in(kind, old).type != MP_MAP) return;
    if (kind == kind_statefulset)
        find_stateful_pod(old, errors);
    else
        validate_support(kind, old, errors);
}

/* --- the verdict --- */

/* A message has the form "Invalid value: VALUE: why", or "FIELD: why" if decoding has failed. Any part after the first
 * colon may quote the object. */
static void conceal_values(struct causes *causes)
{
    for (size_t i = 0; i < causes->count; i++)
        causes->items[i].message[strcspn(causes->items[i].message, ":")] = '\0';
}

void verdict_find(const struct kind_version *listed, bool is_legacy, struct mp item,
                  struct verdict *out)
{
    const struct kind *kind = listed->kind;
    buf_auto struct buf whole = BUF_INIT, stored = BUF_INIT;
    record_write(&whole, RECORD(FIELD_TEXT("apiVersion", listed->api_version),
                                FIELD_TEXT("kind", kind->kind), FIELD_OTHERS(item)));
    /* An older server may list a version that this one does not serve without legacy behavior. */
    bool is_served = is_legacy || !legacy_behavior_needed_for(listed);
    const struct stored_object o = {
        .listed = listed,
        .pipeline = {.kind = kind,
                     .served = is_served ? listed : legacy_behavior_safe_version(kind),
                     .is_legacy = is_legacy},
        .doc = mp_read_buf(&whole),
        .ns = kind->namespaced ? mp_str(mp_path(item, "metadata.namespace")) : (struct str){0},
        .name = mp_str(mp_path(item, "metadata.name"))};
    put_stored(&o, &o.pipeline, o.doc, &stored);
    struct mp old = mp_read_buf(&stored);
    find_update(&o, old, &out->of[VERDICT_UPDATE]);
    /* A terminating object only needs the updates that remove its finalizers. */
    if (mp_path(item, "metadata.deletionTimestamp").type != MP_STR &&
        !is_created_by_cluster(kind, item)) {
        find_create(&o, &out->of[VERDICT_CREATE]);
        if (!kind->custom) find_pods(&o, old, &out->of[VERDICT_PODS]);
        if (kind->custom && mp_get(item, "status").type != MP_END) find_status(&o, old, out);
    }
    for (unsigned i = 0; kind == kind_secret && i < VERDICT_EFFECTS; i++)
        conceal_values(&out->of[i]);
}

void verdict_free(struct verdict *v)
{
    for (unsigned i = 0; i < VERDICT_EFFECTS; i++) causes_free(&v->of[i]);
}
