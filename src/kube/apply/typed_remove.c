/* Removes fields from a document. */
#include "kube/apply/typed.h"

struct removal {
    struct arena *arena;
    enum emptied_form emptied;
};

static void removal_value(const struct removal *r, struct typed_view v, struct mp value,
                          const struct fieldset *set, struct buf *out);

static const struct fieldset *removal_below(const struct fieldset_node *node)
{
    static const struct fieldset none;
    return node ? &node->children : &none;
}

/* Returns whether the object keeps an always-present member after the removal. Documents omit such members when they
 * are zero, but an object that keeps one is not empty. */
static bool removal_leaves_implied(struct typed_view v, const struct fieldset *set)
{
    for (unsigned i = 0; v.kind == VIEW_STRUCT && i < v.type->field_count; i++) {
        const struct field *f = &v.type->fields[i];
        if (!f->always_present) continue;
        const struct fieldset_node *node =
            fieldset_find(set, (struct step){STEP_FIELD, str_of(f->name)});
        if (!node || !node->marks) return true;
    }
    return false;
}

/* Appends the map without the members of `set`, and returns whether it has any members left. */
static bool removal_map(const struct removal *r, struct typed_view v, struct mp map,
                        const struct fieldset *set, struct buf *out)
{
    size_t mark = mp_begin(out);
    uint32_t pairs = 0;
    mp_each(it, map) {
        const struct fieldset_node *node = fieldset_find(set, (struct step){STEP_FIELD, it.key});
        if (node && node->marks) continue;
        mp_put_str(out, it.key);
        removal_value(r, view_member(v, it.key), it.value, removal_below(node), out);
        pairs++;
    }
    mp_end_map(out, mark, pairs);
    return pairs || removal_leaves_implied(v, set);
}

/* Appends the list without the elements in `set`, and returns whether it has any elements left. */
static bool removal_list(const struct removal *r, struct typed_view v, struct mp list,
                         const struct fieldset *set, struct buf *out)
{
    size_t mark = mp_begin(out);
    uint32_t count = 0;
    mp_each(it, list) {
        const struct fieldset_node *node =
            fieldset_find(set, view_element_step(r->arena, v, it.value));
        if (node && node->marks) continue;
        removal_value(r, view_element(v), it.value, removal_below(node), out);
        count++;
    }
    mp_end_array(out, mark, count);
    return count;
}

static void removal_value(const struct removal *r, struct typed_view v, struct mp value,
                          const struct fieldset *set, struct buf *out)
{
    v.kind = view_kind_of(v, value);
    if (!set->count || v.kind == VIEW_LEAF) {
        mp_put(out, value);
        return;
    }
    size_t before = out->len;
    bool has_members = v.kind == VIEW_LIST ? removal_list(r, v, value, set, out)
                                           : removal_map(r, v, value, set, out);
    if (has_members || r->emptied == EMPTIED_STAYS || v.depth == 0) return;
    out->len = before;
    mp_put_nil(out);
}

void typed_remove(const struct type *type, struct mp doc, const struct fieldset *set,
                  enum emptied_form emptied, struct buf *out)
{
    struct removal r = {arena_new(), emptied};
    removal_value(&r, view_root_for_owners(type), doc, set, out);
    arena_free(r.arena);
}
