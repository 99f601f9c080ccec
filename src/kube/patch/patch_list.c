/* Applies a strategic merge patch to a list, which is merged either by a merge key or as a set of scalars.
 *
 * An element is identified by the encoded value of its merge key, or in a set by its own encoded value. Elements that
 * appear in the patch or in $setElementOrder take the order that they have there. The remaining elements, which only
 * the server knows, keep their positions relative to the elements that already existed.
 *
 * If the target has no list, or the patch replaces the list, nothing is merged. Every element of the patch then becomes
 * an element of the list, even if several have the same merge key, such as one port number for both TCP and UDP. */
#include "base/mem.h"
#include "kube/patch/patch_strategic.h"
#include "proto/codec/json.h"

#include <assert.h>

struct item {
    /* The encoded value of the element's merge key, or of the whole element in a set of scalars. It has p == NULL if
     * the element lacks the merge key. */
    struct str key;
    struct mp value; /* The old value, or MP_END if the element is new. */
    /* The indices in `patches` of the first and last patch for this element, or LOOKUP_NONE if it has none. */
    uint32_t first, last;
    /* The position in the order that the patch prescribes, or LOOKUP_NONE if the patch does not mention the element. */
    uint32_t rank;
    /* The position among the old elements, or LOOKUP_NONE if the element is new. */
    uint32_t place;
};

struct merge {
    const struct list_patch *list;
    /* The name of the merge key, or NULL if the list is a set of scalars. */
    const char *merge_key;
    struct item *items;
    uint32_t count, cap;
    struct lookup known; /* Maps an element's key to its index in `items`. */
    struct lookup order; /* Maps an element's key to its rank. */
    struct mp *patches;  /* The elements of the patch that are not directives. */
    /* For each entry of `patches`, the index of the next patch for the same item. */
    uint32_t *next;
    uint32_t patch_count;
    bool is_new; /* The list is created or replaced, so no element is merged with another. */
    struct error *err;
};

static struct str merge_key_of(const struct merge *m, struct mp element)
{
    return m->merge_key ? mp_get(element, m->merge_key).raw : element.raw;
}

static void merge_add_item(struct merge *m, struct str key, struct mp value)
{
    mem_grow(m->items, m->count, m->cap, 8);
    m->items[m->count] = (struct item){
        .key = key,
        .value = value,
        .first = LOOKUP_NONE,
        .last = LOOKUP_NONE,
        .rank = LOOKUP_NONE,
        .place = value.type == MP_END ? LOOKUP_NONE : m->count,
    };
    m->count++;
    lookup_add(&m->known, key, value);
}

int strategic_check_key(const struct field *list, struct mp element, struct error *err)
{
    if (!list->merge_key || mp_get(element, list->merge_key).type != MP_END) return 0;
    buf_auto struct buf text = BUF_INIT;
    json_write(element, &text);
    return error_set(err, E_INVALID, "map: %.200s does not contain declared merge key: %s",
                     text.data, list->merge_key);
}

static int merge_check_type(const struct merge *m, struct mp element)
{
    if (!m->merge_key) {
        if (element.type != MP_MAP && element.type != MP_ARRAY) return 0;
        return error_set(m->err, E_INVALID, "cannot merge lists without merge key for %s",
                         m->list->field->name);
    }
    if (element.type != MP_MAP)
        return error_set(m->err, E_INVALID, "each element of %s must be an object",
                         m->list->field->name);
    return 0;
}

/* Classifies each element of the patch as a deletion, a directive to replace the list, or a patch for one element.
 * `deleted` receives the keys of the deletions, and the values of $deleteFromPrimitiveList. */
static int merge_read_patch(struct merge *m, struct lookup *deleted)
{
    struct mp patch = m->list->patch;
    m->patches = mem_alloc((patch.count + 1) * sizeof *m->patches);
    m->next = mem_alloc((patch.count + 1) * sizeof *m->next);
    mp_each(it, patch) {
        enum directive directive = DIRECTIVE_NONE;
        int rc = strategic_directive(it.value, &directive, m->err);
        if (rc) return rc;
        if (directive == DIRECTIVE_REPLACE) {
            m->is_new = true;
            continue;
        }
        rc = merge_check_type(m, it.value);
        if (!rc && directive == DIRECTIVE_DELETE)
            rc = strategic_check_key(m->list->field, it.value, m->err);
        if (rc) return rc;
        if (directive == DIRECTIVE_DELETE)
            lookup_add(deleted, merge_key_of(m, it.value), it.value);
        else
            m->patches[m->patch_count++] = it.value;
    }
    /* The elements of a new list need no key, because nothing is merged with them. */
    for (uint32_t i = 0; i < m->patch_count && !m->is_new; i++) {
        int rc = strategic_check_key(m->list->field, m->patches[i], m->err);
        if (rc) return rc;
    }
    mp_each(it, m->list->deleted) lookup_add(deleted, it.value.raw, it.value);
    return 0;
}

static void merge_read_target(struct merge *m, const struct lookup *deleted)
{
    if (m->is_new) return;
    mp_each(it, m->list->target) {
        struct str key = merge_key_of(m, it.value);
        bool again = !m->merge_key && lookup_find(&m->known, key) != LOOKUP_NONE;
        if (!again && lookup_find(deleted, key) == LOOKUP_NONE) merge_add_item(m, key, it.value);
    }
}

/* Assigns each patch to the existing element with the same key, or to a new element. */
static void merge_place_patches(struct merge *m, const struct lookup *deleted)
{
    for (uint32_t i = 0; i < m->patch_count; i++) {
        struct str key = merge_key_of(m, m->patches[i]);
        if (!m->merge_key && lookup_find(deleted, key) != LOOKUP_NONE) continue;
        uint32_t at = m->is_new ? LOOKUP_NONE : lookup_find(&m->known, key);
        if (at == LOOKUP_NONE) {
            at = m->count;
            merge_add_item(m, key, (struct mp){0});
        }
        assert(m->items);
        struct item *item = &m->items[at];
        m->next[i] = LOOKUP_NONE;
        if (item->first == LOOKUP_NONE)
            item->first = i;
        else
            m->next[item->last] = i;
        item->last = i;
    }
}

/* Checks that the elements of the patch follow the order of $setElementOrder, in which a key can appear more than
 * once. */
static int merge_check_order(const struct merge *m)
{
    uint32_t at = 0;
    for (uint32_t i = 0; i < m->patch_count && m->order.count; i++) {
        struct str key = merge_key_of(m, m->patches[i]);
        while (at < m->order.count && !str_eq(m->order.items[at].key, key)) at++;
        if (at == m->order.count)
            return error_set(m->err, E_INVALID,
                             "the order in patch list %s doesn't match $setElementOrder list",
                             m->list->field->name);
        if (m->list->mode != STRATEGIC_LENIENT) at++;
    }
    return 0;
}

/* Kubernetes finds an element's old position by its key, so equal keys move together. With $setElementOrder, it looks
 * in an array in which new elements have taken the room of deleted ones, so those count as old too. */
static void merge_place_as_kubernetes(struct merge *m)
{
    uint32_t room = m->list->order.type == MP_ARRAY ? m->list->target.count : 0;
    for (uint32_t i = 0; i < m->count; i++)
        if (m->items[i].place != LOOKUP_NONE || i < room)
            m->items[i].place = lookup_find(&m->known, m->items[i].key);
}

static int merge_read_order(struct merge *m)
{
    if (m->list->order.type == MP_ARRAY) {
        mp_each(it, m->list->order) lookup_add(&m->order, merge_key_of(m, it.value), it.value);
        int rc = merge_check_order(m);
        if (rc) return rc;
    } else {
        for (uint32_t i = 0; i < m->patch_count && !m->is_new; i++)
            lookup_add(&m->order, merge_key_of(m, m->patches[i]), m->patches[i]);
    }
    if (m->list->mode == STRATEGIC_EXACT && m->merge_key && !m->is_new)
        merge_place_as_kubernetes(m);
    for (uint32_t i = 0; i < m->count; i++)
        m->items[i].rank = lookup_find(&m->order, m->items[i].key);
    return 0;
}

static int merge_put_item(struct merge *m, const struct item *item, struct buf *out)
{
    struct shape shape = {.fields = m->list->field->type, .mode = m->list->mode};
    if (!m->merge_key || item->first == LOOKUP_NONE) {
        mp_put(out, item->value.type == MP_END ? m->patches[item->first] : item->value);
        return 0;
    }
    struct mp base = item->value;
    buf_auto struct buf step = BUF_INIT;
    int rc = 0;
    for (uint32_t at = item->first; at != LOOKUP_NONE && !rc; at = m->next[at]) {
        struct buf merged = BUF_INIT;
        bool final = m->next[at] == LOOKUP_NONE;
        rc = strategic_map(shape, base, m->patches[at], final ? out : &merged, m->err);
        buf_free(&step);
        step = merged;
        base = mp_read_buf(&step);
    }
    return rc;
}

static int merge_compare_rank(const void *a, const void *b)
{
    const struct item *x = *(const struct item *const *)a, *y = *(const struct item *const *)b;
    if (x->rank != y->rank) return x->rank < y->rank ? -1 : 1;
    if (x->place != y->place) return x->place < y->place ? -1 : 1;
    return x < y ? -1 : x > y;
}

/* Writes the elements that the patch orders, sorted by rank. Each remaining element is written before the first ranked
 * element that it preceded in the old list. */
static int merge_put(struct merge *m, struct buf *out)
{
    const struct item **sorted = mem_alloc(((size_t)m->count + 1) * sizeof(struct item *));
    uint32_t ranked_count = 0;
    int rc = 0;
    for (uint32_t i = 0; i < m->count; i++) {
        sorted[i] = &m->items[i];
        ranked_count += m->items[i].rank != LOOKUP_NONE;
    }
    qsort(sorted, m->count, sizeof(struct item *), merge_compare_rank);
    mp_put_array(out, m->count);
    for (uint32_t ranked = 0, other = ranked_count;
         !rc && (ranked < ranked_count || other < m->count);) {
        bool takes_other =
            ranked == ranked_count || (other < m->count && sorted[ranked]->place != LOOKUP_NONE &&
                                       sorted[other]->place < sorted[ranked]->place);
        rc = merge_put_item(m, sorted[takes_other ? other++ : ranked++], out);
    }
    mem_free(sorted);
    return rc;
}

int strategic_list(const struct list_patch *list, struct buf *out, struct error *err)
{
    struct merge m = {.list = list,
                      .merge_key = list->field->merge_key,
                      .is_new = list->target.type != MP_ARRAY,
                      .err = err};
    struct lookup deleted = {0};
    int rc = merge_read_patch(&m, &deleted);
    if (!rc) {
        merge_read_target(&m, &deleted);
        merge_place_patches(&m, &deleted);
        rc = merge_read_order(&m);
    }
    if (!rc) rc = merge_put(&m, out);
    lookup_free(&deleted);
    lookup_free(&m.known);
    lookup_free(&m.order);
    mem_free(m.items);
    mem_free(m.patches);
    mem_free(m.next);
    return rc;
}
