#include "kube/defaults/defaults.h"
#include "kube/crd/definition.h"
#include "kube/structural/structural.h"
#include "proto/object/pod.h"
#include "proto/schema/schema_tables.h"

static void apply_to_object(const struct default_scope *outer, const struct type *type, struct mp v,
                            struct buf *out);

static const struct type_default *default_of(const struct type *type, const struct field *f)
{
    for (unsigned i = 0; i < type->default_count; i++)
        if (type->defaults[i].field == f) return &type->defaults[i];
    return NULL;
}

static bool has_defaults_below(const struct field *f)
{
    return f && f->type && f->type->defaults_below;
}

/* Copies the value of a field, and fills in the defaults of the objects within it. */
static void apply_to_value(const struct default_scope *at, const struct field *f, struct mp v,
                           struct buf *out)
{
    bool deep = has_defaults_below(f);
    if (deep && f->shape == SHAPE_OBJECT) {
        apply_to_object(at, f->type, v, out);
    } else if (deep && f->shape == SHAPE_LIST && v.type == MP_ARRAY) {
        mp_put_array(out, v.count);
        mp_each(it, v) apply_to_object(at, f->type, it.value, out);
    } else if (deep && f->shape == SHAPE_MAP && v.type == MP_MAP) {
        mp_put_map(out, v.count);
        mp_each(it, v) {
            mp_put_str(out, it.key);
            apply_to_object(at, f->type, it.value, out);
        }
    } else {
        mp_put(out, v);
    }
}

/* Appends the field's key and its computed value. If the default function yields no value, this appends nothing and
 * returns false. */
static bool put_computed(const struct default_scope *at, const struct type_default *def,
                         struct mp given, struct buf *out)
{
    size_t before = out->len;
    mp_put_z(out, def->field->name);
    if (def->compute(at, given, out)) return true;
    out->len = before;
    return false;
}

/* Copies the fields that the document has, and returns their number. Adjacent pairs that do not change are copied in
 * one piece. Sets present[i] if the document has a value for the field of default i. */
static uint32_t put_present_fields(const struct default_scope *at, bool *present, struct buf *out)
{
    uint32_t count = 0;
    struct mp_iter it = mp_items(at->object);
    const char *same = it.c.p, *pair = same;
    for (; mp_iter_next(&it); pair = it.c.p) {
        const struct field *f = type_field(at->type, it.key);
        const struct type_default *def = f ? default_of(at->type, f) : NULL;
        bool always = def && def->always;
        bool nothing = def && it.value.type == MP_STR && !it.value.s.n && !f->proto_presence &&
                       (def->always || f->scalar != SCALAR_INT_OR_STRING);
        if (def && !nothing) present[def - at->type->defaults] = true;
        count += !always && !nothing;
        if (!always && !nothing && !has_defaults_below(f)) continue;
        mp_put_raw(out, (struct str){same, (size_t)(pair - same)});
        same = it.c.p;
        if (nothing) continue; /* Kubernetes treats an empty string as a missing value. */
        if (always) {
            count += put_computed(at, def, it.value, out);
            continue;
        }
        mp_put_str(out, it.key);
        apply_to_value(at, f, it.value, out);
    }
    mp_put_raw(out, (struct str){same, (size_t)(pair - same)});
    return count;
}

static uint32_t put_missing_fields(const struct default_scope *at, const bool *present,
                                   struct buf *out)
{
    uint32_t count = 0;
    for (unsigned i = 0; i < at->type->default_count; i++) {
        const struct type_default *def = &at->type->defaults[i];
        if (present[i]) continue;
        if (def->compute) {
            count += put_computed(at, def, (struct mp){0}, out);
            continue;
        }
        mp_put_z(out, def->field->name);
        apply_to_value(at, def->field, mp_read(def->bytes, def->len), out);
        count++;
    }
    return count;
}

static void apply_to_scope(const struct default_scope *at, struct buf *out)
{
    bool present[SCHEMA_FIELDS_MAX] = {false};
    size_t begin = mp_begin(out);
    uint32_t count = put_present_fields(at, present, out);
    count += put_missing_fields(at, present, out);
    mp_end_map(out, begin, count);
}

static void apply_to_object(const struct default_scope *outer, const struct type *type, struct mp v,
                            struct buf *out)
{
    if (type->defaults_below && v.type == MP_MAP)
        apply_to_scope(&(struct default_scope){outer, type, v, outer && outer->is_legacy}, out);
    else
        mp_put(out, v);
}

void defaults_apply_version(const struct kind_version *version, struct mp doc, struct buf *out)
{
    apply_to_object(NULL, version->type, doc, out);
}

void defaults_apply_type(const struct type *type, struct mp value, struct buf *out)
{
    apply_to_object(NULL, type, value, out);
}

void defaults_apply(const struct kind *kind, struct mp doc, struct buf *out)
{
    buf_reserve(out, doc.raw.n + 512);
    if (kind->custom)
        structural_default(definition_of(kind)->structural, doc, out);
    else
        apply_to_object(NULL, kind->versions[0].type, doc, out);
}

void defaults_apply_legacy(const struct kind *kind, struct mp doc, struct mp old, struct buf *out)
{
    buf_auto struct buf current = BUF_INIT;
    if (!mp_bool(mp_path(pod_template_in(kind, doc), "spec.hostNetwork"), false)) {
        defaults_apply(kind, doc, out);
        return;
    }
    defaults_apply(kind, doc, &current);
    if (mp_same(pod_template_in(kind, mp_read_buf(&current)), pod_template_in(kind, old)))
        mp_put_raw(out, buf_str(&current));
    else
        apply_to_scope(&(struct default_scope){NULL, kind->versions[0].type, doc, true}, out);
}
