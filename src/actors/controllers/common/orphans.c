#include "actors/controllers/common/orphans.h"

#include "kube/selector/required_keys.h"

struct orphan_namespace {
    istr name;
    struct ident_set all;
    struct map labels;     /* Maps "key=value" to its struct orphan_label. */
    int64_t indexed_until; /* `labels` contains the orphans before this position in `all`. */
};

struct orphan_label {
    struct ident_set orphans;
    char text[];
};

static struct orphan_namespace *namespace_find(const struct orphans *index, istr name)
{
    return map_get(&index->namespaces, &name, sizeof name);
}

static void namespace_free(struct orphan_namespace *ns)
{
    struct orphan_label *label;
    for (size_t i = 0; (label = map_next(&ns->labels, &i));) {
        ident_set_clear(&label->orphans);
        mem_free(label);
    }
    map_free(&ns->labels);
    ident_set_clear(&ns->all);
    mem_free(ns);
}

/* Leaves the label's key for ns->labels in `text`. */
static struct orphan_label *label_find(const struct orphan_namespace *ns, struct str key,
                                       struct str value, struct buf *text)
{
    buf_clear(text);
    buf_append(text, key.p, key.n);
    buf_putc(text, '=');
    if (value.n) buf_append(text, value.p, value.n);
    return map_get(&ns->labels, text->data, text->len);
}

static void labels_update(struct orphan_namespace *ns, const struct object *o, int sign)
{
    buf_auto struct buf text = BUF_INIT;
    for (struct mp_iter it = mp_items(object_labels(o)); it.map && mp_iter_next(&it);) {
        struct orphan_label *label = label_find(ns, it.key, mp_str(it.value), &text);
        if (!label) {
            label = mem_zalloc(sizeof *label + text.len);
            memcpy(label->text, text.data, text.len);
            map_put(&ns->labels, label->text, text.len, label);
        }
        ident_set_update(&label->orphans, o->id, sign);
        if (!ident_set_count(&label->orphans)) mem_free(map_del(&ns->labels, text.data, text.len));
    }
}

void orphans_update(struct orphans *index, const struct object *o, int sign)
{
    struct orphan_namespace *ns = namespace_find(index, o->id->ns);
    if (!ns) {
        ns = mem_new(struct orphan_namespace);
        ns->name = o->id->ns;
        map_put(&index->namespaces, &ns->name, sizeof ns->name, ns);
    }
    ident_set_update(&ns->all, o->id, sign);
    if (ident_key(o->id) < ns->indexed_until) labels_update(ns, o, sign);
    if (!ident_set_count(&ns->all))
        namespace_free(map_del(&index->namespaces, &ns->name, sizeof ns->name));
}

bool orphans_exist(const struct orphans *index, istr ns)
{
    return namespace_find(index, ns) != NULL;
}

void orphans_clear(struct orphans *index)
{
    struct orphan_namespace *ns;
    for (size_t i = 0; (ns = map_next(&index->namespaces, &i));) namespace_free(ns);
    map_free(&index->namespaces);
}

/* Returns the first position from `from` on whose orphan has one of the required values. */
static int64_t skip_to_label(const struct orphan_namespace *ns, const struct required_key *r,
                             int64_t from)
{
    buf_auto struct buf text = BUF_INIT;
    int64_t first = IDENT_SET_END;
    for (size_t i = 0; i < r->count; i++) {
        const struct orphan_label *label = label_find(ns, r->key, r->values[i], &text);
        const struct ident_entry *e = label ? ident_set_from(&label->orphans, from) : NULL;
        if (e && e->key < first) first = e->key;
    }
    return first;
}

/* Every required label moves the position forward, so the rarest of them limits the number of steps. */
struct object *orphans_step(struct orphans *index, struct world *w, istr ns,
                            const struct selector *selector, int64_t *position)
{
    struct orphan_namespace *n = namespace_find(index, ns);
    if (!n) {
        *position = IDENT_SET_END;
        return NULL;
    }
    const struct object *unindexed = ident_set_step(&n->all, w, &n->indexed_until);
    if (unindexed) {
        labels_update(n, unindexed, 1);
        return NULL;
    }
    struct required_key r;
    for (size_t at = 0; required_keys_next(selector, &at, &r);)
        if (r.count) *position = skip_to_label(n, &r, *position);
    return ident_set_step(&n->all, w, position);
}
