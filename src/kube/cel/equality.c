#include "kube/cel/equality.h"

#include "base/hash.h"
#include "kube/cel/container.h"
#include "kube/cel/opaque.h"

#include <math.h>

enum { SMALL = 8 }; /* Every index has capacity for at least this many items. */

/* Compares two integers, each of which may be an int or a uint. */
static int compare_integers(struct cel_value a, struct cel_value b)
{
    bool a_negative = a.kind == CEL_INT && a.i < 0, b_negative = b.kind == CEL_INT && b.i < 0;
    if (a_negative != b_negative) return a_negative ? -1 : 1;
    /* Two's complement keeps negative numbers in order when they are compared as unsigned. */
    return (a.u > b.u) - (a.u < b.u);
}

static double as_double(struct cel_value v)
{
    return v.kind == CEL_DOUBLE ? v.d : v.kind == CEL_INT ? (double)v.i : (double)v.u;
}

/* An integer and a double are compared as doubles, so very large integers can compare equal to their neighbors. */
static int compare_numbers(struct cel_value a, struct cel_value b)
{
    if (a.kind != CEL_DOUBLE && b.kind != CEL_DOUBLE) return compare_integers(a, b);
    double x = as_double(a), y = as_double(b);
    return isnan(x) || isnan(y) ? CEL_UNORDERED : (x > y) - (x < y);
}

int cel_compare(struct cel_value a, struct cel_value b)
{
    if (cel_is_number(a) && cel_is_number(b)) return compare_numbers(a, b);
    if (a.kind != b.kind) return CEL_UNORDERED;
    int order;
    switch (a.kind) {
    case CEL_BOOL:
        return a.b - b.b;
    case CEL_STRING:
    case CEL_BYTES:
        order = str_cmp(a.s, b.s);
        return (order > 0) - (order < 0);
    case CEL_DURATION:
        return (a.i > b.i) - (a.i < b.i);
    case CEL_TIMESTAMP:
        order = (a.time.unix_s > b.time.unix_s) - (a.time.unix_s < b.time.unix_s);
        return order ? order : (a.time.ns > b.time.ns) - (a.time.ns < b.time.ns);
    default:
        return CEL_UNORDERED;
    }
}

static bool equal_items(struct cel_run *run, struct cel_value a, struct cel_value b)
{
    struct cel_iter x = cel_items(a), y = cel_items(b);
    while (cel_next(run, &x) && cel_next(run, &y))
        if (!cel_equal(run, x.value, y.value)) return false;
    return true;
}

/* Compares lists of type set or map, which are equal if each item of one has an equal item in the other. */
static bool equal_sets(struct cel_run *run, struct cel_value a, struct cel_value b)
{
    for (struct cel_iter it = cel_items(a); cel_next(run, &it);)
        if (!cel_contains(run, b, it.value)) return false;
    for (struct cel_iter it = cel_items(b); cel_next(run, &it);)
        if (!cel_contains(run, a, it.value)) return false;
    return true;
}

static bool equal_lists(struct cel_run *run, struct cel_value a, struct cel_value b)
{
    if (a.count != b.count) return false;
    bool ordered = (!a.type || a.type->list == CEL_LIST_ATOMIC) &&
                   (!b.type || b.type->list == CEL_LIST_ATOMIC);
    return ordered ? equal_items(run, a, b) : equal_sets(run, a, b);
}

static bool equal_mappings(struct cel_run *run, struct cel_value a, struct cel_value b)
{
    struct cel_value other;
    uint32_t in_a = 0, in_b = 0;
    for (struct cel_iter it = cel_items(a); cel_next(run, &it); in_a++)
        if (!cel_find(run, b, it.key, &other) || !cel_equal(run, it.value, other)) return false;
    if (a.kind == CEL_MAP && b.kind == CEL_MAP) return a.count == b.count;
    for (struct cel_iter it = cel_items(b); cel_next(run, &it);) in_b++;
    return in_a == in_b;
}

bool cel_equal(struct cel_run *run, struct cel_value a, struct cel_value b)
{
    if (!cel_charge_work(run, 1)) return false;
    if (cel_is_number(a) && cel_is_number(b)) return compare_numbers(a, b) == 0;
    if (cel_is_mapping(a) && cel_is_mapping(b)) return equal_mappings(run, a, b);
    if (a.kind != b.kind) return false;
    switch (a.kind) {
    case CEL_NULL:
        return true;
    case CEL_LIST:
        return equal_lists(run, a, b);
    case CEL_STRING:
    case CEL_BYTES:
        return a.s.n == b.s.n && cel_charge_work(run, a.s.n / 16) && str_eq(a.s, b.s);
    case CEL_TYPE:
        return a.type->kind == b.type->kind;
    case CEL_OPTIONAL:
        return a.items && b.items ? cel_equal(run, *a.items, *b.items) : a.items == b.items;
    default:
        return a.kind < CEL_IP ? cel_compare(a, b) == 0 : cel_opaque_equal(a, b);
    }
}

/* Every number is hashed as a double, so that equal numbers of different types have equal hashes. */
static uint64_t hash_number(struct cel_value v)
{
    double d = as_double(v) + 0.0; /* Adding 0.0 turns -0 into 0. */
    return hash_bytes(&d, sizeof d);
}

static uint64_t hash_container(struct cel_run *run, struct cel_value v)
{
    uint64_t sum = v.kind == CEL_LIST;
    /* The hashes are summed, because order is irrelevant for map keys and for lists of type set. */
    for (struct cel_iter it = cel_items(v); cel_next(run, &it);) {
        uint64_t pair[2] = {0, cel_hash(run, it.value)};
        if (v.kind != CEL_LIST) pair[0] = cel_hash(run, it.key);
        sum += hash_bytes(pair, sizeof pair);
    }
    return sum;
}

uint64_t cel_hash(struct cel_run *run, struct cel_value v)
{
    uint64_t time[2] = {(uint64_t)v.time.unix_s, (uint64_t)v.time.ns};
    if (!cel_charge_work(run, 1)) return 0;
    if (cel_is_number(v)) return hash_number(v);
    switch (v.kind) {
    case CEL_BOOL:
        return v.b;
    case CEL_STRING:
    case CEL_BYTES:
        return cel_charge_work(run, v.s.n / 16) ? hash_bytes(v.s.p, v.s.n) : 0;
    case CEL_DURATION:
        return hash_bytes(&v.i, sizeof v.i);
    case CEL_TIMESTAMP:
        return hash_bytes(time, sizeof time);
    case CEL_LIST:
    case CEL_MAP:
    case CEL_OBJECT:
        return hash_container(run, v);
    case CEL_OPTIONAL:
        return v.items ? cel_hash(run, *v.items) + 1 : 0;
    default:
        /* The other kinds are rare in lists, so they share one hash per kind and are compared one by one. */
        return v.kind;
    }
}

struct cel_index *cel_index_new(struct cel_run *run, uint32_t count)
{
    uint32_t size = 2 * SMALL;
    while (size < 2 * (uint64_t)count && size < UINT32_MAX / 2) size *= 2;
    struct cel_index *x = cel_alloc(run, 1, sizeof *x + (size_t)size * sizeof *x->slots);
    if (x) x->mask = size - 1;
    return x;
}

/* Returns the slot of the item that equals `v`, or the free slot where `v` belongs. */
static uint32_t index_slot(struct cel_run *run, const struct cel_index *x,
                           const struct cel_value *items, uint32_t stride, struct cel_value v)
{
    uint32_t at = (uint32_t)cel_hash(run, v) & x->mask;
    while (x->slots[at] && !run->stopped) {
        if (cel_equal(run, items[(size_t)(x->slots[at] - 1) * stride], v)) break;
        at = (at + 1) & x->mask;
    }
    return at;
}

uint32_t cel_index_add(struct cel_run *run, struct cel_index *x, const struct cel_value *items,
                       uint32_t stride, uint32_t next)
{
    uint32_t at = index_slot(run, x, items, stride, items[(size_t)next * stride]);
    if (!x->slots[at]) x->slots[at] = next + 1;
    return x->slots[at] - 1;
}

uint32_t cel_index_find(struct cel_run *run, const struct cel_index *x,
                        const struct cel_value *items, uint32_t stride, struct cel_value v)
{
    uint32_t slot = x->slots[index_slot(run, x, items, stride, v)];
    return slot && !run->stopped ? slot - 1 : UINT32_MAX;
}
