/* Operations on field sets that depend on the schema. */
#include "kube/apply/typed.h"

static struct typed_view sets_below(struct typed_view v, struct step step)
{
    return v.kind == VIEW_LIST ? view_element(v) : view_member(v, step.text);
}

static struct fieldset sets_with_parents(struct arena *a, struct typed_view v,
                                         const struct fieldset *set)
{
    struct fieldset out = {.count = set->count, .cap = set->count};
    if (!set->count) return out;
    out.nodes = arena_array(a, struct fieldset_node, set->count);
    for (uint32_t i = 0; i < set->count; i++) {
        struct fieldset_node node = set->nodes[i];
        if (node.children.count) {
            if (view_declares(v, node.step.text)) node.marks = FIELDSET_MEMBER;
            node.children = sets_with_parents(a, sets_below(v, node.step), &node.children);
        }
        out.nodes[i] = node;
    }
    return out;
}

struct fieldset typed_with_parents(struct arena *a, const struct type *type,
                                   const struct fieldset *set)
{
    return sets_with_parents(a, view_root_for_owners(type), set);
}

static void sets_collapse(struct typed_view v, struct fieldset *set)
{
    for (uint32_t i = 0; i < set->count; i++) {
        struct fieldset_node *node = &set->nodes[i];
        if (!node->children.count) continue;
        struct typed_view below = sets_below(v, node->step);
        if (below.kind == VIEW_LEAF)
            *node = (struct fieldset_node){.step = node->step, .marks = FIELDSET_MEMBER};
        else
            sets_collapse(below, &node->children);
    }
}

void typed_collapse_atomic(const struct type *type, struct fieldset *set)
{
    sets_collapse(view_root_for_owners(type), set);
}
