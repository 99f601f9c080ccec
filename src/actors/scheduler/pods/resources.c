#include "actors/scheduler/pods/resources.h"

#include "proto/object/pod.h"
#include "proto/scalar/quantity.h"

void resource_names_init(struct resource_names *names)
{
    *names = (struct resource_names){
        .name = {istr_of("cpu"), istr_of("memory"), istr_of("ephemeral-storage")},
        .count = RESOURCE_FIXED};
}

/* Returns the column of a resource, adding one if the resource is new. Returns -1 if no column is left. */
static int resource_place(struct resource_names *names, struct str name)
{
    for (unsigned i = 0; i < names->count; i++)
        if (str_is(name, names->name[i])) return (int)i;
    if (names->count == RESOURCE_MAX) return -1;
    names->name[names->count] = istr_get(name);
    return (int)names->count++;
}

static int64_t resource_amount(struct mp quantity, bool milli)
{
    int64_t amount = mp_i64(quantity, 0);
    if (quantity.type == MP_STR) {
        bool good =
            milli ? quantity_milli(quantity.s, &amount) : quantity_value(quantity.s, &amount);
        if (!good) return 0;
    } else if (milli && __builtin_mul_overflow(amount, 1000, &amount)) {
        return INT64_MAX;
    }
    return amount < 0 ? 0 : amount;
}

int64_t resource_count(struct mp quantity)
{
    return resource_amount(quantity, false);
}

static int64_t sum_or_most(int64_t a, int64_t b)
{
    int64_t sum;
    return __builtin_add_overflow(a, b, &sum) ? INT64_MAX : sum;
}

struct str resource_row_add(struct resource_names *names, struct mp quantities,
                            struct resource_row *row)
{
    struct str unplaced = {0};
    for (struct mp_iter it = mp_items(quantities); mp_iter_next(&it);) {
        if (str_is(it.key, "pods")) continue; /* The number of pods is tracked separately. */
        int index = resource_place(names, it.key);
        int64_t amount = resource_amount(it.value, index == RESOURCE_CPU);
        if (index >= 0)
            row->amount[index] = sum_or_most(row->amount[index], amount);
        else if (amount && !unplaced.p)
            unplaced = it.key;
    }
    return unplaced;
}

static void resource_row_sum(struct resource_row *row, const struct resource_row *more)
{
    for (unsigned i = 0; i < RESOURCE_MAX; i++)
        row->amount[i] = sum_or_most(row->amount[i], more->amount[i]);
}

static void resource_row_raise(struct resource_row *row, const struct resource_row *to)
{
    for (unsigned i = 0; i < RESOURCE_MAX; i++)
        if (to->amount[i] > row->amount[i]) row->amount[i] = to->amount[i];
}

/* Init containers run one at a time, each alongside the sidecars that started before it. Sidecars keep running
 * alongside the regular containers. */
static struct str resource_row_add_init(struct resource_names *names, struct mp containers,
                                        struct resource_row *row)
{
    struct str unplaced = {0};
    struct resource_row most = {0}, sidecars = {0};
    for (struct mp_iter it = mp_items(containers); mp_iter_next(&it);) {
        struct resource_row one = {0};
        struct str more = resource_row_add(names, mp_path(it.value, "resources.requests"), &one);
        if (more.p) unplaced = more;
        if (container_is_sidecar(it.value)) {
            resource_row_sum(row, &one);
            resource_row_sum(&sidecars, &one);
            one = sidecars;
        } else {
            resource_row_sum(&one, &sidecars);
        }
        resource_row_raise(&most, &one);
    }
    resource_row_raise(row, &most);
    return unplaced;
}

/* Pod-level requests for CPU, memory and huge pages in spec.resources replace the sum of the containers' requests.
 * Other resources keep that sum. */
static void resource_row_of_whole_pod(struct resource_names *names, struct mp requests,
                                      struct resource_row *row)
{
    struct resource_row whole = {0};
    resource_row_add(names, requests, &whole);
    for (struct mp_iter it = mp_items(requests); mp_iter_next(&it);) {
        bool counts =
            str_is(it.key, "cpu") || str_is(it.key, "memory") || str_starts(it.key, "hugepages-");
        int index = counts ? resource_place(names, it.key) : -1;
        if (index >= 0) row->amount[index] = whole.amount[index];
    }
}

struct str resource_row_of_pod(struct resource_names *names, struct mp spec,
                               struct resource_row *row)
{
    struct str unplaced = {0}, more;
    *row = (struct resource_row){0};
    for (struct mp_iter it = mp_items(mp_get(spec, "containers")); mp_iter_next(&it);) {
        more = resource_row_add(names, mp_path(it.value, "resources.requests"), row);
        if (more.p) unplaced = more;
    }
    more = resource_row_add_init(names, mp_get(spec, "initContainers"), row);
    if (more.p) unplaced = more;
    resource_row_of_whole_pod(names, mp_path(spec, "resources.requests"), row);
    more = resource_row_add(names, mp_get(spec, "overhead"), row);
    return more.p ? more : unplaced;
}
