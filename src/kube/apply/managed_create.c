/* Writes the FieldsV1 of a new object in one pass over the document.
 *
 * The result is the same as that of comparing the object with an empty one (typed_compare.c), but no field set is
 * built. Creates are the most frequent writes, and building the set would take most of their time. */
#include "kube/apply/managed_resets.h"
#include "proto/scalar/timefmt.h"

#include <stdlib.h>

struct creating {
    struct arena *arena;
    /* The top-level field that the server resets, such as "status". The creator does not own it. */
    struct str reset;
    struct str spec_fields; /* See struct writer. */
    struct buf out;
};

/* The text of a path step, and the value that the step leads to. */
struct owned {
    struct str text;
    struct mp value;
};

/* Appends the members of a value as FieldsV1. `there` means that the value is always present, so the creator only
 * filled it in and does not own the value itself. */
static bool creating_value(struct creating *c, struct typed_view v, struct mp value, bool there,
                           uint32_t *written);

static int owned_order(const void *x, const void *y)
{
    const struct owned *a = x, *b = y;
    return str_cmp(a->text, b->text);
}

/* Sorts the steps into FieldsV1 order, by insertion because most arrays are short and already sorted. Returns false if
 * a step occurs twice. */
static bool owned_sort(struct owned *all, uint32_t count)
{
    enum { FEW = 24 };
    if (count > FEW) qsort(all, count, sizeof *all, owned_order);
    for (uint32_t i = 1; i < count; i++) {
        struct owned one = all[i];
        uint32_t at = i;
        for (; at && owned_order(&one, &all[at - 1]) < 0; at--) all[at] = all[at - 1];
        if (at && owned_order(&one, &all[at - 1]) == 0) return false;
        all[at] = one;
    }
    return true;
}

/* Appends one step and everything below it, or nothing if the creator owns nothing there. */
static bool creating_member(struct creating *c, enum step_kind kind, struct typed_view v,
                            const struct owned *one, bool there, uint32_t *written)
{
    size_t before = c->out.len;
    uint32_t children = 0;
    step_write((struct step){kind, one->text}, &c->out);
    size_t mark = mp_begin(&c->out);
    bool leaf = view_kind_of_both(v, (struct mp){0}, one->value) == VIEW_LEAF ||
                view_is_empty(v, one->value);
    bool owned = !there || (leaf && !view_values_equal((struct mp){.type = MP_NIL}, one->value));
    if (owned && !leaf) {
        mp_put_z(&c->out, ".");
        mp_put_map(&c->out, 0);
        children++;
    }
    if (!leaf && !creating_value(c, v, one->value, there, &children)) return false;
    mp_end_map(&c->out, mark, children);
    if (owned || children)
        ++*written;
    else
        c->out.len = before;
    return true;
}

/* Adds the always-present fields that the document omits, because they are created together with their object. Returns
 * the new count. */
static uint32_t creating_implied(struct typed_view v, struct mp map, struct owned *all,
                                 uint32_t count)
{
    for (unsigned i = 0; i < v.type->field_count; i++) {
        const struct field *f = &v.type->fields[i];
        if (f->always_present && mp_get(map, f->name).type == MP_END)
            all[count++] = (struct owned){str_of(f->name), {.type = MP_NIL}};
    }
    return count;
}

static bool creating_map(struct creating *c, struct typed_view v, struct mp map, bool there,
                         uint32_t *written)
{
    bool typed = v.kind == VIEW_STRUCT;
    struct mp members = map.type == MP_MAP ? map : (struct mp){0};
    uint32_t most =
        (members.type == MP_MAP ? members.count : 0) + (typed ? v.type->field_count : 0);
    struct owned *all = arena_array(c->arena, struct owned, most + 1);
    uint32_t count = 0;
    mp_each(it, members)
        if (!managed_is_untracked(v, it.key) && (v.depth || !str_eq(it.key, c->reset)))
            all[count++] = (struct owned){it.key, it.value};
    if (typed && !there) count = creating_implied(v, members, all, count);
    bool good = owned_sort(all, count);
    for (uint32_t i = 0; good && i < count; i++) {
        if (!v.depth && c->spec_fields.n && str_is(all[i].text, "spec")) {
            step_write((struct step){STEP_FIELD, all[i].text}, &c->out);
            mp_put_raw(&c->out, c->spec_fields);
            ++*written;
            continue;
        }
        struct typed_view member = view_member(v, all[i].text);
        bool metadata = managed_is_metadata(member);
        if (metadata && all[i].value.type != MP_MAP) continue;
        bool present = there && (metadata || view_is_always_present(v, member));
        good = creating_member(c, STEP_FIELD, member, &all[i], present, written);
    }
    return good;
}

static bool creating_list(struct creating *c, struct typed_view v, struct mp list,
                          uint32_t *written)
{
    struct owned *all = arena_array(c->arena, struct owned, list.count);
    enum step_kind kind = view_step_kind(v);
    uint32_t count = 0;
    mp_each(it, list)
        all[count++] = (struct owned){view_element_step(c->arena, v, it.value).text, it.value};
    bool good = owned_sort(all, count);
    for (uint32_t i = 0; good && i < count; i++)
        good = creating_member(c, kind, view_element(v), &all[i], false, written);
    return good;
}

static bool creating_value(struct creating *c, struct typed_view v, struct mp value, bool there,
                           uint32_t *written)
{
    if (value.type == MP_ARRAY) return creating_list(c, v, value, written);
    return creating_map(c, v, value, there, written);
}

bool managers_track_create(struct managers *m, const struct writer *w, struct mp doc)
{
    struct creating c = {
        .arena = m->arena, .reset = str_of(managed_reset_paths(w)), .spec_fields = w->spec_fields};
    uint32_t written = 0;
    buf_reserve(&c.out, doc.raw.n);
    size_t mark = mp_begin(&c.out);
    bool good = creating_map(&c, view_root_for_owners(w->type), doc, true, &written);
    if (good && written) {
        mp_end_map(&c.out, mark, written);
        struct manager *self = managers_find_or_add(m, w, false);
        manager_set_time(m->arena, self, w->now_s);
        self->encoded = (struct str){arena_text(m->arena, buf_str(&c.out)), c.out.len};
    }
    buf_free(&c.out);
    return good;
}
