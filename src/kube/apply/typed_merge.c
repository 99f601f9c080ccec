/* Merges a configuration into a live document. */
#include "kube/apply/typed.h"
#include "proto/codec/lookup.h"

struct merger {
    struct arena *arena;
};

static void merge_value(struct merger *m, struct typed_view v, struct mp live, struct mp config,
                        struct buf *out);

static void merge_maps(struct merger *m, struct typed_view v, struct mp live, struct mp config,
                       struct buf *out)
{
    struct lookup lookup_auto new = lookup_map(config), old = lookup_map(live);
    size_t mark = mp_begin(out);
    uint32_t pairs = 0;
    for (uint32_t i = 0; i < old.count; i++, pairs++) {
        mp_put_str(out, old.items[i].key);
        merge_value(m, view_member(v, old.items[i].key), old.items[i].value,
                    lookup_value(&new, old.items[i].key), out);
    }
    for (uint32_t i = 0; i < new.count; i++) {
        if (lookup_find(&old, new.items[i].key) != LOOKUP_NONE) continue;
        mp_put_str(out, new.items[i].key);
        mp_put(out, new.items[i].value);
        pairs++;
    }
    mp_end_map(out, mark, pairs);
}

/* The two lists that are being merged, and the current position in each. */
struct list_merge {
    struct lookup live, config;
    /* For each index in `live`, whether a later element has the same keys. */
    bool *is_repeated;
    uint32_t live_at, config_at;
    /* The index of the first element of `config`, at or after config_at, that is also in `live`. */
    uint32_t shared_at;
};

static void merge_find_shared(struct list_merge *l)
{
    if (l->shared_at < l->config_at) l->shared_at = l->config_at;
    while (l->shared_at < l->config.count &&
           lookup_find(&l->live, l->config.items[l->shared_at].key) == LOOKUP_NONE)
        l->shared_at++;
}

/* Appends the next element of the configuration, merged with its live counterpart. If several live elements have the
 * same keys, they are replaced instead of merged. */
static void merge_configured_element(struct merger *m, struct typed_view v, struct list_merge *l,
                                     struct buf *out)
{
    const struct lookup_member *wanted = &l->config.items[l->config_at++];
    uint32_t at = lookup_find(&l->live, wanted->key);
    bool merges = at != LOOKUP_NONE && !l->is_repeated[at];
    merge_value(m, view_element(v), merges ? l->live.items[at].value : (struct mp){0},
                wanted->value, out);
    merge_find_shared(l);
}

/* Appends the next element, or skips a live element and returns false. The live list drives the order: an element that
 * only it has is written as soon as it is reached. When it reaches the next shared element, the configuration is
 * written up to that element. Any other shared element is skipped, and is written at its position in the
 * configuration. */
static bool merge_next_element(struct merger *m, struct typed_view v, struct list_merge *l,
                               struct buf *out)
{
    if (l->live_at < l->live.count) {
        const struct lookup_member *live = &l->live.items[l->live_at];
        uint32_t wanted_at = lookup_find(&l->config, live->key);
        if (wanted_at != l->shared_at) {
            if (wanted_at == LOOKUP_NONE) mp_put(out, live->value);
            l->live_at++;
            return wanted_at == LOOKUP_NONE;
        }
        if (wanted_at == l->config_at) l->live_at++;
    }
    merge_configured_element(m, v, l, out);
    return true;
}

static void merge_lists(struct merger *m, struct typed_view v, struct mp live, struct mp config,
                        struct buf *out)
{
    struct list_merge l = {.live = view_index_elements(m->arena, v, live),
                           .config = view_index_elements(m->arena, v, config),
                           .is_repeated = arena_array(m->arena, bool, live.count + 1)};
    for (uint32_t i = 0; i < l.live.count; i++) {
        uint32_t first = lookup_find(&l.live, l.live.items[i].key);
        l.is_repeated[first] = first != i;
    }
    merge_find_shared(&l);
    uint32_t count = 0;
    size_t mark = mp_begin(out);
    while (l.live_at < l.live.count || l.config_at < l.config.count)
        count += merge_next_element(m, v, &l, out);
    mp_end_array(out, mark, count);
    lookup_free(&l.live);
    lookup_free(&l.config);
}

static void merge_value(struct merger *m, struct typed_view v, struct mp live, struct mp config,
                        struct buf *out)
{
    bool many = view_kind_of(v, live) == v.kind && live.count;
    bool silent = config.type == MP_END || (many && view_is_null_collection(v, config));
    if (silent || live.type == MP_END) {
        mp_put(out, silent ? live : config);
        return;
    }
    v.kind = view_kind_of(v, config);
    if (v.kind == VIEW_LEAF || view_kind_of(v, live) != v.kind || str_eq(live.raw, config.raw))
        mp_put(out, config);
    else if (v.kind == VIEW_LIST)
        merge_lists(m, v, live, config, out);
    else
        merge_maps(m, v, live, config, out);
}

void typed_merge(struct typed_view root, struct mp live, struct mp config, struct buf *out)
{
    struct merger m = {arena_new()};
    buf_reserve(out, live.raw.n);
    merge_value(&m, root, live, config, out);
    arena_free(m.arena);
}
