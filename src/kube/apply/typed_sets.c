/* Operations on field sets that depend on the schema. */
#include "kube/apply/typed.h"
#include "proto/codec/mp_pairs.h"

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

/* --- reading only what a write touches --- */

/* Reads the header of a map in FieldsV1, and its "." if that is where fieldset_write puts it. */
static bool touched_enter(struct mp_cursor *c, uint32_t *steps, bool *is_member)
{
    static const char dot[] = {'\xa1', '.', '\x80'};
    struct mp head;
    if (!mp_step(c, &head) || head.type != MP_MAP) return false;
    *is_member = (size_t)(c->end - c->p) >= sizeof dot && memcmp(c->p, dot, sizeof dot) == 0;
    if (head.count <= *is_member) return false;
    if (*is_member) c->p += sizeof dot;
    *steps = head.count - *is_member;
    return true;
}

/* Reads a step, which must be in canonical form. */
static bool touched_step(struct arena *a, struct mp_cursor *c, struct step *step)
{
    struct mp key;
    if ((!mp_take_short_str(c, &key.s) && !mp_next(c, &key)) || key.s.n < 2) return false;
    const struct str text = {key.s.p + 2, key.s.n - 2};
    *step = (struct step){STEP_FIELD, text};
    return memcmp(key.s.p, "f:", 2) == 0 ||
           (!step_read(a, key.s, step, NULL) && str_eq(step->text, text));
}

/* Checks the nonempty map at the cursor. Unless `touched` is NULL, it also reads the map into `out`. */
static bool touched_read(struct arena *a, struct typed_view v, struct mp_cursor *c,
                         const struct fieldset *touched, struct fieldset_node *out)
{
    struct step step = {0};
    uint32_t steps;
    bool is_member;
    if (v.kind == VIEW_LEAF || !touched_enter(c, &steps, &is_member)) return false;
    if (touched) {
        out->marks = is_member ? FIELDSET_MEMBER : 0;
        fieldset_reserve(a, &out->children, steps);
    }
    for (uint32_t i = 0; i < steps; i++) {
        const struct step last = step;
        if (!touched_step(a, c, &step) || (i && step_order(last, step) >= 0)) return false;
        struct fieldset_node *node = touched ? fieldset_add(a, &out->children, step) : NULL;
        const char *start = c->p;
        if (touched) node->marks = FIELDSET_MEMBER;
        if (start < c->end && *start == '\x80') { /* An empty map is a member without children. */
            c->p++;
            continue;
        }
        const struct fieldset_node *below = touched ? fieldset_find(touched, step) : NULL;
        if (!touched_read(a, sets_below(v, step), c, below ? &below->children : NULL, node))
            return false;
        if (!touched || below) continue;
        struct str *bytes = arena_new_of(a, struct str);
        *bytes = (struct str){start, (size_t)(c->p - start)};
        node->unparsed = bytes;
    }
    return true;
}

bool typed_read_touched(struct arena *a, const struct type *type, struct mp fields,
                        const struct fieldset *touched, struct fieldset *out)
{
    struct fieldset_node root = {0};
    if (fields.type != MP_MAP) return false;
    struct mp_cursor c = {fields.raw.p, fields.raw.p + fields.raw.n};
    if (!touched_read(a, view_root_for_owners(type), &c, touched, &root)) return false;
    *out = root.children;
    return true;
}
