#include "kube/crd/served.h"

#include "kube/structural/structural.h"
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
    return schema_prune(&type, mp_read(outer.data, outer.len), out, unknown, err);
}

static int custom_prune(const struct definition_version *v, struct mp doc, bool applied,
                        struct buf *out, struct causes *unknown, struct error *err)
{
    buf_auto struct buf metadata = BUF_INIT, pruned = BUF_INIT;
    if (doc.type != MP_MAP) return error_set(err, E_INVALID, "the object: expected an object");
    struct mp given = mp_get(doc, "metadata");
    int rc = 0;
    if (given.type != MP_END) rc = custom_metadata(given, &metadata, unknown, err);
    if (rc) return rc;
    structural_prune(v->structural, doc, applied ? PRUNE_APPLIED : PRUNE_OBJECT, unknown, &pruned);
    struct mp good = mp_get(mp_read(metadata.data, metadata.len), "metadata");
    struct mp whole = mp_read(pruned.data, pruned.len);
    record_write(out, FIELD_EDIT(NULL, whole,
                                 FIELD_IF(mp_get(whole, "metadata").type != MP_END,
                                          OMIT_EMPTY(FIELD_VALUE("metadata", good)))));
    return 0;
}

int served_prune(const struct kind_version *served, struct mp doc, bool applied, struct buf *out,
                 struct causes *unknown, struct error *err)
{
    if (!served->kind->custom) return schema_prune(served->type, doc, out, unknown, err);
    return custom_prune(definition_of(served->kind), doc, applied, out, unknown, err);
}

void served_put_doc(const struct object *o, const struct kind_version *served, struct buf *out)
{
    /* The source of a recording has already pruned and defaulted the object. */
    if (!served->kind->custom || o->source_version) {
        object_put_doc(o, served, out);
        return;
    }
    const struct structural *s = definition_of(served->kind)->structural;
    buf_auto struct buf stored = BUF_INIT, pruned = BUF_INIT;
    object_put_doc(o, served, &stored);
    structural_prune(s, mp_read(stored.data, stored.len), PRUNE_OBJECT, NULL, &pruned);
    structural_default(s, mp_read(pruned.data, pruned.len), out);
}
