/* The steps of dynamic resource allocation, in which the client acts as a driver or as a scheduler. In a cluster that
 * is not temporary, they use only the nodes and devices that a benchmark has created. */
#include "bench/run/run_internal.h"

#include "base/clock.h"
#include "bench/workload/workload_fields.h"
#include "client/list_pager.h"
#include "kube/devices/allocate.h"
#include "proto/schema/schema.h"

#include <fnmatch.h>

#define RESOURCE_API "/apis/resource.k8s.io/v1"

/* Lists a collection into the run's arena. After a failure, which the client records, there are no items. */
static struct mp_iter list_objects(struct run *r, const char *collection, bool only_ours)
{
    buf_auto struct buf path = BUF_INIT, response = BUF_INIT, packed = BUF_INIT;
    record_list_auto struct record_list items = {0};
    list_pager_auto struct list_pager pager = {0};
    do {
        struct list_page page = {0};
        buf_clear(&path);
        buf_puts(&path, collection);
        list_pager_put_params(&pager, 2000, &path);
        if (only_ours && !r->cluster->temporary)
            session_put_param(&path, "labelSelector", BENCH_LABEL);
        int rc = api_fetch(&r->api, path.data, &response);
        if (!rc && list_pager_take(&pager, mp_read_buf(&response), &page, NULL))
            rc = api_fail(&r->api, E_INVALID, "GET %s: the response is not a list of objects",
                          collection);
        if (rc) return mp_items((struct mp){0});
        mp_each(it, page.items) record_list_add(&items, FIELD_VALUE(NULL, it.value));
    } while (list_pager_has_more(&pager));
    record_write(&packed, FIELD_LIST(NULL, &items));
    return mp_items(settings_keep(r->arena, &packed));
}

static struct str listed_name(struct mp object)
{
    return mp_str(mp_path(object, "metadata.name"));
}

/* --- createResourceDriver --- */

struct published_driver {
    const struct plan_step *step;
    struct pointers nodes;
};

static void publish_slice_next(struct api_task *t)
{
    const struct published_driver *driver = t->job->subject;
    buf_auto struct buf slice = BUF_INIT;
    run_record_creation(t);
    if (t->stage) return;
    workload_resource_slice(driver->step, driver->nodes.items[t->index], &slice);
    run_name(t, mp_read_buf(&slice));
    run_create(t, &slice, NULL, 0);
}

int run_create_driver(struct run *r, const struct plan_step *step)
{
    struct published_driver driver = {.step = step};
    for (struct mp_iter it = list_objects(r, "/api/v1/nodes", true); mp_iter_next(&it);) {
        char *name = arena_text(r->arena, listed_name(it.value));
        if (!fnmatch(step->node_pattern, name, 0)) pointers_add(&driver.nodes, name);
    }
    if (!driver.nodes.count && !r->api.err.code)
        workload_note(&r->result->notes, "no node of the workload matches %s, so %s has no devices",
                      step->node_pattern, step->name);
    int rc = run_in_parallel(r, publish_slice_next, &driver, driver.nodes.count);
    mem_free(driver.nodes.items);
    return rc;
}

/* --- allocResourceClaims --- */

struct claim_allocator {
    struct device_inventory *inventory;
    struct pointers nodes; /* Each node, as a struct object. */
    struct mp *claims;     /* The claims to allocate. */
    size_t claim_count, claim_cap;
    uint64_t random;
};

static void allocator_read_cluster(struct run *r, const char *only_ns, struct claim_allocator *a)
{
    for (struct mp_iter it = list_objects(r, "/api/v1/nodes", true); mp_iter_next(&it);)
        pointers_add(&a->nodes, object_new(ident_new(kind_node, NULL, listed_name(it.value)),
                                           doc_new(it.value.raw.p, it.value.raw.n), NULL));
    for (struct mp_iter it = list_objects(r, RESOURCE_API "/resourceslices", true);
         mp_iter_next(&it);) {
        doc_auto struct doc *body = doc_new(it.value.raw.p, it.value.raw.n);
        device_inventory_set_slice(a->inventory, listed_name(it.value), body);
    }
    for (struct mp_iter it = list_objects(r, RESOURCE_API "/deviceclasses", false);
         mp_iter_next(&it);) {
        doc_auto struct doc *body = doc_new(it.value.raw.p, it.value.raw.n);
        device_inventory_set_class(a->inventory, listed_name(it.value), body);
    }
    for (struct mp_iter it = list_objects(r, RESOURCE_API "/resourceclaims", false);
         mp_iter_next(&it);) {
        struct mp allocation = mp_path(it.value, "status.allocation");
        struct str ns = mp_str(mp_path(it.value, "metadata.namespace"));
        device_inventory_occupy(a->inventory, allocation);
        if (allocation.type == MP_MAP || !run_namespace(r, ns) || (only_ns && !str_is(ns, only_ns)))
            continue;
        mem_grow(a->claims, a->claim_count, a->claim_cap, 64);
        a->claims[a->claim_count++] = it.value;
    }
}

/* Like scheduler_perf, it tries the nodes in random order. The seed is fixed, so all sides get the same cluster. */
static bool allocator_find_node(struct claim_allocator *a, struct device_demand *demand)
{
    for (size_t i = 0; i < a->nodes.count; i++) {
        a->random = a->random * 6364136223846793005ULL + 1442695040888963407ULL;
        size_t other = i + (a->random >> 33) % (a->nodes.count - i);
        struct object *node = a->nodes.items[other];
        a->nodes.items[other] = a->nodes.items[i];
        a->nodes.items[i] = node;
        enum device_verdict verdict = DEVICES_UNFINISHED;
        while (verdict == DEVICES_UNFINISHED)
            verdict = device_allocate(a->inventory, demand, node).verdict;
        if (verdict == DEVICES_FIT) return true;
    }
    return false;
}

/* The claim gets no finalizer, because a controller would otherwise deallocate it for having no pod. */
static void allocate_claim_next(struct api_task *t)
{
    if (t->stage) return;
    struct claim_allocator *a = (struct claim_allocator *)t->job->subject;
    struct mp claim = a->claims[t->index], spec = mp_get(claim, "spec");
    struct str ns = mp_str(mp_path(claim, "metadata.namespace")), name = listed_name(claim);
    struct device_demand *demand = device_demand_new(&spec, 1);
    buf_auto struct buf result = BUF_INIT;
    struct uid uid;
    if (!uid_parse(mp_str(mp_path(claim, "metadata.uid")), &uid)) {
        api_fail(t->job->api, E_INVALID, "the claim %.*s has no valid UID", STR_ARGS(name));
    } else if (allocator_find_node(a, demand)) {
        device_allocation_write(a->inventory, 0, &uid, clock_wall_s(), &result);
        device_inventory_occupy(a->inventory, mp_read_buf(&result));
        api_request(t, "PATCH", 0, RECORD(FIELD_MAP("status", FIELD_VALUE("allocation", &result))),
                    RESOURCE_API "/namespaces/%.*s/resourceclaims/%.*s/status", STR_ARGS(ns),
                    STR_ARGS(name));
    } else {
        if (a->nodes.count) device_allocation_explain(a->inventory, &result);
        api_fail(t->job->api, E_INVALID,
                 "the claim %.*s fits on no node of the workload (%s); add devices, or create "
                 "fewer claims",
                 STR_ARGS(name), result.len ? result.data : "it has none");
    }
    device_demand_free(demand);
}

int run_allocate_claims(struct run *r, const struct plan_step *step)
{
    struct claim_allocator a = {.inventory = device_inventory_new(NULL, NULL)};
    allocator_read_cluster(r, step->ns, &a);
    int rc = run_in_parallel(r, allocate_claim_next, &a, a.claim_count);
    device_inventory_free(a.inventory);
    for (size_t i = 0; i < a.nodes.count; i++) object_unref(a.nodes.items[i]);
    mem_free(a.nodes.items);
    mem_free(a.claims);
    return rc;
}
