/* Walks a document along its structural schema and checks the type of each value. */
#include "kube/validation/structural_internal.h"

#include "base/mem.h"
#include "base/work.h"
#include "kube/structural/previous.h"
#include "proto/codec/mp_pairs.h"

#include <math.h>

static bool type_fits(enum structural_type type, struct mp v)
{
    bool integer = v.type == MP_INT || v.type == MP_UINT ||
                   (v.type == MP_DOUBLE && isfinite(v.d) && v.d == trunc(v.d));
    switch (type) {
    case STRUCTURAL_ANY:
        return true;
    case STRUCTURAL_OBJECT:
        return v.type == MP_MAP;
    case STRUCTURAL_ARRAY:
        return v.type == MP_ARRAY;
    case STRUCTURAL_STRING:
        return v.type == MP_STR;
    case STRUCTURAL_INTEGER:
        return integer;
    case STRUCTURAL_NUMBER:
        return integer || v.type == MP_DOUBLE;
    case STRUCTURAL_BOOLEAN:
        return v.type == MP_BOOL;
    case STRUCTURAL_INT_OR_STRING:
        return integer || v.type == MP_STR;
    }
    return false;
}

static const char *type_name(enum structural_type type)
{
    static const char *const names[] = {
        [STRUCTURAL_ANY] = "any",         [STRUCTURAL_OBJECT] = "object",
        [STRUCTURAL_ARRAY] = "array",     [STRUCTURAL_STRING] = "string",
        [STRUCTURAL_INTEGER] = "integer", [STRUCTURAL_NUMBER] = "number",
        [STRUCTURAL_BOOLEAN] = "boolean", [STRUCTURAL_INT_OR_STRING] = "integer,string",
    };
    return names[type];
}

/* Checks the field or item at `part`. `index` is the position of an item. */
static void walk_part(struct structural_walk *w, const struct structural *s,
                      const struct mp_iter *part, unsigned index, const struct previous *old)
{
    struct mp around = w->old;
    size_t mark = w->path.len;
    if (!w->omits_paths)
        mark = part->map ? path_field(&w->path, part->key) : path_index(&w->path, index);
    w->old = previous_of(old, part);
    structural_check_value(w, s, part->value);
    w->old = around;
    path_cut(&w->path, mark);
}

static void walk_fields(struct structural_walk *w, const struct structural *s, struct mp map)
{
    struct previous old;
    previous_begin(&old, s, w->old);
    mp_each(it, map) {
        const struct structural *below = structural_field(s, it.key);
        if (below)
            walk_part(w, below, &it, 0, &old);
        else if (s->additional_none)
            report_forbidden_property(w, it.key);
    }
    previous_end(&old);
}

static void walk_items(struct structural_walk *w, const struct structural *s, struct mp list)
{
    struct previous old;
    unsigned i = 0;
    previous_begin(&old, s, w->old);
    for (struct mp_iter it = mp_items(list); s->items && mp_iter_next(&it); i++)
        walk_part(w, s->items, &it, i, &old);
    previous_end(&old);
    if (s->list != STRUCTURAL_ATOMIC) structural_check_list_keys(w, s, list);
}

static void check_value(struct structural_walk *w, const struct structural *s, struct mp v)
{
    if (v.type == MP_NIL && s->nullable) return;
    bool fits = type_fits(s->type, v);
    w->matches += structural_count_checks(s, v, fits);
    if (!fits) report_wrong_type(w, type_name(s->type), v);
    if (s->rules) structural_check_rules(w, s, v);
    if (v.type == MP_MAP) {
        if (s->embedded) structural_check_embedded(w, v);
        walk_fields(w, s, v);
    } else if (v.type == MP_ARRAY) {
        walk_items(w, s, v);
    }
}

/* Finds the same errors as check_value in a value without a previous one, but in another order and without paths. A
 * container is checked after its parts, so that no separate pass has to find its end. */
static void check_next(struct structural_walk *w, const struct structural *s, struct mp_cursor *c)
{
    const char *start = c->p;
    struct mp v, key;
    if (!s || !structural_charge_work(w, 1)) {
        mp_skip(c, 1);
        return;
    }
    if (!mp_step(c, &v) || (v.type == MP_NIL && s->nullable)) return;
    work_add(WORK_STEP);
    for (uint32_t i = 0; v.type == MP_ARRAY && i < v.count; i++) check_next(w, s->items, c);
    for (uint32_t i = 0; v.type == MP_MAP && i < v.count; i++) {
        if (!mp_take_short_str(c, &key.s)) mp_next(c, &key);
        const struct structural *below = structural_field(s, key.s);
        if (!below && s->additional_none) report_forbidden_property(w, key.s);
        check_next(w, below, c);
    }
    v.raw = (struct str){start, (size_t)(c->p - start)};
    if (!type_fits(s->type, v)) report_wrong_type(w, type_name(s->type), v);
    if (s->rules) structural_check_rules(w, s, v);
    if (v.type == MP_MAP && s->embedded) structural_check_embedded(w, v);
    if (v.type == MP_ARRAY && s->list != STRUCTURAL_ATOMIC) structural_check_list_keys(w, s, v);
}

void structural_check_value(struct structural_walk *w, const struct structural *s, struct mp v)
{
    size_t before = w->causes->count;
    if (w->omits_paths && w->old.type == MP_END && v.raw.n && w->work <= WORK_MAX) {
        check_next(w, s, &(struct mp_cursor){v.raw.p, v.raw.p + v.raw.n});
        return;
    }
    if (!structural_charge_work(w, 1)) return;
    /* The errors in an unchanged value would be dropped, so it need not be checked. */
    if (w->old.type != MP_END && str_eq(v.raw, w->old.raw)) return;
    check_value(w, s, v);
    if (w->causes->count == before || w->old.type == MP_END || !previous_is_same(s, v, w->old))
        return;
    causes_cut(w->causes, before);
}

static void validate(struct structural_walk *w, const struct structural *s, struct mp doc,
                     const char *path)
{
    structural_check_value(w, s, doc);
    if (w->work > WORK_MAX)
        causes_add(w->causes, "FieldValueInvalid", path,
                   "Invalid value: the schema needs more checks than are allowed");
}

static bool can_have_rules(const struct causes *causes)
{
    static const char *const blocking[] = {"FieldValueNotSupported", "FieldValueRequired",
                                           "FieldValueTooLong", "FieldValueTooMany",
                                           "FieldValueTypeInvalid"};
    for (size_t i = 0; i < causes->count; i++)
        for (size_t k = 0; k < COUNT_OF(blocking); k++)
            if (strcmp(causes->items[i].reason, blocking[k]) == 0) return false;
    return !causes_full(causes);
}

static bool has_duplicates(const struct structural *s, struct mp doc)
{
    struct causes unused = {0};
    struct structural_walk w = {.causes = &unused, .omits_paths = true};
    structural_check_value(&w, s, doc);
    causes_free(&unused);
    buf_free(&w.path);
    return w.has_duplicates;
}

static bool validate_document_at(const struct structural *s, struct mp doc, struct mp old,
                                 const char *path, size_t base_len, struct causes *causes)
{
    size_t before = causes->count;
    struct structural_walk w = {.causes = causes, .old = old, .omits_paths = true};
    buf_puts(&w.path, path);
    validate(&w, s, doc, path);
    /* Most documents are valid, so paths are built only in a second pass, after errors were found. */
    if (causes->count > before) {
        causes_cut(causes, before);
        bool allows = w.has_duplicates && old.type != MP_END && has_duplicates(s, old);
        w = (struct structural_walk){.causes = causes,
                                     .old = old,
                                     .path = w.path,
                                     .base_len = base_len,
                                     .allows_duplicates = allows};
        validate(&w, s, doc, path);
    }
    buf_free(&w.path);
    return w.work <= WORK_MAX && can_have_rules(causes);
}

bool structural_validate(const struct structural *s, struct mp doc, struct mp old, const char *path,
                         struct causes *causes)
{
    return validate_document_at(s, doc, old, path, strlen(path), causes);
}

bool structural_validate_write(const struct structural *s, struct mp doc, struct mp old,
                               bool is_status, struct causes *causes)
{
    static const char *const identity[] = {"apiVersion", "kind"};
    if (is_status) {
        struct structural root = *s;
        root.rules = NULL;
        return validate_document_at(&root, doc, old, "", strlen("status"), causes);
    }
    for (size_t i = 0; old.type != MP_END && i < COUNT_OF(identity); i++) {
        const struct structural_property *p = structural_property(s, str_of(identity[i]));
        struct mp value = p && p->schema->rules ? mp_get(doc, identity[i]) : (struct mp){0};
        if (value.type != MP_END && !previous_has_same_content(s, doc, old))
            validate_document_at(p->schema, value, (struct mp){0}, identity[i], 0, causes);
    }
    return validate_document_at(s, doc, old, "", 0, causes);
}
