/* Input: JSON with the maps `classes` and `slices`, and a list `claims` of specs, none of which need be valid. An
 * allocation is well-formed, and is found again after it has been occupied and released. A failure has a reason. */
#include "kube/devices/allocate.h"
#include "proto/codec/json.h"

#include <assert.h>

enum { CLAIMS_MAX = 4, CALLS_MAX = 3 };

static void fuzz_objects(struct device_inventory *inv, struct mp objects,
                         void (*set)(struct device_inventory *, struct str, struct doc *))
{
    for (struct mp_iter it = mp_items(objects); it.map && mp_iter_next(&it);) {
        doc_auto struct doc *body =
            it.value.type == MP_MAP ? doc_new(it.value.raw.p, it.value.raw.n) : NULL;
        set(inv, it.key, body);
    }
}

/* Appends the list of allocations, or nothing if the demand does not fit. */
static void fuzz_allocate(struct device_inventory *inv, struct device_demand *demand,
                          uint32_t count, const struct object *node, struct buf *out)
{
    enum device_verdict verdict = DEVICES_UNFINISHED;
    for (int i = 0; i < CALLS_MAX && verdict == DEVICES_UNFINISHED; i++)
        verdict = device_allocate(inv, demand, node).verdict;
    if (verdict != DEVICES_FIT) {
        buf_auto struct buf reason = BUF_INIT;
        device_allocation_explain(inv, &reason);
        assert(reason.len && str_is_utf8(buf_str(&reason)));
        return;
    }
    mp_put_array(out, count);
    for (uint32_t i = 0; i < count; i++) device_allocation_write(inv, i, &node->id->uid, 0, out);
    assert(mp_valid(out->data, out->len));
}

static void fuzz_claims(struct device_inventory *inv, struct mp claims, const struct object *node)
{
    struct buf first buf_auto = BUF_INIT, second buf_auto = BUF_INIT, again buf_auto = BUF_INIT;
    struct mp specs[CLAIMS_MAX] = {0};
    uint32_t count = 0;
    for (struct mp_iter it = mp_items(claims); count < CLAIMS_MAX && mp_iter_next(&it);)
        specs[count++] = it.value;
    struct device_demand *demand = device_demand_new(specs, count);
    fuzz_allocate(inv, demand, count, node, &first);
    if (first.len) {
        for (uint32_t i = 0; i < count; i++)
            device_inventory_occupy(inv, mp_at(mp_read_buf(&first), i));
        fuzz_allocate(inv, demand, count, node, &second);
        for (uint32_t i = 0; i < count; i++)
            device_inventory_release(inv, mp_at(mp_read_buf(&first), i));
        fuzz_allocate(inv, demand, count, node, &again);
        assert(str_eq(buf_str(&first), buf_str(&again)));
    }
    device_demand_free(demand);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    buf_auto struct buf input = BUF_INIT;
    if (json_parse((const char *)data, n, &input, NULL)) return 0;
    struct mp root = mp_read_buf(&input);
    struct object *node = object_new(ident_new(kind_node, NULL, STR("n")), doc_empty(), NULL);
    struct device_inventory *inv = device_inventory_new(NULL, NULL);
    device_inventory_occupy(inv, mp_get(root, "allocation"));
    fuzz_objects(inv, mp_get(root, "classes"), device_inventory_set_class);
    fuzz_objects(inv, mp_get(root, "slices"), device_inventory_set_slice);
    fuzz_claims(inv, mp_get(root, "claims"), node);
    device_inventory_free(inv);
    object_unref(node);
    return 0;
}
