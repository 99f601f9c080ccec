#include "client/compare/pairs.h"

#include "base/mem.h"
#include "client/compare/comparable.h"
#include "client/drift/compare.h"
#include "client/past/moment.h"
#include "kube/apply/difference.h"
#include "kube/manifest/secret_digest.h"
#include "proto/schema/schema.h"

void pair_list_put_object(const char *resource, struct mp object, struct record_list *out)
{
    buf_auto struct buf stripped = BUF_INIT;
    struct mp metadata = mp_get(object, "metadata");
    comparable_put(resource, object, &stripped);
    record_list_add(out, RECORD(FIELD_TEXT("resource", resource), FIELD_COPY("namespace", metadata),
                                FIELD_COPY("name", metadata), FIELD_VALUE("object", &stripped)));
}

static void put_pair_key(struct str resource, struct str ns, struct str name, struct buf *key)
{
    buf_printf(key, "%.*s/%.*s/%.*s", STR_ARGS(resource), STR_ARGS(ns), STR_ARGS(name));
}

static struct object_pair *find_or_add(struct pair_list *l, int side, struct mp item)
{
    buf_auto struct buf key = BUF_INIT;
    struct str resource = mp_str(mp_get(item, "resource")), ns = mp_str(mp_get(item, "namespace")),
               name = mp_str(mp_get(item, "name"));
    bool has_one_namespace = *l->ns[side],
         is_that_namespace = str_is(resource, "namespaces") && str_is(name, l->ns[side]);
    put_pair_key(resource, has_one_namespace ? STR("") : ns, is_that_namespace ? STR("") : name,
                 &key);
    struct object_pair *p = map_get(&l->by_key, key.data, key.len);
    if (p) return p;
    p = arena_new_of(l->memory, struct object_pair);
    p->resource = arena_text(l->memory, resource);
    p->is_namespaced = ns.n;
    for (int k = 0; k < SIDES; k++) {
        p->ns[k] = has_one_namespace && ns.n ? l->ns[k] : arena_text(l->memory, ns);
        p->name[k] = is_that_namespace ? l->ns[k] : arena_text(l->memory, name);
    }
    map_put(&l->by_key, arena_text(l->memory, buf_str(&key)), key.len, p);
    // NOLINTNEXTLINE(bugprone-sizeof-expression)
    mem_grow(l->items, l->count, l->cap, 64);
    return l->items[l->count++] = p;
}

void pair_list_add(struct pair_list *l, int side, struct mp items)
{
    if (!l->memory) l->memory = arena_new();
    mp_each(it, items) find_or_add(l, side, it.value)->objects[side] = mp_get(it.value, "object");
}

struct object_pair *pair_list_find(const struct pair_list *l, const char *resource, struct str name)
{
    buf_auto struct buf key = BUF_INIT;
    put_pair_key(str_of(resource), STR(""), name, &key);
    return map_get(&l->by_key, key.data, key.len);
}

/* --- differences --- */

static bool is_one_sided(const struct object_pair *p)
{
    return p->objects[0].type == MP_END || p->objects[1].type == MP_END;
}

struct pair_walk {
    struct pair_list *list;
    struct object_pair *pair;
};

/* A digest depends on the recorder's key and on the namespace, so it may stand for any value but an empty one. */
static bool may_be_equal(struct mp a, struct mp b)
{
    if (a.type == MP_END || b.type == MP_END) return false;
    if (!secret_digest_is_in(a.raw) && !secret_digest_is_in(b.raw)) return mp_same(a, b);
    if (a.type == MP_STR || b.type == MP_STR) return !mp_is(a, "") && !mp_is(b, "");
    if (a.type != b.type || a.count != b.count) return false;
    for (struct mp_iter i = mp_items(a), k = mp_items(b); mp_iter_next(&i) && mp_iter_next(&k);)
        if (!may_be_equal(i.value, i.map ? mp_get_str(b, i.key) : k.value)) return false;
    return true;
}

static void add_row(void *ctx, const struct difference *d)
{
    struct pair_walk *w = ctx;
    struct object_pair *p = w->pair;
    if (may_be_equal(d->before, d->after)) {
        p->lacks_values[0] |= secret_digest_is_in(d->before.raw);
        p->lacks_values[1] |= secret_digest_is_in(d->after.raw);
        return;
    }
    mem_grow(p->rows, p->row_count, p->row_cap, 4);
    p->rows[p->row_count++] = (struct pair_row){.path = arena_text(w->list->memory, d->path),
                                                .values = {d->before, d->after}};
}

static void compare_pair(struct pair_list *l, struct object_pair *p)
{
    struct pair_walk w = {.list = l, .pair = p};
    const struct kind_version *version = NULL;
    const struct object_pair *ns =
        p->is_namespaced ? pair_list_find(l, "namespaces", *l->ns[0] ? STR("") : str_of(p->ns[0]))
                         : NULL;
    if (ns && ns->is_selected && is_one_sided(ns)) return;
    if (is_one_sided(p)) {
        add_row(&w, &(struct difference){.before = p->objects[0], .after = p->objects[1]});
        return;
    }
    kind_by_gvk(mp_str(mp_get(p->objects[0], "apiVersion")), mp_str(mp_get(p->objects[0], "kind")),
                &version);
    difference_each(version ? version->type : NULL, p->objects[0], p->objects[1], add_row, &w);
}

static int order_pairs(const void *a, const void *b)
{
    const struct object_pair *one = *(struct object_pair *const *)a,
                             *other = *(struct object_pair *const *)b;
    int order = strcmp(one->ns[0], other->ns[0]);
    if (!order) order = strcmp(one->resource, other->resource);
    return order ? order : strcmp(one->name[0], other->name[0]);
}

void pair_list_compare(struct pair_list *l)
{
    if (l->count) qsort(l->items, l->count, sizeof(struct object_pair *), order_pairs);
    for (size_t i = 0; i < l->count; i++)
        if (l->items[i]->is_selected) compare_pair(l, l->items[i]);
}

struct mp pair_find_change(const struct object_pair *p, const struct pair_row *row, int side,
                           struct mp changes)
{
    if (p->objects[side].type == MP_END) return find_last_deletion(changes);
    mp_each(it, changes)
        if (mp_is(mp_get(it.value, "change"), "Created") ||
            drift_change_touches(it.value, str_of(row->path)))
            return it.value;
    return (struct mp){0};
}

/* --- records --- */

static void add_side(const struct object_pair *p, const struct pair_row *row, int side,
                     const char *cluster, struct record_list *out)
{
    struct mp value = row->values[side], change = row->changes[side];
    /* Deployment tools copy whole manifests into annotations, so those of a Secret are hidden too. */
    bool is_secret = !strcmp(p->resource, "secrets") && strcmp(row->path, "type") != 0 &&
                     !str_starts(str_of(row->path), "metadata.labels");
    bool shows_value = value.type != MP_END && *row->path;
    record_list_add(out, RECORD(FIELD_TEXT("cluster", cluster),
                                FIELD_BOOL("exists", value.type != MP_END),
                                FIELD_IF(shows_value, is_secret ? FIELD_TEXT("value", "(hidden)")
                                                                : FIELD_VALUE("value", value)),
                                FIELD_OTHERS(change)));
}

void pair_add_record(const struct object_pair *p, const char *const names[SIDES],
                     struct record_list *out)
{
    record_list_auto struct record_list fields = {0};
    for (size_t i = 0; i < p->row_count; i++) {
        const struct pair_row *row = &p->rows[i];
        record_list_auto struct record_list sides = {0};
        for (int k = 0; k < SIDES; k++) add_side(p, row, k, names[k], &sides);
        record_list_add(&fields,
                        RECORD(FIELD_TEXT("path", row->path), FIELD_LIST("sides", &sides)));
    }
    record_list_add(out, RECORD(FIELD_TEXT("resource", p->resource),
                                OMIT_EMPTY(FIELD_TEXT("namespace", p->ns[0])),
                                FIELD_TEXT("name", p->name[0]), FIELD_LIST("fields", &fields)));
}

void pair_list_free(struct pair_list *l)
{
    for (size_t i = 0; i < l->count; i++) mem_free(l->items[i]->rows);
    mem_free(l->items);
    map_free(&l->by_key);
    arena_free(l->memory);
}
