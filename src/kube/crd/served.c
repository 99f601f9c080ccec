#include "kube/crd/served.h"

#include "base/hash.h"
#include "kube/structural/structural.h"
#include "proto/codec/mp_memo.h"
#include "proto/record/record.h"
#include "proto/schema/schema_prune.h"

/* Appends {"metadata": ...}, with the metadata pruned as for a built-in kind. The value is wrapped in a type with this
 * single field so that error messages start with "metadata". */
static int custom_metadata(struct mp metadata, struct buf *out, struct causes *unknown,
                           struct error *err)
{
    struct field field = {
        .name = "metadata", .shape = SHAPE_OBJECT, .type = type_by_name("apis.meta.v1.ObjectMeta")};
    struct type type = {.name = "metadata", .fields = &field, .field_count = 1};
    buf_auto struct buf outer = BUF_INIT;
    record_write(&outer, RECORD(FIELD_VALUE("metadata", metadata)));
    return schema_prune(&type, mp_whole(outer.data, outer.len), out, unknown, err);
}

static int custom_prune(const struct definition_version *v, struct mp doc, struct str conforming,
                        bool applied, struct buf *out, struct causes *unknown, struct error *err)
{
    buf_auto struct buf metadata = BUF_INIT, pruned = BUF_INIT;
    if (doc.type != MP_MAP) return error_set(err, E_INVALID, "the object: expected an object");
    struct mp given = mp_get(doc, "metadata");
    int rc = 0;
    if (given.type != MP_END) rc = custom_metadata(given, &metadata, unknown, err);
    if (rc) return rc;
    struct mp whole = structural_pruned(v->structural, doc, conforming,
                                        applied ? PRUNE_APPLIED : PRUNE_OBJECT, unknown, &pruned);
    struct mp good = mp_get(mp_whole(metadata.data, metadata.len), "metadata");
    record_write(
        out, FIELD_EDIT(NULL, whole,
                        FIELD_IF(given.type != MP_END, OMIT_EMPTY(FIELD_VALUE("metadata", good)))));
    return 0;
}

int served_prune_changes(const struct kind_version *served, struct mp doc, struct str conforming,
                         bool applied, struct buf *out, struct causes *unknown, struct error *err)
{
    if (!served->kind->custom) return schema_prune(served->type, doc, out, unknown, err);
    return custom_prune(definition_of(served->kind), doc, conforming, applied, out, unknown, err);
}

int served_prune(const struct kind_version *served, struct mp doc, bool applied, struct buf *out,
                 struct causes *unknown, struct error *err)
{
    return served_prune_changes(served, doc, (struct str){0}, applied, out, unknown, err);
}

/* The tags of object versions that were found to conform to a schema. All threads share this direct-mapped table. A tag
 * derives from digests, which an erasure keeps, so there is nothing to erase here. */
enum { CONFORMING_TAGS = 1 << 15 };
static _Atomic uint64_t conforming_tags[CONFORMING_TAGS];

/* Identifies an object version together with one API version of one revision of its CRD. Returns 0 if their digests
 * are unknown, or do not describe the content because it was erased. */
static uint64_t conforming_tag(const struct object *o, const struct definition_version *v)
{
    const struct definition *d = v->definition;
    if (!o->sealed || !d->shared || d->body->stored || o->body->stored ||
        (o->status.form && o->status.form->stored))
        return 0;
    const struct digest both[] = {o->digest, d->key};
    return hash_bytes(both, sizeof both) + (uint64_t)(v - d->versions);
}

static bool conforming_has(uint64_t tag)
{
    return tag && atomic_load_explicit(&conforming_tags[tag % CONFORMING_TAGS],
                                       memory_order_relaxed) == tag;
}

static bool custom_put_doc(const struct object *o, const struct definition_version *v,
                           struct str conforming, struct buf *out)
{
    size_t start = out->len;
    uint64_t tag = conforming_tag(o, v);
    object_put_doc(o, &v->served, out);
    if (conforming_has(tag)) return true;
    buf_auto struct buf pruned = BUF_INIT, defaulted = BUF_INIT;
    /* The copy that a webhook converted is not sealed, and has got its defaults before the call. */
    bool is_converted = v->definition->webhook.type == MP_MAP && !o->sealed;
    const struct structural *stored = is_converted ? NULL : definition_read_defaults(v);
    struct mp doc = mp_whole(out->data + start, out->len - start);
    if (stored) doc = structural_filled(stored, doc, conforming, &defaulted);
    doc = structural_pruned(v->structural, doc, conforming, PRUNE_OBJECT, NULL, &pruned);
    if (pruned.len || defaulted.len) {
        out->len = start;
        mp_put(out, doc);
        return false;
    }
    if (stored != v->structural) structural_filled(v->structural, doc, conforming, &defaulted);
    if (defaulted.len) return false;
    atomic_store_explicit(&conforming_tags[tag % CONFORMING_TAGS], tag, memory_order_relaxed);
    return true;
}

bool served_put_doc(const struct object *o, const struct kind_version *served, struct buf *out)
{
    /* The source of a recording has already pruned and defaulted the object. */
    if (served->kind->custom && !o->source_version)
        return custom_put_doc(o, definition_of(served->kind), (struct str){0}, out);
    object_put_doc(o, served, out);
    return false;
}

void served_note_change(const struct object *before, const struct object *after,
                        const struct kind_version *served)
{
    enum { WORTHWHILE_BYTES = 8192 };
    if (!served->kind->custom || !before || !after) return;
    const struct definition_version *v = definition_of(served->kind);
    size_t size = after->body->len + status_size(after->status);
    uint64_t tag = size < WORTHWHILE_BYTES ? 0 : conforming_tag(after, v);
    if (!tag || conforming_has(tag) || !conforming_has(conforming_tag(before, v))) return;
    mp_memo_auto struct mp_memo *memo = mp_memo_begin(size);
    buf_auto struct buf old = BUF_INIT, next = BUF_INIT;
    object_put_doc(before, served, &old);
    custom_put_doc(after, v, buf_str(&old), &next);
}
