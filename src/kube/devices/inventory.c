#include "kube/devices/attempt.h"

struct device_inventory *device_inventory_new(device_change_fn *changed, void *ctx)
{
    struct device_inventory *inv = mem_new(struct device_inventory);
    inv->changed = changed;
    inv->ctx = ctx;
    device_reach_init(&inv->reach);
    device_selection_init(&inv->selection);
    return inv;
}

void device_inventory_free(struct device_inventory *inv)
{
    void *item;
    if (!inv) return;
    for (size_t i = 0; (item = map_next(&inv->slices, &i));) {
        device_reach_remove(&inv->reach, item);
        device_slice_free(item);
    }
    for (size_t i = 0; (item = map_next(&inv->pools, &i));) device_pool_free(item);
    for (size_t i = 0; (item = map_next(&inv->classes, &i));) mem_free(item);
    map_free(&inv->slices);
    map_free(&inv->pools);
    map_free(&inv->classes);
    taint_rules_free(&inv->rules);
    buf_free(&inv->pool_name);
    device_reach_free(&inv->reach);
    device_selection_free(&inv->selection);
    arena_free(inv->attempt.memory);
    mem_free(inv->attempt.candidates);
    mem_free(inv->attempt.failures);
    mem_free(inv->attempt.dead_ends);
    mem_free(inv->attempt.edges);
    mem_free(inv);
}

static void inventory_report(const struct device_inventory *inv, istr node, bool may_help)
{
    if (inv->changed) inv->changed(inv->ctx, node, may_help);
}

/* Finds or creates a pool. */
static struct device_pool *inventory_pool(struct device_inventory *inv, struct str driver,
                                          struct str name)
{
    struct buf *key = &inv->pool_name;
    buf_clear(key);
    buf_append(key, str_not_null(driver.p), driver.n);
    buf_putc(key, '/');
    buf_append(key, str_not_null(name.p), name.n);
    struct device_pool *pool = map_get(&inv->pools, key->data, key->len);
    if (pool) return pool;
    pool = device_pool_new(buf_str(key));
    map_put(&inv->pools, pool->name, pool->name_len, pool);
    return pool;
}

static void inventory_drop_if_unused(struct device_inventory *inv, struct device_pool *pool)
{
    if (!list_empty(&pool->slices) || pool->uses.count) return;
    map_del(&inv->pools, pool->name, pool->name_len);
    device_pool_free(pool);
}

static bool has_same_spec(struct mp old, const struct doc *body)
{
    return body && str_eq(old.raw, doc_path(body, "spec").raw);
}

void device_inventory_set_slice(struct device_inventory *inv, struct str name, struct doc *body)
{
    struct device_slice *slice = map_get(&inv->slices, name.p, name.n);
    if (slice) {
        if (has_same_spec(slice->spec, body)) return;
        /* A removal can help too, because it can make a pool valid or shrink a request for all devices. */
        inventory_report(inv, slice->pool->node, true);
        map_del(&inv->slices, name.p, name.n);
        device_reach_remove(&inv->reach, slice);
        device_pool_remove(slice);
        inventory_drop_if_unused(inv, slice->pool);
        device_slice_free(slice);
    }
    if (!body) return;
    slice = device_slice_new(name, doc_path(body, "spec"));
    map_put(&inv->slices, slice->name.p, slice->name.n, slice);
    device_pool_add(inventory_pool(inv, slice->driver, slice->pool_name), slice);
    device_reach_add(&inv->reach, slice);
    inventory_report(inv, slice->pool->node, true);
}

void device_inventory_set_class(struct device_inventory *inv, struct str name, struct doc *body)
{
    struct device_class *class = map_get(&inv->classes, name.p, name.n);
    if (class ? has_same_spec(class->spec, body) : !body) return;
    if (class) mem_free(map_del(&inv->classes, name.p, name.n));
    if (body) {
        struct str spec = doc_path(body, "spec").raw;
        class = mem_zalloc(sizeof *class + name.n + spec.n);
        memcpy(class->bytes, name.p, name.n);
        memcpy(class->bytes + name.n, str_not_null(spec.p), spec.n);
        class->spec = mp_whole(class->bytes + name.n, spec.n);
        class->selectors = mp_get(class->spec, "selectors");
        class->config = mp_get(class->spec, "config");
        class->selectors_key = device_cache_key("class", class->selectors.raw);
        map_put(&inv->classes, class->bytes, name.n, class);
    }
    inventory_report(inv, NULL, true);
}

void device_inventory_set_rule(struct device_inventory *inv, struct str name, struct doc *body)
{
    if (taint_rules_set(&inv->rules, name, body)) inventory_report(inv, NULL, true);
}

static void inventory_count_results(struct device_inventory *inv, struct mp allocation, int sign)
{
    mp_each(it, mp_path(allocation, "devices.results")) {
        if (mp_bool(mp_get(it.value, "adminAccess"), false)) continue;
        struct device_pool *pool = inventory_pool(inv, mp_str(mp_get(it.value, "driver")),
                                                  mp_str(mp_get(it.value, "pool")));
        istr node = NULL;
        if (device_pool_count(pool, it.value, sign, &node)) inventory_report(inv, node, sign < 0);
        inventory_drop_if_unused(inv, pool);
    }
}

void device_inventory_occupy(struct device_inventory *inv, struct mp allocation)
{
    inventory_count_results(inv, allocation, 1);
}

void device_inventory_release(struct device_inventory *inv, struct mp allocation)
{
    inventory_count_results(inv, allocation, -1);
}

struct device_counts device_inventory_count(struct device_inventory *inv, istr node,
                                            bool (*has_driver)(struct str))
{
    struct slice_parts parts = device_reach_local(&inv->reach, istr_str(node));
    struct device_counts counts = {0};
    for (uint32_t i = 0; i < parts.count; i++) {
        const struct slice_part *p = &parts.items[i];
        if ((has_driver && !has_driver(p->slice->driver)) || !device_slice_is_usable(p->slice))
            continue;
        counts.total += device_set_size(p->devices);
        counts.free += device_set_size(p->devices & ~p->slice->allocated);
        counts.available += device_set_size(p->devices & ~p->slice->blocked);
    }
    return counts;
}

bool device_inventory_has_network_devices(const struct device_inventory *inv)
{
    return inv->reach.network.count;
}

uint64_t device_inventory_steps(const struct device_inventory *inv)
{
    return inv->steps;
}

void device_inventory_sweep(struct device_inventory *inv)
{
    device_cache_free(&inv->selection.programs);
    device_cache_free(&inv->selection.devices);
}
