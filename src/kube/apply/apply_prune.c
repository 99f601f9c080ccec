#include "kube/apply/apply_prune.h"

#include "kube/apply/apply_unowned.h"
#include "kube/apply/arena_copy.h"
#include "kube/apply/managed_versions.h"

/* A document together with the API version that it is in. */
struct versioned {
    /* The version, or NULL if the writer has none (writer.served). */
    const struct kind_version *version;
    struct mp doc;
};

static const struct type *prune_type(const struct prune *p, const struct kind_version *v)
{
    return v ? v->type : p->apply->writer.type;
}

static struct versioned prune_convert(const struct prune *p, struct versioned from,
                                      const struct kind_version *to)
{
    return (struct versioned){
        to, version_convert(p->arena, &p->apply->writer, from.version, to, from.doc)};
}

/* Returns the union of the fields of all managers that use this version. Merging halves recursively copies each field a
 * logarithmic number of times, whereas adding the managers one by one would copy it once per manager. */
static struct fieldset prune_unite(const struct prune *p, const struct kind_version *version,
                                   const struct manager *managers, uint32_t count)
{
    if (count <= 1) {
        bool fits = count && version_by_name(&p->apply->writer, managers->api_version) == version;
        return fits ? managers->fields : (struct fieldset){0};
    }
    uint32_t half = count / 2;
    struct fieldset first = prune_unite(p, version, managers, half);
    struct fieldset second = prune_unite(p, version, managers + half, count - half);
    return fieldset_combine(p->arena, FIELDSET_UNION, &first, &second);
}

/* Returns the fields that have an owner in this version, together with their enclosing objects. In the applier's
 * version, the fields of the new configuration and those in `also` count as owned too. */
static struct fieldset prune_owned(const struct prune *p, const struct kind_version *version,
                                   const struct fieldset *also)
{
    const struct writer *w = &p->apply->writer;
    struct fieldset owned = {0};
    if (version == w->served) owned = fieldset_combine(p->arena, FIELDSET_UNION, p->config, also);
    struct fieldset managed = prune_unite(p, version, p->managers->items, p->managers->count);
    owned = fieldset_combine(p->arena, FIELDSET_UNION, &owned, &managed);
    return typed_with_parents(p->arena, prune_type(p, version), &owned);
}

static struct fieldset prune_fields(const struct prune *p, struct versioned of)
{
    struct fieldset fields = typed_fields_stored(p->arena, prune_type(p, of.version), of.doc);
    return typed_with_parents(p->arena, prune_type(p, of.version), &fields);
}

/* Returns the fields of `whole` that `rest` lacks, in the version of `whole`. */
static struct fieldset prune_missing(const struct prune *p, struct versioned whole,
                                     struct versioned rest)
{
    struct fieldset all = prune_fields(p, whole);
    struct fieldset left = prune_fields(p, prune_convert(p, rest, whole.version));
    return fieldset_combine(p->arena, FIELDSET_DIFFERENCE, &all, &left);
}

/* Removes the fields in `set`. In a custom resource, Kubernetes leaves null for a collection that was emptied, as it
 * does for built-in kinds, and then rejects its own result as invalid. Logship keeps an empty collection instead. */
static struct versioned prune_remove(const struct prune *p, struct versioned from,
                                     const struct fieldset *set)
{
    buf_auto struct buf left = BUF_INIT;
    bool custom = from.version && from.version->kind->custom;
    typed_remove(prune_type(p, from.version), from.doc, set,
                 custom ? EMPTIED_STAYS : EMPTIED_IS_NULL, &left);
    return (struct versioned){from.version, arena_copy_document(p->arena, &left)};
}

/* Returns `rest` with those fields of `whole` restored that have an owner in the version of `whole`. */
static struct versioned prune_restore_owned(const struct prune *p, struct versioned whole,
                                            struct versioned rest, const struct fieldset *also)
{
    struct fieldset owned = prune_owned(p, whole.version, also);
    struct fieldset missing = prune_missing(p, whole, rest);
    missing = fieldset_combine(p->arena, FIELDSET_DIFFERENCE, &missing, &owned);
    return prune_remove(p, whole, &missing);
}

/* Returns the version of this manager, or NULL if it is unknown or an earlier manager has it too. */
static const struct kind_version *prune_new_version(const struct prune *p, uint32_t index)
{
    const struct manager *all = p->managers->items;
    for (uint32_t i = 0; i < index; i++)
        if (str_eq(all[i].api_version, all[index].api_version)) return NULL;
    return version_by_name(&p->apply->writer, all[index].api_version);
}

/* Removes all fields of the previous configuration, and then restores those that have an owner, version by version. */
static struct versioned prune_keep_owned(const struct prune *p, struct versioned merged,
                                         struct versioned as_before, const struct fieldset *last)
{
    struct fieldset of_cluster = unowned_written_by_cluster(p, merged.doc);
    struct versioned rest = prune_remove(p, as_before, last);
    rest = prune_restore_owned(p, as_before, rest, &of_cluster);
    for (uint32_t i = 0; i < p->managers->count; i++) {
        const struct kind_version *other = prune_new_version(p, i);
        if (other && other != as_before.version)
            rest = prune_restore_owned(p, prune_convert(p, merged, other), rest, &of_cluster);
    }
    return rest;
}

/* Returns whether any field in `last`, the previous configuration, has no owner anymore. Most applies drop no field,
 * and can skip the rest of the pruning. */
static bool prune_is_needed(const struct prune *p, const struct kind_version *version,
                            const struct fieldset *last)
{
    struct fieldset owned = prune_owned(p, version, &(struct fieldset){0});
    return fieldset_combine(p->arena, FIELDSET_DIFFERENCE, last, &owned).count;
}

struct mp apply_prune(const struct prune *p, struct mp merged)
{
    const struct writer *w = &p->apply->writer;
    const struct kind_version *version = version_by_name(w, p->last_version);
    if (fieldset_empty(p->last) || (w->served && !version)) return merged;
    /* The fields that may be removed are those of the previous configuration, and their enclosing objects. */
    struct fieldset last = *p->last;
    if (version == w->served) {
        struct fieldset replaced = unowned_replaced(p);
        last = fieldset_combine(p->arena, FIELDSET_UNION, &last, &replaced);
        if (!fieldset_combine(p->arena, FIELDSET_DIFFERENCE, &last, p->config).count) return merged;
    }
    last = typed_with_parents(p->arena, prune_type(p, version), &last);
    if (!prune_is_needed(p, version, &last)) return merged;
    struct versioned whole = {w->served, merged}, as_before = prune_convert(p, whole, version);
    struct fieldset unowned =
        prune_missing(p, as_before, prune_keep_owned(p, whole, as_before, &last));
    struct fieldset dropped = fieldset_combine(p->arena, FIELDSET_INTERSECTION, &unowned, &last);
    if (fieldset_empty(&dropped)) return merged;
    return prune_convert(p, prune_remove(p, as_before, &dropped), w->served).doc;
}
