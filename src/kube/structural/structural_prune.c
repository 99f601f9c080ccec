/* Prunes documents and fills in their defaults according to a structural schema. */
#include "base/mem.h"
#include "kube/structural/rewrite.h"
#include "kube/structural/structural.h"
#include "proto/schema/field_path.h"
#include "proto/schema/schema_prune.h"

struct pruner {
    struct rewrite w;
    struct causes *unknown; /* Collects the unknown fields. It may be NULL. */
    enum prune_part part;
};

/* The last step of the path to a value. The path is formatted only for an unknown field. */
struct prune_step {
    const struct prune_step *above;
    struct str key; /* This is unset for an item of a list. */
    unsigned index;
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

static void prune_value(struct pruner *p, struct prune_scope at, const struct prune_step *step,
                        struct str known);

static struct prune_scope prune_scope(const struct structural *s)
{
    return (struct prune_scope){s, s && s->embedded, s && s->preserve_unknown};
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
    if (at->object && structural_is_object_field(key)) return PRUNE_KEEP;
    if (named) return PRUNE_ENTER;
    *nested = s ? s->additional : NULL;
    if (*nested) return PRUNE_ENTER;
    if (at->open) return PRUNE_KEEP;
    /* As in Kubernetes, `additionalProperties: true` allows any field, but prunes all fields within its value. With
     * `false`, the field stays for validation to reject it. */
    return s && (s->additional_any || s->additional_none) ? PRUNE_ENTER : PRUNE_DROP;
}

/* Go clients write null for a list or map that is not set. A null field is therefore dropped if the schema does not
 * allow null. If the schema has a default, the null stays so that defaulting replaces it. */
static bool prune_is_dropped_null(const struct pruner *p, const struct structural *s)
{
    return rewrite_is_at_null(&p->w) && p->part == PRUNE_OBJECT && s && !s->nullable &&
           s->default_value.type == MP_END;
}

static void prune_put_path(const struct prune_step *step, struct buf *path)
{
    if (step->above) prune_put_path(step->above, path);
    if (step->key.p)
        path_field(path, step->key);
    else
        path_index(path, step->index);
}

static void prune_report(struct pruner *p, const struct prune_step *step)
{
    buf_auto struct buf path = BUF_INIT;
    if (!p->unknown || causes_full(p->unknown)) return;
    prune_put_path(step, &path);
    causes_add(p->unknown, "FieldValueInvalid", path_text(&path), "unknown field");
}

/* The metadata of an embedded object is pruned like the metadata of any other object. */
static void prune_metadata(struct pruner *p, const struct prune_step *step, struct mp metadata)
{
    struct error err;
    struct causes unknown = {0};
    buf_auto struct buf pruned = BUF_INIT;
    /* Metadata that cannot be pruned stays unchanged, so that validation reports the error later. */
    if (!schema_prune(type_by_name("apis.meta.v1.ObjectMeta"), metadata, &pruned,
                      p->unknown ? &unknown : NULL, &err) &&
        !str_eq(buf_str(&pruned), metadata.raw)) {
        rewrite_drop(&p->w, metadata.raw.p);
        mp_put_raw(p->w.out, buf_str(&pruned));
    }
    for (size_t i = 0; i < unknown.count; i++)
        prune_report(p, &(struct prune_step){.above = step, .key = str_of(unknown.items[i].field)});
    causes_free(&unknown);
}

/* Leaves the value of a PRUNE_KEEP field unchanged, except that the metadata of an embedded object is pruned. The
 * metadata of the root object is left to the caller, which prunes it and handles its errors. */
static void prune_kept(struct pruner *p, const struct prune_scope *at,
                       const struct prune_step *step)
{
    struct mp v;
    if (mp_next(&p->w.at, &v) && step->above && at->object && p->part != PRUNE_DEFAULT &&
        str_is(step->key, "metadata"))
        prune_metadata(p, step, v);
}

static void prune_map(struct pruner *p, const struct prune_scope *at,
                      const struct prune_step *above, struct rewrite_container *map)
{
    uint32_t kept = map->head.count;
    for (uint32_t i = 0; i < map->head.count; i++) {
        const char *pair = p->w.at.p;
        const struct prune_step step = {.above = above, .key = rewrite_key(&p->w)};
        const struct structural *nested;
        struct str text;
        enum prune_fate fate = prune_field(at, step.key, &nested);
        if (fate == PRUNE_KEEP) {
            prune_kept(p, at, &step);
        } else if (fate == PRUNE_DROP || prune_is_dropped_null(p, nested)) {
            if (fate == PRUNE_DROP) prune_report(p, &step);
            mp_skip(&p->w.at, 1);
            rewrite_drop(&p->w, pair);
            kept--;
        } else if (!mp_take_short_str(&p->w.at, &text)) {
            prune_value(p, prune_scope(nested), &step, rewrite_known_field(map, step.key));
        }
    }
    rewrite_end_map(&p->w, map, kept);
}

static void prune_value(struct pruner *p, struct prune_scope at, const struct prune_step *step,
                        struct str known)
{
    struct rewrite_container c;
    if (!rewrite_enter(&p->w, known, &c)) return;
    if (c.head.type == MP_MAP) {
        prune_map(p, &at, step, &c);
        return;
    }
    struct prune_scope item = prune_scope(at.schema ? at.schema->items : NULL);
    item.open |= at.open;
    for (struct prune_step below = {.above = step}; below.index < c.head.count; below.index++)
        prune_value(p, item, &below, rewrite_known_item(&c));
}

struct mp structural_pruned(const struct structural *s, struct mp doc, struct str conforming,
                            enum prune_part part, struct causes *unknown, struct buf *out)
{
    if (!doc.raw.n) return doc;
    size_t start = out->len;
    struct pruner p = {.w = rewrite_begin(doc, out), .unknown = unknown, .part = part};
    struct prune_scope root = prune_scope(s);
    root.object |= part != PRUNE_DEFAULT;
    prune_value(&p, root, NULL, conforming);
    return rewrite_end(&p.w, doc, start);
}

void structural_prune(const struct structural *s, struct mp doc, enum prune_part part,
                      struct causes *unknown, struct buf *out)
{
    if (structural_pruned(s, doc, (struct str){0}, part, unknown, out).raw.p == doc.raw.p)
        mp_put(out, doc);
}

/* ---- defaults */

static void default_value(struct rewrite *w, const struct structural *s, struct str known);

struct mp structural_filled(const struct structural *s, struct mp doc, struct str conforming,
                            struct buf *out)
{
    if (!s->has_defaults || !doc.raw.n) return doc;
    size_t start = out->len;
    struct rewrite w = rewrite_begin(doc, out);
    default_value(&w, s, conforming);
    return rewrite_end(&w, doc, start);
}

/* Appends the schema's default, with the defaults of its parts. */
static void default_put(const struct structural *s, struct buf *out)
{
    if (structural_filled(s, s->default_value, (struct str){0}, out).raw.p ==
        s->default_value.raw.p)
        mp_put(out, s->default_value);
}

static void default_field(struct rewrite *w, const struct structural *s, struct str known)
{
    struct str text;
    if (mp_take_short_str(&w->at, &text)) return;
    if (!s || !s->has_defaults) {
        mp_skip(&w->at, 1);
    } else if (rewrite_is_at_null(w) && !s->nullable && s->default_value.type != MP_END) {
        const char *null = w->at.p++;
        rewrite_drop(w, null);
        default_put(s, w->out);
    } else {
        default_value(w, s, known);
    }
}

static void default_map(struct rewrite *w, const struct structural *s,
                        struct rewrite_container *map)
{
    bool few[64] = {false};
    bool *present = s->property_count <= COUNT_OF(few) ? few : mem_zalloc(s->property_count);
    uint32_t pairs = 0;
    for (; pairs < map->head.count; pairs++) {
        struct str key = rewrite_key(w);
        const struct structural_property *p = structural_property(s, key);
        if (p) present[p - s->properties] = true;
        default_field(w, p ? p->schema : s->additional, rewrite_known_field(map, key));
    }
    for (uint32_t i = 0; i < s->property_count; i++) {
        const struct structural_property *p = &s->properties[i];
        if (present[i] || p->schema->default_value.type == MP_END) continue;
        rewrite_drop(w, w->at.p);
        mp_put_str(w->out, p->name);
        default_put(p->schema, w->out);
        pairs++;
    }
    rewrite_end_map(w, map, pairs);
    if (present != few) mem_free(present);
}

static void default_value(struct rewrite *w, const struct structural *s, struct str known)
{
    struct rewrite_container c;
    if (!rewrite_enter(w, known, &c)) return;
    if (c.head.type == MP_MAP)
        default_map(w, s, &c);
    else
        for (uint32_t i = 0; i < c.head.count; i++)
            default_field(w, s->items, rewrite_known_item(&c));
}

struct mp structural_defaulted(const struct structural *s, struct mp doc, struct str conforming,
                               struct buf *out)
{
    if (!s->has_loose_defaults) return structural_filled(s, doc, conforming, out);
    buf_auto struct buf filled = BUF_INIT;
    if (structural_filled(s, doc, conforming, &filled).raw.p == doc.raw.p) return doc;
    size_t start = out->len;
    structural_prune(s, mp_read_buf(&filled), PRUNE_APPLIED, NULL, out);
    return mp_whole(out->data + start, out->len - start);
}

void structural_default(const struct structural *s, struct mp doc, struct buf *out)
{
    if (structural_defaulted(s, doc, (struct str){0}, out).raw.p == doc.raw.p) mp_put(out, doc);
}
