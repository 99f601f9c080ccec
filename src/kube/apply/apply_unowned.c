#include "kube/apply/apply_unowned.h"

#include "proto/codec/lookup.h"

/* --- fields that the cluster has written --- */

static bool key_is_of_kubernetes(struct str key)
{
    static const struct str domain = STR("kubernetes.io/");
    return key.n && memmem(key.p, key.n, domain.p, domain.n);
}

static struct fieldset unowned_in_metadata(struct arena *a, const struct fieldset *metadata)
{
    struct fieldset out = {0};
    for (uint32_t i = 0; i < metadata->count; i++) {
        const struct fieldset_node *node = &metadata->nodes[i];
        bool all =
            str_is(node->step.text, "finalizers") || str_is(node->step.text, "ownerReferences");
        struct fieldset *members = &fieldset_add(a, &out, node->step)->children;
        for (uint32_t k = 0; k < node->children.count; k++) {
            const struct fieldset_node *member = &node->children.nodes[k];
            if (all || key_is_of_kubernetes(member->step.text))
                fieldset_add(a, members, member->step)->marks = FIELDSET_MEMBER;
        }
    }
    return out;
}

struct fieldset unowned_written_by_cluster(const struct prune *p, struct mp merged)
{
    const struct writer *w = &p->apply->writer;
    struct fieldset all = typed_fields_stored(p->arena, w->type, merged), out = {0};
    bool built_in = w->served && !w->served->kind->custom;
    for (uint32_t i = 0; i < all.count; i++) {
        const struct fieldset_node *node = &all.nodes[i];
        if (str_is(node->step.text, "metadata"))
            fieldset_add(p->arena, &out, node->step)->children =
                unowned_in_metadata(p->arena, &node->children);
        else if (str_is(node->step.text, "status") && built_in)
            fieldset_add(p->arena, &out, node->step)->children = node->children;
    }
    fieldset_finish(p->arena, &out);
    return fieldset_without(p->arena, &out, p->last);
}

/* --- empty objects that an older version stored without an owner --- */

struct replacement {
    struct arena *arena;
    /* The object is a custom resource, whose schema does not say which members are alternatives. */
    bool custom;
};

static struct fieldset replaced_below(const struct replacement *r, struct typed_view v,
                                      struct mp live, struct mp config,
                                      const struct fieldset *last);

static bool adds_an_object(const struct lookup *live, const struct lookup *config)
{
    for (uint32_t i = 0; i < config->count; i++)
        if (config->items[i].value.type == MP_MAP &&
            lookup_find(live, config->items[i].key) == LOOKUP_NONE)
            return true;
    return false;
}

static struct fieldset replaced_in_map(const struct replacement *r, struct typed_view v,
                                       struct mp live, struct mp config,
                                       const struct fieldset *last)
{
    struct lookup lookup_auto old = lookup_map(live), new = lookup_map(config);
    struct fieldset out = {0};
    bool has_alternatives = r->custom || (v.field && v.field->patch_replace_keys);
    bool replaces = has_alternatives && adds_an_object(&old, &new);
    for (uint32_t i = 0; i < old.count; i++) {
        struct step step = {STEP_FIELD, old.items[i].key};
        struct mp was = old.items[i].value, is = lookup_value(&new, step.text);
        const struct fieldset_node *applied = fieldset_find(last, step);
        if (replaces && is.type == MP_END && was.type == MP_MAP && !was.count)
            fieldset_add(r->arena, &out, step)->marks = FIELDSET_MEMBER;
        else if (applied && was.type == is.type)
            fieldset_add(r->arena, &out, step)->children =
                replaced_below(r, view_member(v, step.text), was, is, &applied->children);
    }
    return out;
}

static struct fieldset replaced_in_list(const struct replacement *r, struct typed_view v,
                                        struct mp live, struct mp config,
                                        const struct fieldset *last)
{
    struct lookup lookup_auto old = view_index_elements(r->arena, v, live);
    struct fieldset out = {0};
    mp_each(it, config) {
        struct step step = view_element_step(r->arena, v, it.value);
        const struct fieldset_node *applied = fieldset_find(last, step);
        if (applied)
            fieldset_add(r->arena, &out, step)->children = replaced_below(
                r, view_element(v), lookup_value(&old, step.text), it.value, &applied->children);
    }
    return out;
}

static struct fieldset replaced_below(const struct replacement *r, struct typed_view v,
                                      struct mp live, struct mp config, const struct fieldset *last)
{
    v.kind = view_kind_of(v, live);
    if (v.kind == VIEW_LEAF || str_eq(live.raw, config.raw)) return (struct fieldset){0};
    /* Only empty objects are replaced, and they are encoded as this byte. */
    if (!live.raw.n || !memchr(live.raw.p, 0x80, live.raw.n)) return (struct fieldset){0};
    return v.kind == VIEW_LIST ? replaced_in_list(r, v, live, config, last)
                               : replaced_in_map(r, v, live, config, last);
}

struct fieldset unowned_replaced(const struct prune *p)
{
    const struct apply *in = p->apply;
    struct replacement r = {p->arena, in->writer.served && in->writer.served->kind->custom};
    struct fieldset out =
        replaced_below(&r, view_root_for_owners(in->writer.type), in->live, in->config, p->last);
    fieldset_finish(p->arena, &out);
    return out;
}
