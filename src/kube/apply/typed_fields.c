/* Collects the set of all fields in a document. */
#include "kube/apply/typed.h"
#include "proto/codec/lookup.h"

struct collector {
    struct arena *arena;
    bool allows_duplicates;
    /* The current path, for the error message about duplicate elements. Its length is the depth of the view. */
    struct step path[VIEW_DEPTH_MAX];
    struct error *err;
};

static int collect_value(struct collector *g, struct typed_view v, struct mp value,
                         struct fieldset_node *node);

static int collect_map(struct collector *g, struct typed_view v, struct mp map,
                       struct fieldset *out)
{
    if (map.type == MP_MAP) fieldset_reserve(g->arena, out, map.count);
    int rc = 0;
    for (struct mp_iter it = mp_items(map); !rc && mp_iter_next(&it);) {
        struct step step = {STEP_FIELD, it.key};
        struct fieldset_node *node = fieldset_add(g->arena, out, step);
        bool is_leaf = it.value.type == MP_MAP ? !it.value.count : it.value.type != MP_ARRAY;
        if (is_leaf || !view_declares(v, it.key)) node->marks = FIELDSET_MEMBER;
        if (is_leaf) continue;
        g->path[v.depth] = step;
        rc = collect_value(g, view_member(v, it.key), it.value, node);
    }
    return rc;
}

static int collect_refuse_duplicate(struct collector *g, unsigned depth, struct step step)
{
    buf_auto struct buf path = BUF_INIT, key = BUF_INIT;
    for (unsigned i = 0; i < depth; i++) step_format(g->path[i], &path);
    step_format(step, &key);
    return error_set(g->err, E_INVALID, "%.*s: duplicate entries for key %s",
                     STR_ARGS(buf_str(&path)), key.data);
}

static int collect_list(struct collector *g, struct typed_view v, struct mp list,
                        struct fieldset *out)
{
    struct lookup lookup_auto elements = view_index_elements(g->arena, v, list);
    fieldset_reserve(g->arena, out, list.count);
    int rc = 0;
    for (uint32_t i = 0; !rc && i < elements.count; i++) {
        struct step step = {view_step_kind(v), elements.items[i].key};
        struct fieldset_node *node = fieldset_add(g->arena, out, step);
        uint32_t first = lookup_find(&elements, step.text);
        node->marks = FIELDSET_MEMBER;
        if (first != i) {
            if (!g->allows_duplicates) return collect_refuse_duplicate(g, v.depth, step);
            out->nodes[first].children = (struct fieldset){0};
            continue;
        }
        g->path[v.depth] = step;
        rc = collect_value(g, view_element(v), elements.items[i].value, node);
    }
    return rc;
}

static int collect_value(struct collector *g, struct typed_view v, struct mp value,
                         struct fieldset_node *node)
{
    v.kind = view_kind_of(v, value);
    if (v.kind == VIEW_LEAF) {
        node->marks = FIELDSET_MEMBER;
        return 0;
    }
    return v.kind == VIEW_LIST ? collect_list(g, v, value, &node->children)
                               : collect_map(g, v, value, &node->children);
}

int typed_fields(struct arena *a, const struct type *type, struct mp doc, struct fieldset *out,
                 struct error *err)
{
    struct collector g = {.arena = a, .err = err};
    struct fieldset s = {0};
    int rc = collect_map(&g, view_root_for_owners(type), doc, &s);
    if (rc) return rc;
    fieldset_finish(a, &s);
    *out = s;
    return 0;
}

struct fieldset typed_fields_stored(struct arena *a, const struct type *type, struct mp doc)
{
    struct collector g = {.arena = a, .allows_duplicates = true};
    struct fieldset s = {0};
    collect_map(&g, view_root_for_owners(type), doc, &s);
    fieldset_finish(a, &s);
    return s;
}
