/* Prunes documents and fills in their defaults according to a structural schema. */
#include "base/mem.h"
#include "kube/structural/structural.h"
#include "proto/schema/field_path.h"
#include "proto/schema/schema_prune.h"

struct pruner {
    struct buf path;
    struct causes *unknown; /* Collects the unknown fields. It may be NULL. */
    struct buf *out;
    bool drops_nulls;
};

/* The schema information that applies to the value being pruned. */
struct prune_scope {
    const struct structural *schema; /* The value's schema, or NULL if it has none. */
    /* The value is an API object, whose apiVersion, kind and metadata are always kept. */
    bool object;
    /* Unknown fields are kept. A list passes this flag on to its items, but an object does not pass it on to its
     * fields, because x-kubernetes-preserve-unknown-fields does not extend into a field that the schema names. */
    bool open;
};

static void prune_value(struct pruner *p, struct prune_scope at, struct mp v);

static struct prune_scope prune_scope(const struct structural *s)
{
    return (struct prune_scope){s, s && s->embedded, s && s->preserve_unknown};
}

static bool prune_is_object_field(struct str key)
{
    return str_is(key, "metadata") || str_is(key, "apiVersion") || str_is(key, "kind");
}

enum prune_fate {
    PRUNE_DROP,  /* The field is unknown and is removed. */
    PRUNE_KEEP,  /* The field is kept with all of its content. */
    PRUNE_ENTER, /* The field is kept, and its value is pruned. */
};

/* Decides what happens to a field, and sets *nested to the schema of its value. */
static enum prune_fate prune_field(const struct prune_scope *at, struct str key,
                                   const struct structural **nested)
{
    const struct structural *s = at->schema;
    const struct structural_property *named = s ? structural_property(s, key) : NULL;
    *nested = named ? named->schema : NULL;
    if (at->object && prune_is_object_field(key)) return PRUNE_KEEP;
    if (named) return PRUNE_ENTER;
    *nested = s ? s->additional : NULL;
    if (*nested) return PRUNE_ENTER;
    if (at->open) return PRUNE_KEEP;
    /* As in Kubernetes, `additionalProperties: true` allows any field, but prunes all fields within its value. */
    return s && s->additional_any ? PRUNE_ENTER : PRUNE_DROP;
}

/* Go clients write null for a list or map that is not set. A null field is therefore dropped if the schema does not
 * allow null. If the schema has a default, the null stays so that defaulting replaces it. */
static bool prune_is_dropped_null(const struct pruner *p, const struct structural *s, struct mp v)
{
    return p->drops_nulls && s && v.type == MP_NIL && !s->nullable &&
           s->default_value.type == MP_END;
}

/* The metadata of an embedded object is pruned like the metadata of any other object. */
static void prune_metadata(struct pruner *p, struct mp metadata)
{
    struct error err;
    struct causes unknown = {0};
    /* Metadata that cannot be pruned is copied unchanged, so that validation reports the error later. */
    if (schema_prune(type_by_name("apis.meta.v1.ObjectMeta"), metadata, p->out,
                     p->unknown ? &unknown : NULL, &err))
        mp_put(p->out, metadata);
    for (size_t i = 0; i < unknown.count; i++) {
        size_t path = path_field(&p->path, str_of(unknown.items[i].field));
        causes_add(p->unknown, "FieldValueInvalid", path_text(&p->path), "unknown field");
        path_cut(&p->path, path);
    }
    causes_free(&unknown);
}

/* Copies the value of a PRUNE_KEEP field unchanged, except that the metadata of an embedded object is pruned. The
 * metadata of the root object is left to the caller, which prunes it and handles its errors. */
static void prune_kept(struct pruner *p, const struct prune_scope *at, struct str key, bool is_root,
                       struct mp v)
{
    if (!is_root && at->object && str_is(key, "metadata"))
        prune_metadata(p, v);
    else
        mp_put(p->out, v);
}

static void prune_map(struct pruner *p, const struct prune_scope *at, struct mp map)
{
    uint32_t kept = 0;
    size_t mark = mp_begin(p->out);
    for (struct mp_iter it = mp_items(map); mp_iter_next(&it);) {
        const struct structural *nested;
        size_t path = path_field(&p->path, it.key);
        enum prune_fate fate = prune_field(at, it.key, &nested);
        if (fate == PRUNE_DROP) {
            if (p->unknown)
                causes_add(p->unknown, "FieldValueInvalid", path_text(&p->path), "unknown field");
        } else if (fate == PRUNE_KEEP || !prune_is_dropped_null(p, nested, it.value)) {
            mp_put_str(p->out, it.key);
            if (fate == PRUNE_KEEP)
                prune_kept(p, at, it.key, path == 0, it.value);
            else
                prune_value(p, prune_scope(nested), it.value);
            kept++;
        }
        path_cut(&p->path, path);
    }
    mp_end_map(p->out, mark, kept);
}

static void prune_list(struct pruner *p, const struct prune_scope *at, struct mp list)
{
    unsigned i = 0;
    struct prune_scope item = prune_scope(at->schema ? at->schema->items : NULL);
    item.open |= at->open;
    mp_put_array(p->out, list.count);
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it); i++) {
        size_t path = path_index(&p->path, i);
        prune_value(p, item, it.value);
        path_cut(&p->path, path);
    }
}

static void prune_value(struct pruner *p, struct prune_scope at, struct mp v)
{
    if (v.type == MP_MAP)
        prune_map(p, &at, v);
    else if (v.type == MP_ARRAY)
        prune_list(p, &at, v);
    else
        mp_put(p->out, v);
}

void structural_prune(const struct structural *s, struct mp doc, enum prune_part part,
                      struct causes *unknown, struct buf *out)
{
    struct pruner p = {.unknown = unknown, .out = out, .drops_nulls = part == PRUNE_OBJECT};
    struct prune_scope root = prune_scope(s);
    root.object |= part != PRUNE_DEFAULT;
    prune_value(&p, root, doc);
    buf_free(&p.path);
}

/* ---- defaults */

static bool needs_default(const struct structural *s, struct mp given)
{
    return s && s->default_value.type != MP_END &&
           (given.type == MP_END || (given.type == MP_NIL && !s->nullable));
}

static void default_field(const struct structural *s, struct mp v, struct buf *out)
{
    if (needs_default(s, v)) v = s->default_value;
    if (s && s->has_defaults)
        structural_default(s, v, out);
    else
        mp_put(out, v);
}

static void default_map(const struct structural *s, struct mp map, struct buf *out)
{
    uint32_t pairs = 0;
    size_t mark = mp_begin(out);
    mem_auto bool *present = mem_zalloc(s->property_count + 1);
    for (struct mp_iter it = mp_items(map); mp_iter_next(&it); pairs++) {
        const struct structural_property *p = structural_property(s, it.key);
        if (p) present[p - s->properties] = true;
        mp_put_str(out, it.key);
        default_field(p ? p->schema : s->additional, it.value, out);
    }
    for (uint32_t i = 0; i < s->property_count; i++) {
        const struct structural_property *p = &s->properties[i];
        if (p->schema->default_value.type == MP_END || present[i]) continue;
        mp_put_str(out, p->name);
        default_field(p->schema, (struct mp){0}, out);
        pairs++;
    }
    mp_end_map(out, mark, pairs);
}

void structural_default(const struct structural *s, struct mp doc, struct buf *out)
{
    if (!s->has_defaults) {
        mp_put(out, doc);
    } else if (doc.type == MP_MAP) {
        default_map(s, doc, out);
    } else if (doc.type == MP_ARRAY) {
        mp_put_array(out, doc.count);
        for (struct mp_iter it = mp_items(doc); mp_iter_next(&it);)
            default_field(s->items, it.value, out);
    } else {
        mp_put(out, doc);
    }
}
