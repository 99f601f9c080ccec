#include "api/webhooks/subject.h"

#include "api/encoding/scale.h"
#include "api/encoding/seal.h"
#include "api/encoding/versions.h"
#include "base/mem.h"
#include "proto/crd/conversion.h"
#include "proto/crd/served.h"
#include "proto/defaults/defaults.h"
#include "proto/object/edit.h"
#include "proto/patch/patch.h"
#include "proto/record/record.h"
#include "proto/validation/validate.h"

/* --- opening --- */

static int find_versions(struct subject *s, struct error *err)
{
    const struct review *r = s->review;
    s->kind = r->kind;
    if (r->kind->custom) {
        if (!r->definition)
            return error_set(err, E_NOTFOUND, "the definition of %s is missing", r->kind->key);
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

/* Appends the whole document. A new object has no uid yet. */
static int put_whole(const struct subject *s, struct object *o, bool new, struct buf *out,
                     struct error *err)
{
    if (!o) return 0;
    struct object *opened = seal_open(s->seal_key, o, err);
    if (!opened) return E_CORRUPT;
    buf_auto struct buf whole = BUF_INIT;
    served_put_doc(opened, s->shown ? s->shown : s->used, new ? &whole : out);
    if (new) edit_put(out, mp_read_buf(&whole), "metadata.uid", (struct str){0});
    object_unref(opened);
    return 0;
}

int subject_open(struct subject *s, const struct review *r, const struct seal_keys *seal_key,
                 struct error *err)
{
    *s = (struct subject){.review = r,
                          .seal_key = seal_key,
                          .shown_old = object_ref(r->old),
                          .shown_next = object_ref(r->next),
                          .latest = object_ref(r->next)};
    int rc = find_versions(s, err);
    if (!rc) rc = put_whole(s, r->old, false, &s->old, err);
    if (!rc) rc = put_whole(s, r->next, !r->old, &s->now, err);
    return rc;
}

void subject_show(struct subject *s, const struct kind_version *v, struct object *old,
                  struct object *next)
{
    object_unref(s->shown_old);
    object_unref(s->shown_next);
    s->shown = v;
    s->kind = v->kind;
    s->shown_old = object_ref(old);
    s->shown_next = object_ref(next);
    buf_clear(&s->old);
    buf_clear(&s->now);
    put_whole(s, old, false, &s->old, NULL); /* only Secrets can fail */
    put_whole(s, next, !old, &s->now, NULL);
}

void subject_close(struct subject *s)
{
    object_unref(s->shown_old);
    object_unref(s->shown_next);
    object_unref(s->latest);
    definition_unref(s->definition);
    mem_free(s->versions);
    buf_free(&s->now);
    buf_free(&s->old);
}

struct rule_request subject_rule_request(const struct subject *s)
{
    return (struct rule_request){
        .operation = s->review->operation,
        .resource = str_of(s->kind->resource),
        .subresource = str_of(s->review->subresource ? s->review->subresource : ""),
        .name = str_of(s->review->name),
        .namespaced = s->kind->namespaced,
    };
}

struct mp subject_labels(const struct subject *s, bool old)
{
    return mp_path(mp_read_buf(old ? &s->old : &s->now), "metadata.labels");
}

/* --- as webhooks see it --- */

/* An object of the subresource's own kind. */
static void put_small(const struct subject *s, const char *api_version, const char *kind,
                      struct record_field content, struct buf *out)
{
    const struct review *r = s->review;
    record_write(out, RECORD(FIELD_TEXT("apiVersion", api_version), FIELD_TEXT("kind", kind),
                             FIELD_MAP("metadata", FIELD_TEXT("name", r->name),
                                       FIELD_TEXT("namespace", r->ns)),
                             content));
}

void subject_put(const struct subject *s, const struct kind_version *v, bool old, struct buf *out)
{
    const struct review *r = s->review;
    struct mp stored = mp_read_buf(old ? &s->old : &s->now);
    struct str sub = str_of(r->subresource ? r->subresource : "");
    struct object *o = old ? s->shown_old : s->shown_next;
    buf_auto struct buf own = BUF_INIT;
    bool creates = r->operation == RULE_CREATE || r->operation == RULE_CONNECT;
    if (old && creates) {
        mp_put_nil(out);
    } else if (r->operation == RULE_CONNECT) {
        mp_put(out, doc_path(r->connection, "options"));
    } else if (str_is(sub, "binding")) {
        struct record_field node = FIELD_TEXT("name", r->next ? r->next->node : NULL);
        put_small(s, "v1", "Binding", FIELD_MAP("target", FIELD_TEXT("kind", "Node"), node), out);
    } else if (str_is(sub, "eviction")) {
        put_small(s, "policy/v1", "Eviction", FIELD_MAP("deleteOptions", FIELD_NONE), out);
    } else if (!o) {
        mp_put_nil(out);
    } else if (str_is(sub, "scale")) {
        scale_put_doc(v, o, out);
    } else {
        struct mp shown = version_from_stored(v, stored, &own);
        buf_auto struct buf named = BUF_INIT;
        mp_put_z(&named, v->api_version);
        edit_put(out, shown, "apiVersion", buf_str(&named));
    }
}

/* --- changes --- */

bool subject_may_change(const struct subject *s)
{
    static const char *const own[] = {"scale", "eviction", "binding"}; /* objects of other kinds */
    const char *sub = s->review->subresource;
    for (size_t i = 0; sub && i < COUNT_OF(own); i++)
        if (!strcmp(sub, own[i])) return false;
    return s->review->next != NULL;
}

static int keeps_name(const struct subject *s, struct mp next, struct error *err)
{
    const struct review *r = s->review;
    struct str name = mp_str(mp_path(next, "metadata.name")),
               ns = mp_str(mp_path(next, "metadata.namespace"));
    if (str_is(name, r->name) && str_is(ns, r->ns ? r->ns : "")) return 0;
    return error_set(err, E_INVALID, "it must not change the object's name or namespace");
}

static int keep_as_latest(struct subject *s, struct error *err)
{
    struct object_parts parts;
    int rc = object_split(s->kind, mp_read_buf(&s->now), &parts, err);
    if (rc) return rc;
    struct object *before = s->latest;
    s->latest = object_with_documents(
        before, conversion_name_version(parts.body, definition_of(s->kind)), parts.status);
    object_unref(before);
    return 0;
}

int subject_take(struct subject *s, const struct kind_version *v, struct mp next, struct error *err)
{
    buf_auto struct buf pruned = BUF_INIT, own = BUF_INIT, whole = BUF_INIT;
    struct causes unknown = {0};
    int rc = keeps_name(s, next, err);
    if (!rc) rc = served_prune(v, next, false, &pruned, &unknown, err);
    causes_free(&unknown);
    if (rc) return rc;
    defaults_apply(s->kind, version_to_stored(v, mp_read_buf(&pruned), &own), &whole);
    if (str_eq(buf_str(&whole), buf_str(&s->now))) return 0;
    struct buf before = s->now;
    s->now = whole;
    whole = before;
    s->changed = true;
    return s->converts ? keep_as_latest(s, err) : 0;
}

int subject_patch(struct subject *s, const struct kind_version *v, struct mp operations,
                  struct error *err)
{
    buf_auto struct buf shown = BUF_INIT, next = BUF_INIT;
    subject_put(s, v, false, &shown);
    int rc = patch_json(mp_read_buf(&shown), operations, &next, err);
    return rc ? rc : subject_take(s, v, mp_read_buf(&next), err);
}

static void find_errors(const struct subject *s, struct causes *errors)
{
    struct mp doc = mp_read_buf(&s->now), old = mp_read_buf(&s->old);
    const char *sub = s->review->subresource;
    struct causes warnings = {0};
    bool is_new_pod = s->review->kind == kind_pod && old.type == MP_END;
    if (s->kind->custom) {
        validate_custom(s->kind, doc, old, sub, errors, &warnings);
    } else if (!s->review->caller && old.type == MP_END) { /* a controller creates it */
        validate_inherited(s->kind, doc, errors);
        if (is_new_pod) validate_support(s->kind, doc, errors);
    } else if (is_new_pod) {
        validate_new_pod(doc, errors);
    } else {
        validate_document(s->kind, doc, old, sub, errors);
    }
    version_rename_fields(s->used, errors);
    causes_free(&warnings);
}

static int refuse_invalid(const struct subject *s, const struct causes *errors, struct review *r,
                          struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    causes_put_message(errors, s->used->group, s->kind->kind, str_of(r->name), &text);
    result_refuse(&r->result, 422, "Invalid", "%s", text.data);
    return error_set(err, E_INVALID, "the changed object is invalid");
}

int subject_store(struct subject *s, struct review *r, struct error *err)
{
    struct causes errors = {0};
    struct object_parts parts = {0};
    if (!s->changed) return 0;
    find_errors(s, &errors);
    int rc = errors.count ? refuse_invalid(s, &errors, r, err) : 0;
    causes_free(&errors);
    if (!rc) rc = object_split(s->kind, mp_read_buf(&s->now), &parts, err);
    if (rc) return rc;
    if (r->kind == kind_secret) parts.body = seal_close(s->seal_key, parts.body, r->old);
    r->body = parts.body;
    r->status = parts.status;
    r->node = parts.node.n ? istr_get(parts.node) : NULL;
    r->changed = true;
    return 0;
}
