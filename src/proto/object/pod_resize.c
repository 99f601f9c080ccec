#include "proto/object/pod_resize.h"

#include "base/mem.h"
#include "proto/object/condition.h"
#include "proto/object/edit.h"
#include "proto/record/record.h"
#include "proto/scalar/quantity.h"

const char *const resizable_names[RESIZABLE_COUNT] = {"cpu", "memory"};

static const struct {
    const char *specs, *statuses;
} container_lists[] = {{.specs = "containers", .statuses = "containerStatuses"},
                       {.specs = "initContainers", .statuses = "initContainerStatuses"}};

/* --- comparing --- */

/* A missing map or list equals an empty one. */
static bool same_or_both_empty(struct mp a, struct mp b)
{
    return (!mp_items(a).left && !mp_items(b).left) || mp_same(a, b);
}

static void put_other_amounts(struct mp amounts, struct buf *out)
{
    static const struct edit removed[] = {{"cpu", {0}}, {"memory", {0}}};
    edit_map(amounts, removed, COUNT_OF(removed), out);
}

bool resize_same_resources(struct mp now, struct mp old)
{
    static const char *const parts[] = {"requests", "limits", "claims"};
    struct mp a = mp_get(now, "resources"), b = mp_get(old, "resources");
    for (size_t i = 0; i < COUNT_OF(parts); i++)
        if (!same_or_both_empty(mp_get(a, parts[i]), mp_get(b, parts[i]))) return false;
    return true;
}

bool resize_keeps_other_resources(struct mp now, struct mp old)
{
    static const char *const sides[] = {"requests", "limits"};
    struct mp a = mp_get(now, "resources"), b = mp_get(old, "resources");
    for (size_t i = 0; i < COUNT_OF(sides); i++) {
        buf_auto struct buf of_now = BUF_INIT, of_old = BUF_INIT;
        put_other_amounts(mp_get(a, sides[i]), &of_now);
        put_other_amounts(mp_get(b, sides[i]), &of_old);
        if (!mp_same(mp_read_buf(&of_now), mp_read_buf(&of_old))) return false;
    }
    return same_or_both_empty(mp_get(a, "claims"), mp_get(b, "claims"));
}

bool resize_changes_pod(struct mp spec, struct mp old_spec)
{
    for (size_t i = 0; i < COUNT_OF(container_lists); i++) {
        struct mp_iter now = mp_items(mp_get(spec, container_lists[i].specs));
        struct mp_iter old = mp_items(mp_get(old_spec, container_lists[i].specs));
        while (mp_iter_next(&now) && mp_iter_next(&old))
            if (!resize_same_resources(now.value, old.value)) return true;
    }
    return !resize_same_resources(spec, old_spec);
}

/* --- taking the resources of another version --- */

static void list_resized(struct mp containers, struct mp from, struct record_list *out)
{
    struct mp_iter own = mp_items(containers);
    mp_each(it, from) {
        bool matches =
            mp_iter_next(&own) && mp_same(mp_get(own.value, "name"), mp_get(it.value, "name"));
        record_list_add(out, matches
                                 ? FIELD_EDIT(NULL, own.value, FIELD_COPY("resources", it.value),
                                              FIELD_COPY("resizePolicy", it.value))
                                 : FIELD_VALUE(NULL, it.value));
    }
}

void resize_put_spec(struct mp spec, struct mp from, struct buf *out)
{
    record_list_auto struct record_list mains = {0}, inits = {0};
    list_resized(mp_get(spec, "containers"), mp_get(from, "containers"), &mains);
    list_resized(mp_get(spec, "initContainers"), mp_get(from, "initContainers"), &inits);
    record_write(out, FIELD_EDIT(NULL, spec, FIELD_LIST("containers", &mains),
                                 OMIT_EMPTY(FIELD_LIST("initContainers", &inits)),
                                 FIELD_COPY("resources", from)));
}

/* --- the resources that a pod occupies --- */

struct holding {
    bool infeasible;
    bool differs; /* At least one occupied amount differs from the desired amount. */
};

/* Returns the larger quantity, or the first one if they are equal. A missing quantity is smaller than any other. */
static struct mp larger_quantity(struct mp a, struct mp b)
{
    int64_t x = -1, y = -1;
    (void)quantity_milli(mp_str(a), &x);
    (void)quantity_milli(mp_str(b), &y);
    return y > x ? b : a;
}

/* Appends the requests or the limits that the pod occupies, given the desired, allocated and actual amounts. */
static void put_held_amounts(struct holding *h, struct mp desired, struct mp allocated,
                             struct mp actual, struct buf *out)
{
    struct edit edits[RESIZABLE_COUNT];
    for (unsigned i = 0; i < RESIZABLE_COUNT; i++) {
        const char *name = resizable_names[i];
        struct mp wanted = mp_get(desired, name);
        struct mp held = larger_quantity(mp_get(allocated, name), mp_get(actual, name));
        if (!h->infeasible) held = larger_quantity(wanted, held);
        h->differs |= !str_eq(mp_str(held), mp_str(wanted));
        edits[i] = (struct edit){name, held.raw};
    }
    edit_map(desired, edits, RESIZABLE_COUNT, out);
}

/* Appends a container or a pod spec, with the resources that it occupies according to its status. */
static void put_held(struct holding *h, struct mp owner, struct mp status, struct buf *out)
{
    struct mp desired = mp_get(owner, "resources"), actual = mp_get(status, "resources");
    buf_auto struct buf requests = BUF_INIT, limits = BUF_INIT;
    if (actual.type != MP_MAP) {
        mp_put(out, owner);
        return;
    }
    put_held_amounts(h, mp_get(desired, "requests"), mp_get(status, "allocatedResources"),
                     mp_get(actual, "requests"), &requests);
    put_held_amounts(h, mp_get(desired, "limits"), (struct mp){0}, mp_get(actual, "limits"),
                     &limits);
    record_write(out,
                 FIELD_EDIT(NULL, owner,
                            FIELD_EDIT("resources", desired, FIELD_VALUE("requests", &requests),
                                       FIELD_VALUE("limits", &limits))));
}

/* Appends those totals of a pod's status for which the spec has a pod-level amount in `own`. The others are sums over
 * the containers. The overhead is taken out, because whoever reads the result adds it. */
static void put_own_amounts(struct mp totals, struct mp own, struct mp overhead, struct buf *out)
{
    record_list_auto struct record_list amounts = {0};
    for (unsigned i = 0; i < RESIZABLE_COUNT; i++) {
        const char *name = resizable_names[i];
        struct str total = mp_str(mp_get(totals, name));
        int64_t milli, more = 0;
        buf_auto struct buf text = BUF_INIT;
        if (mp_get(own, name).type == MP_END || !quantity_milli(total, &milli)) continue;
        if (quantity_milli(mp_str(mp_get(overhead, name)), &more) && more > 0 && more <= milli)
            quantity_format_like(milli - more, total, &text);
        record_list_add_pair(&amounts, str_of(name),
                             FIELD_TEXT(NULL, text.len ? buf_str(&text) : total));
    }
    record_write(out, RECORD(FIELD_PAIRS(&amounts)));
}

/* Appends the part of a pod's status that is about its pod-level resources, in the form of a container's status. */
static void put_own_status(struct mp spec, struct mp status, struct buf *out)
{
    struct mp own = mp_get(spec, "resources"), actual = mp_get(status, "resources");
    struct mp overhead = mp_get(spec, "overhead");
    buf_auto struct buf allocated = BUF_INIT, requests = BUF_INIT, limits = BUF_INIT;
    if (own.type != MP_MAP || actual.type != MP_MAP) return;
    put_own_amounts(mp_get(status, "allocatedResources"), mp_get(own, "requests"), overhead,
                    &allocated);
    put_own_amounts(mp_get(actual, "requests"), mp_get(own, "requests"), overhead, &requests);
    put_own_amounts(mp_get(actual, "limits"), mp_get(own, "limits"), overhead, &limits);
    record_write(out, RECORD(FIELD_VALUE("allocatedResources", &allocated),
                             FIELD_MAP("resources", FIELD_VALUE("limits", &limits),
                                       FIELD_VALUE("requests", &requests))));
}

/* Statuses are matched to containers by name rather than by position, because a kubelet sorts them by name. */
static void list_held(struct holding *h, struct mp containers, struct mp statuses,
                      struct record_list *out)
{
    struct map by_name = {0};
    mem_auto struct mp *all = mem_alloc((mp_items(statuses).left + 1) * sizeof *all);
    size_t count = 0;
    for (struct mp_iter it = mp_items(statuses); mp_iter_next(&it); count++) {
        struct str name = mp_str(mp_get(it.value, "name"));
        all[count] = it.value;
        if (name.n) map_put(&by_name, name.p, name.n, &all[count]);
    }
    mp_each(it, containers) {
        buf_auto struct buf held = BUF_INIT;
        struct str name = mp_str(mp_get(it.value, "name"));
        const struct mp *status = name.n ? map_get(&by_name, name.p, name.n) : NULL;
        put_held(h, it.value, status ? *status : (struct mp){0}, &held);
        record_list_add(out, FIELD_VALUE(NULL, &held));
    }
    map_free(&by_name);
}

/* The node's Infeasible verdict applies only to the resources that the node has seen, and not to those of a later
 * resize. */
static bool resize_is_infeasible(const struct object *pod, struct mp spec)
{
    struct mp pending = status_condition(pod->status, CONDITION_RESIZE_PENDING);
    int64_t generation = object_generation(pod);
    return mp_is(mp_get(pending, "reason"), "Infeasible") &&
           mp_i64(mp_get(pending, "observedGeneration"), generation) >= generation &&
           !resize_changes_pod(spec, doc_path(pod->body, "spec"));
}

struct doc *resize_held_body(const struct object *pod, struct doc *body)
{
    struct mp spec = doc_path(body, "spec"), status = doc_root(pod->status.form);
    struct holding h = {.infeasible = resize_is_infeasible(pod, spec)};
    record_list_auto struct record_list mains = {0}, inits = {0};
    struct record_list *lists[] = {&mains, &inits};
    buf_auto struct buf own = BUF_INIT, whole = BUF_INIT, held = BUF_INIT;
    for (size_t i = 0; i < COUNT_OF(container_lists); i++)
        list_held(&h, mp_get(spec, container_lists[i].specs),
                  mp_get(status, container_lists[i].statuses), lists[i]);
    put_own_status(spec, status, &own);
    put_held(&h, spec, own.len ? mp_read_buf(&own) : (struct mp){0}, &whole);
    if (!h.differs) return doc_ref(body);
    record_write(
        &held, FIELD_EDIT(NULL, doc_root(body),
                          FIELD_EDIT("spec", mp_read_buf(&whole), FIELD_LIST("containers", &mains),
                                     OMIT_EMPTY(FIELD_LIST("initContainers", &inits)))));
    return doc_from_buf(&held);
}
