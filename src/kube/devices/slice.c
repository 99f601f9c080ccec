/* Compiles a ResourceSlice. */
#include "kube/devices/cache.h"
#include "kube/devices/capacity.h"
#include "kube/devices/pool.h"

static struct device_counters counters_compile(struct arena *memory, struct mp values)
{
    struct mp_iter it = mp_items(values);
    struct device_counters set = {.items = arena_array(memory, struct device_counter, it.left)};
    while (mp_iter_next(&it))
        set.items[set.count++] = (struct device_counter){
            .name = it.key, .spec = it.value, .value = device_amount(mp_get(it.value, "value"))};
    return set;
}

struct device_counter *device_counters_find(const struct device_counters *set, struct str name)
{
    for (uint32_t i = 0; i < set->count; i++)
        if (str_eq(set->items[i].name, name)) return &set->items[i];
    return NULL;
}

static istr node_named_in(struct mp spec)
{
    struct str name = mp_str(mp_get(spec, "nodeName"));
    return name.n ? istr_get(name) : NULL;
}

static struct digest shape_of(const struct device *d)
{
    buf_auto struct buf bytes = BUF_INIT;
    mp_put_str(&bytes, d->slice->driver);
    mp_put_bool(&bytes, d->is_shared);
    mp_put_str(&bytes, mp_get(d->spec, "attributes").raw);
    mp_put_str(&bytes, mp_get(d->spec, "capacity").raw);
    return device_cache_key("device", buf_str(&bytes));
}

static void slice_add_device(struct device_slice *s, struct mp spec)
{
    struct device *d = &s->devices[s->count];
    d->slice = s;
    d->index = s->count++;
    d->spec = spec;
    d->name = mp_str(mp_get(spec, "name"));
    d->node = s->node ? s->node : node_named_in(spec);
    d->is_shared = mp_bool(mp_get(spec, "allowMultipleAllocations"), false);
    d->has_taints = mp_items(mp_get(spec, "taints")).left;
    s->has_binding_conditions |= mp_items(mp_get(spec, "bindingConditions")).left > 0;
    d->shape = shape_of(d);
    if (d->is_shared) d->capacities = counters_compile(s->memory, mp_get(spec, "capacity"));
    mp_each(it, mp_get(spec, "consumesCounters"))
        d->draw_count += mp_items(mp_get(it.value, "counters")).left;
    d->draws = arena_array(s->memory, struct device_draw, d->draw_count);
    if (d->node) return;
    bool is_everywhere = s->is_on_all_nodes || mp_bool(mp_get(spec, "allNodes"), false);
    if (is_everywhere || device_node_selector(d).type == MP_MAP)
        s->network |= device_set_of(d->index);
}

static void slice_compile_devices(struct device_slice *s)
{
    buf_auto struct buf shapes = BUF_INIT;
    struct mp_iter it = mp_items(mp_get(s->spec, "devices"));
    s->devices = arena_array(s->memory, struct device, it.left);
    while (s->count < SLICE_DEVICES_MAX && mp_iter_next(&it)) {
        slice_add_device(s, it.value);
        buf_append(&shapes, &s->devices[s->count - 1].shape, sizeof(struct digest));
    }
    s->shapes = device_cache_key("slice", buf_str(&shapes));
}

static void slice_compile_counters(struct device_slice *s)
{
    struct mp_iter it = mp_items(mp_get(s->spec, "sharedCounters"));
    uint64_t number = it.left ? device_cache_key("counters", s->name).lane[0] : 0;
    s->sets = arena_array(s->memory, struct device_counters, it.left);
    while (mp_iter_next(&it)) {
        struct device_counters *set = &s->sets[s->set_count++];
        *set = counters_compile(s->memory, mp_get(it.value, "counters"));
        set->name = mp_str(mp_get(it.value, "name"));
        for (uint32_t i = 0; i < set->count; i++) set->items[i].number = number++;
    }
}

struct device_slice *device_slice_new(struct str name, struct mp spec)
{
    struct arena *memory = arena_new();
    struct device_slice *s = arena_new_of(memory, struct device_slice);
    s->memory = memory;
    s->spec = mp_whole(arena_text(memory, spec.raw), spec.raw.n);
    s->name = (struct str){arena_text(memory, name), name.n};
    s->driver = mp_str(mp_get(s->spec, "driver"));
    struct mp pool = mp_get(s->spec, "pool");
    s->pool_name = mp_str(mp_get(pool, "name"));
    s->generation = mp_i64(mp_get(pool, "generation"), 0);
    s->pool_size = mp_i64(mp_get(pool, "resourceSliceCount"), 0);
    s->node = node_named_in(s->spec);
    s->node_selector = mp_get(s->spec, "nodeSelector");
    s->is_on_all_nodes = mp_bool(mp_get(s->spec, "allNodes"), false);
    slice_compile_devices(s);
    slice_compile_counters(s);
    return s;
}

void device_slice_free(struct device_slice *slice)
{
    arena_free(slice->memory);
}

int device_slice_compare(const struct device_slice *a, const struct device_slice *b)
{
    int order = a->has_binding_conditions - b->has_binding_conditions;
    if (!order) order = str_cmp(a->driver, b->driver);
    if (!order) order = str_cmp(a->pool_name, b->pool_name);
    return order ? order : str_cmp(a->name, b->name);
}

struct mp device_node_selector(const struct device *d)
{
    struct mp common = d->slice->node_selector;
    return common.type == MP_MAP ? common : mp_get(d->spec, "nodeSelector");
}
