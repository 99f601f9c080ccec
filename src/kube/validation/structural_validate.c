/* Walks a document along its structural schema and checks the type of each value. */
#include "kube/validation/structural_internal.h"

#include "base/mem.h"
#include "kube/structural/previous.h"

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

static void walk_part(struct structural_walk *w, const struct structural *s, struct mp v,
                      struct mp old)
{
    struct mp around = w->old;
    w->old = old;
    structural_check_value(w, s, v);
    w->old = around;
}

static void walk_fields(struct structural_walk *w, const struct structural *s, struct mp map)
{
    struct previous old;
    previous_begin(&old, s, w->old);
    for (struct mp_iter it = mp_items(map); mp_iter_next(&it);) {
        const struct structural_property *p = structural_property(s, it.key);
        const struct structural *below = p ? p->schema : s->additional;
        if (!below) continue;
        size_t mark = path_field(&w->path, it.key);
        walk_part(w, below, it.value, previous_of(&old, &it));
        path_cut(&w->path, mark);
    }
    previous_end(&old);
}

static void walk_items(struct structural_walk *w, const struct structural *s, struct mp list)
{
    struct previous old;
    unsigned i = 0;
    previous_begin(&old, s, w->old);
    for (struct mp_iter it = mp_items(list); s->items && mp_iter_next(&it); i++) {
        size_t mark = path_index(&w->path, i);
        walk_part(w, s->items, it.value, previous_of(&old, &it));
        path_cut(&w->path, mark);
    }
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

void structural_check_value(struct structural_walk *w, const struct structural *s, struct mp v)
{
    size_t before = w->causes->count;
    if (!structural_charge_work(w, 1)) return;
    check_value(w, s, v);
    if (w->causes->count == before || w->old.type == MP_END || !mp_same(v, w->old)) return;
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

bool structural_validate(const struct structural *s, struct mp doc, struct mp old, const char *path,
                         struct causes *causes)
{
    size_t before = causes->count;
    struct structural_walk w = {.causes = causes};
    buf_puts(&w.path, path);
    validate(&w, s, doc, path);
    /* Most updates are valid, so the comparison with the old document runs only in a second pass, after errors were
     * found. */
    if (causes->count > before && old.type != MP_END) {
        causes_cut(causes, before);
        w = (struct structural_walk){.causes = causes, .old = old, .path = w.path};
        validate(&w, s, doc, path);
    }
    buf_free(&w.path);
    return w.work <= WORK_MAX && can_have_rules(causes);
}
