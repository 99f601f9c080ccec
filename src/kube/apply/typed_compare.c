/* Finds the differences between two documents. */
#include "kube/apply/typed.h"
#include "proto/codec/lookup.h"

struct compare {
    struct arena *arena;
};

static void compare_value(struct compare *c, struct typed_view v, struct mp before, struct mp after,
                          struct fieldset_node *node);

/* Compares one member of an object or map. `outer` holds the enclosing object before and after the change. A missing
 * value is MP_END. */
static void compare_member(struct compare *c, struct typed_view v, struct str key,
                           const struct mp outer[2], struct mp before, struct mp after,
                           struct fieldset *out)
{
    if (before.raw.n && str_eq(before.raw, after.raw)) return;
    struct typed_view member = view_member(v, key);
    bool present = view_is_always_present(v, member);
    if (present && before.type == MP_END && outer[0].type != MP_END) before.type = MP_NIL;
    if (present && after.type == MP_END && outer[1].type != MP_END) after.type = MP_NIL;
    compare_value(c, member, before, after,
                  fieldset_add(c->arena, out, (struct step){STEP_FIELD, key}));
}

/* Compares the always-present members that neither document lists, because they are created or removed together with
 * their object. */
static void compare_implied(struct compare *c, struct typed_view v, const struct mp outer[2],
                            const struct lookup *old, const struct lookup *new,
                            struct fieldset *out)
{
    bool whole = (outer[0].type == MP_END) != (outer[1].type == MP_END);
    for (unsigned i = 0; whole && v.kind == VIEW_STRUCT && i < v.type->field_count; i++) {
        struct str name = str_of(v.type->fields[i].name);
        bool given = lookup_find(old, name) != LOOKUP_NONE || lookup_find(new, name) != LOOKUP_NONE;
        if (v.type->fields[i].always_present && !given)
            compare_member(c, v, name, outer, (struct mp){0}, (struct mp){0}, out);
    }
}

static void compare_maps(struct compare *c, struct typed_view v, struct mp before, struct mp after,
                         struct fieldset *out)
{
    struct lookup lookup_auto old = lookup_map(before), new = lookup_map(after);
    const struct mp outer[2] = {before, after};
    for (uint32_t i = 0; i < new.count; i++)
        compare_member(c, v, new.items[i].key, outer, lookup_value(&old, new.items[i].key),
                       new.items[i].value, out);
    for (uint32_t i = 0; i < old.count; i++)
        if (lookup_find(&new, old.items[i].key) == LOOKUP_NONE)
            compare_member(c, v, old.items[i].key, outer, old.items[i].value, (struct mp){0}, out);
    compare_implied(c, v, outer, &old, &new, out);
}

/* An index of the elements of a list. Elements with the same step are chained, starting from the first one. */
struct elements {
    struct lookup steps;
    /* For each element, the index of the next one in its chain, or 0 at the end of the chain. */
    uint32_t *next_same;
};

static struct elements compare_index(struct compare *c, struct typed_view v, struct mp list)
{
    struct elements e = {view_index_elements(c->arena, v, list), NULL};
    e.next_same = arena_array(c->arena, uint32_t, e.steps.count + 1);
    for (uint32_t i = 0; i < e.steps.count; i++) {
        uint32_t first = lookup_find(&e.steps, e.steps.items[i].key);
        e.next_same[i] = first == i ? 0 : e.next_same[first];
        if (first != i) e.next_same[first] = i;
    }
    return e;
}

static bool compare_same_chains(const struct elements *old, uint32_t was,
                                const struct elements *new, uint32_t is)
{
    do {
        if (!mp_same(old->steps.items[was].value, new->steps.items[is].value)) return false;
        was = old->next_same[was];
        is = new->next_same[is];
    } while (was && is);
    return !was && !is;
}

/* Several elements with the same step cannot be matched, so together they count as one value
 * without members. */
static void compare_element(struct compare *c, struct typed_view list, const struct elements *old,
                            const struct elements *new, struct fieldset_node *node)
{
    uint32_t was = lookup_find(&old->steps, node->step.text);
    uint32_t is = lookup_find(&new->steps, node->step.text);
    bool were_many = was != LOOKUP_NONE && old->next_same[was];
    bool are_many = is != LOOKUP_NONE && new->next_same[is];
    if (were_many && are_many) {
        if (!compare_same_chains(old, was, new, is)) node->marks = CHANGE_MODIFIED;
        return;
    }
    struct mp before =
        was == LOOKUP_NONE || were_many ? (struct mp){0} : old->steps.items[was].value;
    struct mp after = is == LOOKUP_NONE || are_many ? (struct mp){0} : new->steps.items[is].value;
    if (before.type != MP_END || after.type != MP_END)
        compare_value(c, view_element(list), before, after, node);
    if (were_many) node->marks |= CHANGE_REMOVED;
    if (are_many) node->marks |= CHANGE_ADDED;
}

static void compare_lists(struct compare *c, struct typed_view v, struct mp before, struct mp after,
                          struct fieldset *out)
{
    struct elements old = compare_index(c, v, before), new = compare_index(c, v, after);
    enum step_kind kind = view_step_kind(v);
    for (uint32_t i = 0; i < new.steps.count; i++) {
        struct step step = {kind, new.steps.items[i].key};
        if (lookup_find(&new.steps, step.text) == i)
            compare_element(c, v, &old, &new, fieldset_add(c->arena, out, step));
    }
    for (uint32_t i = 0; i < old.steps.count; i++) {
        struct step step = {kind, old.steps.items[i].key};
        if (lookup_find(&old.steps, step.text) == i &&
            lookup_find(&new.steps, step.text) == LOOKUP_NONE)
            compare_element(c, v, &old, &new, fieldset_add(c->arena, out, step));
    }
    lookup_free(&old.steps);
    lookup_free(&new.steps);
}

/* Go always serializes some fields, so Kubernetes cannot distinguish a missing one from its zero value. Such a missing
 * field arrives here as a value without bytes, and equals zero. An explicit null for a struct still counts as a change,
 * because Go writes an empty struct as {}. */
static bool compare_leaves_differ(struct typed_view v, struct mp before, struct mp after)
{
    if (before.raw.n && after.raw.n) return !mp_same(before, after);
    if (after.raw.n && after.type == MP_NIL && v.kind == VIEW_STRUCT) return true;
    return !view_values_equal(before, after);
}

static void compare_value(struct compare *c, struct typed_view v, struct mp before, struct mp after,
                          struct fieldset_node *node)
{
    bool was = before.type != MP_END, is = after.type != MP_END;
    enum view_kind kind = view_kind_of_both(v, before, after);
    bool leaf = kind == VIEW_LEAF || (view_is_empty(v, before) && view_is_empty(v, after));
    if (!was || !is)
        node->marks = is ? CHANGE_ADDED : CHANGE_REMOVED;
    else if (leaf && compare_leaves_differ(v, before, after))
        node->marks = CHANGE_MODIFIED;
    if (leaf || (was && is && str_eq(before.raw, after.raw))) return;
    v.kind = kind;
    if (kind == VIEW_LIST)
        compare_lists(c, v, before, after, &node->children);
    else
        compare_maps(c, v, before, after, &node->children);
}

struct fieldset typed_compare(struct arena *a, const struct type *type, struct mp before,
                              struct mp after)
{
    struct compare c = {a};
    struct fieldset out = {0};
    /* A new object is compared with an empty one. */
    if (before.type == MP_END) before.type = MP_NIL;
    compare_maps(&c, view_root_for_owners(type), before, after, &out);
    fieldset_finish(a, &out);
    return out;
}
