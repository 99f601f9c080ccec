#include "api/webhooks/subject.h"

#include "api/encoding/scale.h"
#include "api/encoding/seal.h"
#include "api/encoding/versions.h"
#include "base/mem.h"
#include "kube/crd/conversion.h"
#include "kube/crd/served.h"
#include "kube/defaults/defaults.h"
#include "proto/record/record.h"
#include "proto/schema/schema_prune.h"

/* --- opening --- */

static int find_versions(struct subject *s, struct error *err)
{
    const struct review *r = s->review;
    s->kind = r->kind;
    if (r->kind->custom) {
        if (!r->definition)
            return error_set(err, E_NOTFOUND, "the CRD of %s is missing", r->kind->key);
        int rc = definition_share(r->definition, &s->definition, err);
        if (rc) return rc;
    }
    size_t count = s->definition ? s->definition->version_count : r->kind->version_count;
    s->versions = mem_alloc((count + 1) * sizeof(struct kind_version *));
    for (size_t i = 0; i < count; i++) {
        const struct definition_version *d = s->definition ? &s->definition->versions[i] : NULL;
        if (!d || d->is_served)
            s->versions[s->version_count++] = d ? &d->served : &r->kind->versions[i];
    }
    if (!s->version_count)
        return error_set(err, E_NOTFOUND, "no version of %s is served", r->kind->key);
    s->used = s->versions[0];
    for (size_t i = 0; i < s->version_count && r->api_version; i++)
        if (!strcmp(s->versions[i]->api_version, r->api_version)) s->used = s->versions[i];
    s->kind = s->used->kind;
    return 0;
}

static const struct subresource_kind *find_own_kind(const struct review *r)
{
    static const struct subresource_kind kinds[] = {
        {.subresource = "scale",
         .group = "autoscaling",
         .api_version = "autoscaling/v1",
         .kind = "Scale",
         .type = "autoscaling.v1.Scale"},
        {.subresource = "eviction",
         .group = "policy",
         .api_version = "policy/v1",
         .kind = "Eviction",
         .type = "policy.v1.Eviction"},
        {.subresource = "binding",
         .group = "",
         .api_version = "v1",
         .kind = "Binding",
         .type = "core.v1.Binding"},
        {.subresource = "token",
         .group = "authentication.k8s.io",
         .api_version = "authentication.k8s.io/v1",
         .kind = "TokenRequest",
         .type = "authentication.v1.TokenRequest"},
        {.subresource = "exec", .group = "", .api_version = "v1", .kind = "PodExecOptions"},
        {.subresource = "attach", .group = "", .api_version = "v1", .kind = "PodAttachOptions"},
        {.subresource = "portforward",
         .group = "",
         .api_version = "v1",
         .kind = "PodPortForwardOptions"},
    };
    static const struct subresource_kind proxies[] = {
        {.subresource = "proxy", .group = "", .api_version = "v1", .kind = "PodProxyOptions"},
        {.subresource = "proxy", .group = "", .api_version = "v1", .kind = "ServiceProxyOptions"},
        {.subresource = "proxy", .group = "", .api_version = "v1", .kind = "NodeProxyOptions"},
    };
    for (size_t i = 0; r->subresource && i < COUNT_OF(kinds); i++)
        if (strcmp(kinds[i].subresource, r->subresource) == 0) return &kinds[i];
    if (r->operation != RULE_CONNECT) return NULL;
    return &proxies[r->kind == kind_pod ? 0 : r->kind == kind_service ? 1 : 2];
}

/* Appends the complete document, or the object's Scale if the request is for that subresource. */
static int put_object(const struct subject *s, struct object *o, struct buf *out, struct error *err)
{
    if (!o) return 0;
    struct object *opened = seal_decrypt(s->seal_key, o, err);
    if (!opened) return E_CORRUPT;
    if (s->own_kind)
        scale_put_doc(s->used, opened, out);
    else
        served_put_doc(opened, s->shown ? s->shown : s->used, out);
    object_unref(opened);
    return 0;
}

/* Appends a new object without the fields that are not assigned yet. The server sets its own fields after the mutating
 * phase, and the UID is derived from the object's position in the log. */
static void put_new_object(const struct review *r, struct mp doc, struct buf *out)
{
    bool is_early = r->phase == REVIEW_MUTATE;
    record_write(out,
                 FIELD_EDIT(NULL, doc,
                            FIELD_EDIT("metadata", mp_get(doc, "metadata"), FIELD_REMOVED("uid"),
                                       FIELD_IF(is_early, FIELD_REMOVED("creationTimestamp")),
                                       FIELD_IF(is_early, FIELD_REMOVED("generation")),
                                       FIELD_IF(r->generates_name, FIELD_REMOVED("name")))));
}

/* Appends the zero value of a type as Go serializes it, but without the fields that are null. */
static void put_zero_value(const struct type *type, struct buf *out)
{
    record_list_auto struct record_list pairs = {0};
    for (const struct field *f = type->fields; f < type->fields + type->field_count; f++) {
        if (!f->always_present || f->shape == SHAPE_LIST || f->shape == SHAPE_MAP) continue;
        buf_auto struct buf zero = BUF_INIT;
        if (f->type)
            put_zero_value(f->type, &zero);
        else if (f->scalar == SCALAR_STRING)
            mp_put_z(&zero, "");
        else if (f->scalar == SCALAR_BOOL)
            mp_put_bool(&zero, false);
        else if (f->scalar == SCALAR_INT32 || f->scalar == SCALAR_INT64)
            mp_put_uint(&zero, 0);
        if (zero.len) record_list_add_pair(&pairs, str_of(f->name), FIELD_VALUE(NULL, &zero));
    }
    record_write(out, FIELD_MAP(NULL, FIELD_PAIRS(&pairs)));
}

/* The status of a CRD lists its storage version from the start. */
static void put_empty_status(const struct subject *s, const struct type *type, struct mp doc,
                             struct buf *out)
{
    buf_auto struct buf zero = BUF_INIT;
    struct mp stored = {0};
    put_zero_value(type, &zero);
    for (struct mp_iter it = mp_items(mp_path(doc, "spec.versions"));
         s->kind == kind_crd && mp_iter_next(&it);)
        if (mp_bool(mp_get(it.value, "storage"), false)) stored = mp_get(it.value, "name");
    record_write(out, RECORD(FIELD_ITEMS_OF(&zero),
                             FIELD_IF(stored.type == MP_STR,
                                      FIELD_ARRAY("storedVersions", FIELD_VALUE(NULL, stored)))));
}

/* Go serializes the metadata and status of a built-in kind even if they are empty, and JSON patches rely on that. */
static void add_empty_parts(struct subject *s)
{
    struct mp doc = mp_read_buf(&s->now);
    if (!s->now.len || (s->kind->custom && !s->own_kind)) return;
    const struct type *type = subject_type(s, s->own_kind ? s->used : &s->kind->versions[0]);
    if (!type) return;
    bool lacks_metadata = mp_get(doc, "metadata").type == MP_END;
    const struct field *field = type_field(type, STR("status"));
    bool lacks_status = mp_get(doc, "status").type == MP_END && field && field->type;
    if (!lacks_metadata && !lacks_status) return;
    buf_auto struct buf whole = BUF_INIT, status = BUF_INIT;
    if (lacks_status) put_empty_status(s, field->type, doc, &status);
    record_write(&whole,
                 FIELD_EDIT(NULL, doc, FIELD_IF(lacks_metadata, FIELD_MAP("metadata", FIELD_NONE)),
                            FIELD_IF(lacks_status, FIELD_VALUE("status", &status))));
    buf_clear(&s->now);
    if (s->own_kind)
        mp_put(&s->now, mp_read_buf(&whole));
    else
        defaults_apply(s->kind, mp_read_buf(&whole), &s->now);
}

static int open_object(struct subject *s, struct error *err)
{
    const struct review *r = s->review;
    buf_auto struct buf whole = BUF_INIT;
    const struct type *own = s->own_kind ? subject_type(s, s->used) : NULL;
    if (r->document && own) return schema_prune(own, doc_root(r->document), &s->now, NULL, err);
    if (r->document) {
        mp_put(&s->now, doc_root(r->document));
        return s->converts ? subject_keep_latest(s, s->used, err) : 0;
    }
    s->latest = object_ref(r->next);
    int rc = put_object(s, r->next, r->old ? &s->now : &whole, err);
    if (!rc && whole.len) put_new_object(r, mp_read_buf(&whole), &s->now);
    return rc;
}

int subject_open(struct subject *s, const struct review *r, const struct seal_keys *seal_key,
                 bool may_convert, struct error *err)
{
    *s = (struct subject){.review = r, .seal_key = seal_key, .own_kind = find_own_kind(r)};
    int rc = find_versions(s, err);
    s->converts =
        may_convert && !s->own_kind && s->definition && s->definition->webhook.type == MP_MAP;
    if (!rc) rc = put_object(s, r->old, &s->old, err);
    if (!rc) rc = open_object(s, err);
    if (!rc) add_empty_parts(s);
    return rc;
}

void subject_close(struct subject *s)
{
    object_unref(s->latest);
    definition_unref(s->definition);
    mem_free(s->versions);
    buf_free(&s->now);
    buf_free(&s->old);
}

/* --- conversion by a webhook --- */

int subject_keep_latest(struct subject *s, const struct kind_version *v, struct error *err)
{
    const struct review *r = s->review;
    struct object_parts parts;
    int rc = object_split(v->kind, mp_read_buf(&s->now), &parts, err);
    if (rc) return rc;
    struct object *before = s->latest;
    const struct object *like = before ? before : r->old;
    struct doc *body = conversion_set_api_version(parts.body, definition_of(v->kind));
    s->latest = like ? object_with_documents(like, body, parts.status)
                     : object_new(ident_new(r->kind, r->ns, parts.name), body, parts.status);
    object_unref(before);
    return 0;
}

/* A conversion may change only the labels and annotations in the metadata, so the rest is kept from the request. */
static void show_converted(struct subject *s, struct object *next)
{
    buf_auto struct buf whole = BUF_INIT, before = s->now;
    s->now = BUF_INIT;
    put_object(s, next, &whole, NULL);
    struct mp doc = mp_read_buf(&whole), metadata = mp_get(doc, "metadata");
    record_write(&s->now,
                 FIELD_EDIT(NULL, doc,
                            FIELD_EDIT("metadata", mp_get(mp_read_buf(&before), "metadata"),
                                       FIELD_COPY("labels", metadata),
                                       FIELD_COPY("annotations", metadata))));
}

void subject_show(struct subject *s, const struct kind_version *v, struct object *old,
                  struct object *next)
{
    s->shown = v;
    s->kind = v->kind;
    buf_clear(&s->old);
    /* This cannot fail, because only Secrets need decryption and they are never converted by a webhook. */
    put_object(s, old, &s->old, NULL);
    if (next) show_converted(s, next);
}

/* --- the object as webhooks and policies see it --- */

struct str subject_name(const struct subject *s)
{
    return s->review->generates_name ? STR("") : str_of(s->review->name);
}

/* Rules for "pods/binding" also match "bindings", so that a client cannot evade them by using the older path. */
const struct kind_version *subject_match_rules(const struct subject *s, struct mp rules, bool exact)
{
    struct rule_request request = {.operation = s->review->operation,
                                   .resource = str_of(s->kind->resource),
                                   .subresource = str_of(s->review->subresource),
                                   .name = subject_name(s),
                                   .namespaced = s->kind->namespaced};
    const struct kind_version *v =
        rules_choose_version(rules, exact, &request, s->versions, s->version_count, s->used);
    if (v || !s->review->posts_bindings) return v;
    rule_request_for_bindings(&request);
    return rules_choose_version(rules, exact, &request, s->versions, s->version_count, s->used);
}

struct mp subject_labels(const struct subject *s, bool old)
{
    return mp_path(mp_read_buf(old ? &s->old : &s->now), "metadata.labels");
}

const struct type *subject_type(const struct subject *s, const struct kind_version *v)
{
    if (!s->own_kind) return v->type;
    return s->own_kind->type ? type_by_name(s->own_kind->type) : NULL;
}

void subject_put(const struct subject *s, const struct kind_version *v, bool old, struct buf *out)
{
    struct mp doc = mp_read_buf(old ? &s->old : &s->now);
    buf_auto struct buf own = BUF_INIT;
    if (doc.type != MP_MAP) {
        mp_put_nil(out);
        return;
    }
    const struct subresource_kind *k = s->own_kind;
    record_write(out, FIELD_EDIT(NULL, k ? doc : version_from_stored(v, doc, &own),
                                 FIELD_TEXT("apiVersion", k ? k->api_version : v->api_version),
                                 FIELD_TEXT("kind", k ? k->kind : s->kind->kind)));
}
