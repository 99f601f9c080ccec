/* Applies the changes of mutating webhooks and policies to the object of a review. */
#include "api/encoding/scale.h"
#include "api/encoding/seal.h"
#include "api/encoding/versions.h"
#include "api/webhooks/subject.h"
#include "api/write/pipeline.h"
#include "base/mem.h"
#include "kube/crd/served.h"
#include "kube/defaults/data_source.h"
#include "kube/defaults/defaults.h"
#include "kube/defaults/owner_references.h"
#include "kube/patch/patch.h"
#include "kube/validation/validate.h"
#include "proto/object/binding.h"
#include "proto/object/edit.h"
#include "proto/object/object_fields.h"
#include "proto/record/record.h"
#include "proto/schema/schema_prune.h"

static bool subresource_is(const struct review *r, const char *name)
{
    return str_is(istr_str(r->subresource), name);
}

/* Returns whether the object may not be mutated. A deletion has no object, and the options of a connect request or of a
 * forwarded eviction have already been acted on. */
static bool subject_is_fixed(const struct subject *s)
{
    const struct review *r = s->review;
    return !s->now.len || r->operation == RULE_CONNECT ||
           (r->is_of_command && subresource_is(r, "eviction"));
}

static int refuse_change(struct error *err)
{
    return error_set(
        err, E_INVALID,
        "it attempted to modify the object, which is not supported for this operation");
}

/* Appends the options of a connect request, which have no type in the schema, without unknown fields. */
static void put_connect_options(struct mp next, struct buf *out)
{
    record_write(out, RECORD(FIELD_COPY("stdin", next), FIELD_COPY("stdout", next),
                             FIELD_COPY("stderr", next), FIELD_COPY("tty", next),
                             FIELD_COPY("container", next), FIELD_COPY("command", next),
                             FIELD_COPY("ports", next), FIELD_COPY("path", next)));
}

/* Defaulting drops repeated owner references, but the API server must find them to warn its client. */
static void restore_repeated_owners(struct mp given, struct buf *decoded)
{
    buf_auto struct buf unique = BUF_INIT;
    struct mp owners = mp_path(given, "metadata.ownerReferences");
    if (!owner_references_deduplicate(owners, &unique, NULL)) return;
    buf_auto struct buf without = *decoded;
    *decoded = BUF_INIT;
    edit_put(decoded, mp_read_buf(&without), "metadata.ownerReferences", owners.raw);
}

/* Appends the stored form of a mutated object, with unknown fields pruned and defaults applied. */
static int put_decoded(const struct subject *s, const struct kind_version *v, struct mp next,
                       struct buf *out, struct error *err)
{
    buf_auto struct buf pruned = BUF_INIT, own = BUF_INIT;
    struct causes unknown = {0};
    if (s->review->operation == RULE_CONNECT) {
        put_connect_options(next, out);
        return 0;
    }
    if (s->own_kind) return schema_prune(subject_type(s, v), next, out, NULL, err);
    int rc = served_prune(v, next, false, &pruned, &unknown, err);
    causes_free(&unknown);
    if (rc) return rc;
    struct mp stored = version_to_stored(v, mp_read_buf(&pruned), &own);
    if (s->review->has_legacy_behavior)
        defaults_apply_legacy(s->kind, stored, mp_read_buf(&s->old), out);
    else
        defaults_apply(s->kind, stored, out);
    if (!s->review->is_of_command) restore_repeated_owners(stored, out);
    return 0;
}

/* Compares `other` with the current object. It ignores apiVersion and kind, which a webhook always sees but the stored
 * form may lack. */
static bool subject_equals(const struct subject *s, struct mp other)
{
    buf_auto struct buf x = BUF_INIT, y = BUF_INIT;
    const struct edit names[] = {{"apiVersion", {0}}, {"kind", {0}}};
    edit_map(mp_read_buf(&s->now), names, COUNT_OF(names), &x);
    edit_map(other, names, COUNT_OF(names), &y);
    return mp_same(mp_read_buf(&x), mp_read_buf(&y));
}

bool subject_set(struct subject *s, struct mp next)
{
    if (subject_equals(s, next)) return false;
    buf_clear(&s->now);
    mp_put(&s->now, next);
    s->changed = true;
    return true;
}

int subject_replace(struct subject *s, const struct kind_version *v, struct mp next,
                    struct error *err)
{
    buf_auto struct buf whole = BUF_INIT;
    if (subject_is_fixed(s) && subject_equals(s, next)) return 0;
    if (next.type != MP_MAP) return error_set(err, E_INVALID, "the result is not an object");
    int rc = put_decoded(s, v, next, &whole, err);
    if (rc) return rc;
    if (subject_is_fixed(s)) return subject_equals(s, mp_read_buf(&whole)) ? 0 : refuse_change(err);
    if (!subject_set(s, mp_read_buf(&whole))) return 0;
    return s->converts ? subject_keep_latest(s, v, err) : 0;
}

int subject_patch(struct subject *s, const struct kind_version *v, struct mp operations,
                  struct error *err)
{
    buf_auto struct buf shown = BUF_INIT, next = BUF_INIT;
    if (operations.type == MP_NIL || (operations.type == MP_ARRAY && !operations.count)) return 0;
    if (!s->now.len) return refuse_change(err);
    subject_put(s, v, false, &shown);
    int rc = patch_json(mp_read_buf(&shown), operations, &next, err);
    return rc ? rc : subject_replace(s, v, mp_read_buf(&next), err);
}

/* --- the object of a command --- */

/* If a controller generated the object's name, a mutation may set a name or change the generateName prefix. */
static void choose_name(struct review *r, struct mp metadata)
{
    enum { PREFIX_MAX = 58, SUFFIX = 5 };
    struct str name = mp_str(mp_get(metadata, "name"));
    struct str prefix = mp_str(mp_get(metadata, "generateName"));
    char *before = r->name;
    if (!name.n &&
        mp_same(mp_get(metadata, "generateName"), doc_path(r->next->body, "metadata.generateName")))
        return;
    size_t suffix_at = strlen(before) > SUFFIX ? strlen(before) - SUFFIX : 0;
    if (prefix.n > PREFIX_MAX) prefix.n = PREFIX_MAX;
    r->name = name.n ? mem_strndup(name.p, name.n)
                     : mem_printf("%.*s%s", STR_ARGS(prefix), before + suffix_at);
    mem_free(before);
}

static int check_identity(const struct review *r, struct mp metadata, struct error *err)
{
    struct str name = mp_str(mp_get(metadata, "name")), ns = mp_str(mp_get(metadata, "namespace"));
    if ((!name.n || str_is(name, r->name)) && (!ns.n || str_eq(ns, istr_str(r->ns)))) return 0;
    return error_set(err, E_INVALID, "its name or namespace was changed");
}

/* Appends the complete object that the command will store. */
static int put_stored(const struct subject *s, const struct review *r, struct buf *out,
                      struct error *err)
{
    struct mp doc = mp_read_buf(&s->now);
    buf_auto struct buf scaled = BUF_INIT;
    if (s->own_kind) {
        served_put_doc(r->next, s->used, &scaled);
        return scale_apply(s->used, mp_read_buf(&scaled), doc, out, err);
    }
    record_write(
        out, FIELD_EDIT(NULL, doc,
                        FIELD_EDIT("metadata", mp_get(doc, "metadata"), FIELD_TEXT("name", r->name),
                                   OMIT_EMPTY(FIELD_TEXT("namespace", r->ns)))));
    return 0;
}

static void find_errors(const struct subject *s, struct mp doc, struct causes *errors)
{
    const struct review *r = s->review;
    struct mp old = mp_read_buf(&s->old);
    struct causes warnings = {0};
    const struct pipeline pipeline = {.kind = s->kind,
                                      .served = s->used,
                                      .subresource = r->subresource,
                                      .is_legacy = r->has_legacy_behavior};
    if (r->is_own && old.type == MP_END && !s->kind->custom) {
        validate_inherited(s->kind, doc, errors);
        if (r->kind == kind_pod) validate_support(s->kind, doc, errors);
        version_rename_fields(s->used, errors);
    } else {
        pipeline_validate(&pipeline, doc, old, errors, &warnings);
    }
    causes_free(&warnings);
}

/* If there are errors, this frees them, denies the request and returns E_INVALID. */
static int refuse_invalid(const struct subject *s, struct causes *errors, struct review *r,
                          struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    const struct subresource_kind *k = s->own_kind;
    if (!errors->count) return 0;
    causes_put_message(errors, k ? k->group : s->used->group, k ? k->kind : s->kind->kind,
                       str_of(r->name), &text);
    causes_free(errors);
    result_refuse(&r->result, 422, "Invalid", "%s", text.data);
    return error_set(err, E_INVALID, "the changed object is invalid");
}

static int store_parts(const struct subject *s, struct review *r, struct error *err)
{
    buf_auto struct buf whole = BUF_INIT;
    struct causes errors = {0};
    struct object_parts parts = {0};
    int rc = put_stored(s, r, &whole, err);
    if (!rc && !s->own_kind)
        data_source_drop_namespaces(s->kind, &whole, mp_read_buf(&s->old), NULL);
    if (!rc && !s->own_kind) find_errors(s, mp_read_buf(&whole), &errors);
    if (!rc) rc = refuse_invalid(s, &errors, r, err);
    if (!rc) rc = object_split(s->kind, mp_read_buf(&whole), &parts, err);
    if (rc) return rc;
    if (r->kind == kind_secret) parts.body = seal_encrypt(s->seal_key, parts.body, r->old);
    /* The body records its version (kube/crd/conversion.h). */
    struct mp version = doc_path(r->next->body, "apiVersion");
    r->body = s->own_kind && version.type == MP_STR
                  ? replace_field(parts.body, FIELD_VALUE("apiVersion", version))
                  : parts.body;
    r->status = parts.status;
    r->node = parts.node.n ? istr_get(parts.node) : NULL;
    return 0;
}

int subject_store(struct subject *s, struct review *r, struct error *err)
{
    struct mp doc = mp_read_buf(&s->now);
    struct causes errors = {0};
    if (!s->changed) return 0;
    if (r->generates_name) choose_name(r, mp_get(doc, "metadata"));
    int rc = r->is_of_command ? check_identity(r, mp_get(doc, "metadata"), err) : 0;
    if (!rc && r->is_of_command && subresource_is(r, "binding")) {
        binding_validate(doc, str_of(r->name), &errors);
        rc = refuse_invalid(s, &errors, r, err);
    }
    if (!rc && r->next) rc = store_parts(s, r, err);
    if (rc) return rc;
    if (r->document) {
        doc_unref(r->document);
        r->document = doc_new(doc.raw.p, doc.raw.n);
    }
    r->changed = true;
    return 0;
}
