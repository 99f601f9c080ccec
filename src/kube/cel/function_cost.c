#include "kube/cel/function_cost.h"

#include "kube/cel/container.h"

#include <math.h>

#define TEXT    0.1  /* The cost of scanning one character of a string. */
#define PATTERN 0.25 /* The cost factor for one character of a regular expression. */
#define ACCESS  350000

uint64_t cel_sum(uint64_t a, uint64_t b)
{
    return a > UINT64_MAX - b ? UINT64_MAX : a + b;
}

uint64_t cel_product(uint64_t a, uint64_t b)
{
    return b && a > UINT64_MAX / b ? UINT64_MAX : a * b;
}

uint64_t cel_scale(uint64_t size, double factor)
{
    double scaled = ceil((double)size * factor);
    return scaled >= 18446744073709551616.0 ? UINT64_MAX : (uint64_t)scaled;
}

static uint64_t smaller(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/* In the worst case, every second character of a selector starts a requirement, which costs a list and a struct. */
static uint64_t selector_cost(uint64_t text)
{
    return cel_sum(10, cel_sum(cel_scale(text, TEXT), cel_product(cel_scale(text, 0.5), 50)));
}

static uint64_t regex_cost(uint64_t text, uint64_t pattern)
{
    return cel_product(cel_scale(cel_sum(text, 1), TEXT), cel_scale(pattern, PATTERN));
}

/* Returns 1 for each number or bool in the value, plus a tenth of the bytes of each string. */
static uint64_t traversal_cost(struct cel_run *run, struct cel_value v)
{
    uint64_t cost = 0;
    if (v.kind == CEL_STRING || v.kind == CEL_BYTES) return v.s.n / 10;
    if (v.kind != CEL_LIST && !cel_is_mapping(v)) return 1;
    for (struct cel_iter it = cel_items(v); cel_next(run, &it) && cel_charge_work(run, 1);) {
        if (v.kind != CEL_LIST) cost += traversal_cost(run, it.key);
        cost += traversal_cost(run, it.value);
    }
    return cost;
}

static uint64_t sort_cost(struct cel_run *run, struct cel_value list)
{
    uint64_t n = list.count;
    double factor = 2;
    if (n && cel_item(run, list, 0).kind == CEL_STRING) factor += TEXT;
    return (uint64_t)((double)(n * n) * factor) + 11;
}

static uint64_t range_cost(const struct cel_value *args, bool range, bool text)
{
    uint64_t size = args[0].range->first.size;
    return cel_scale(2 * size, TEXT) + (range ? cel_scale(size, TEXT) + 1 : 0) +
           (text ? cel_scale(cel_size(args[1]), TEXT) : 0);
}

uint64_t cel_call_cost(struct cel_run *run, enum cel_cost rule, const struct cel_value *args,
                       unsigned count, struct cel_value result)
{
    switch (rule) {
    case CEL_COST_ONE:
    case CEL_COST_SAME:
    case CEL_COST_ADD_LIST:
        return 1;
    case CEL_COST_FALLBACK:
        return 0;
    case CEL_COST_TEXT:
    case CEL_COST_PARSE:
    case CEL_COST_PREFIX:
    case CEL_COST_TO_BYTES:
    case CEL_COST_FROM_BYTES:
    case CEL_COST_QUOTE:
        return cel_scale(cel_size(args[0]), TEXT);
    case CEL_COST_TWICE:
    case CEL_COST_REPLACE:
    case CEL_COST_SPLIT:
        return cel_scale(cel_size(args[0]), 2 * TEXT);
    case CEL_COST_JOIN:
        return cel_scale(cel_size(result), 2 * TEXT);
    case CEL_COST_EQUAL:
        if (args[0].kind >= CEL_IP) return 1;
        return cel_scale(smaller(cel_size(args[0]), cel_size(args[1])), TEXT);
    case CEL_COST_ORDER:
        return cel_scale(smaller(cel_size(args[0]), cel_size(args[1])), TEXT);
    case CEL_COST_ADD_TEXT:
        return cel_scale(cel_size(args[0]) + cel_size(args[1]), TEXT);
    case CEL_COST_CONTAINS:
        return cel_scale(cel_size(args[0]), TEXT) * cel_scale(cel_size(args[1]), TEXT);
    case CEL_COST_REGEX:
    case CEL_COST_FIND:
        return regex_cost(cel_size(args[0]), cel_size(args[1]));
    case CEL_COST_IN_LIST:
        return cel_size(args[1]);
    case CEL_COST_TRAVERSE:
        return traversal_cost(run, args[0]);
    case CEL_COST_SETS:
    case CEL_COST_SETS_BOTH:
        return 1 + cel_size(args[0]) * cel_size(args[1]) * (rule == CEL_COST_SETS ? 1 : 2);
    case CEL_COST_NEW_LIST:
        return cel_size(result) + 11;
    case CEL_COST_FLATTEN:
        return cel_size(args[0]) * (count == 2 ? (uint64_t)args[1].i : 1) + 11;
    case CEL_COST_SORT:
        return sort_cost(run, args[count - 1]);
    case CEL_COST_IN_RANGE:
    case CEL_COST_IN_RANGE_TEXT:
        return range_cost(args, false, rule == CEL_COST_IN_RANGE_TEXT);
    case CEL_COST_RANGE_IN_RANGE:
    case CEL_COST_RANGE_IN_RANGE_TEXT:
        return range_cost(args, true, rule == CEL_COST_RANGE_IN_RANGE_TEXT);
    case CEL_COST_FORMAT_RULE:
        return regex_cost(cel_size(args[1]), 128);
    case CEL_COST_ACCESS:
        return ACCESS;
    case CEL_COST_SELECTOR:
        return selector_cost(cel_size(args[1]));
    }
    return 1;
}

/* Returns the maximum size of the result of replace(), which can be longer than its input. */
static struct cel_sizes replaced(struct cel_sizes text, struct cel_sizes from, struct cel_sizes to)
{
    struct cel_sizes size = {0};
    if (from.min == 0) {
        size.max = cel_sum(cel_product(cel_sum(text.max, 1), to.max), text.max);
    } else if (to.max <= from.min) {
        size.max = text.max;
    } else {
        size.max = cel_product(text.max / from.min + (text.max % from.min > 0), to.max);
    }
    return size;
}

static uint64_t join_estimate(const struct cel_arg_estimate *args, unsigned count,
                              struct cel_sizes *result)
{
    uint64_t items = args[0].size.max;
    uint64_t size = cel_product(items, args[0].has_item ? args[0].item.max : UINT64_MAX);
    if (count > 1 && items) size = cel_sum(size, cel_product(items - 1, args[1].size.max));
    *result = (struct cel_sizes){0, size};
    return cel_scale(size, TEXT);
}

static uint64_t traverse_estimate(const struct cel_arg_estimate *list)
{
    const struct cel_type *item = list->type->kind == CEL_LIST ? list->type->item : NULL;
    if (list->type->kind != CEL_LIST) return cel_scale(list->size.max, TEXT);
    uint64_t each = 1;
    if (item && (item->kind == CEL_STRING || item->kind == CEL_BYTES))
        each += cel_scale(list->has_item ? list->item.max : UINT64_MAX, TEXT);
    return cel_product(list->size.max, each);
}

static uint64_t new_list_estimate(enum cel_cost rule, const struct cel_arg_estimate *args,
                                  unsigned count, struct cel_sizes *result)
{
    uint64_t size = args[0].size.max, depth = 1;
    const struct cel_value *last = args[count - 1].constant;
    bool is_int = last && last->kind == CEL_INT && last->i >= 0;
    if (rule == CEL_COST_FLATTEN && count == 2) depth = is_int ? (uint64_t)last->i : UINT64_MAX;
    /* A negative depth fails before any work. */
    if (rule == CEL_COST_FLATTEN && last && last->kind == CEL_INT && last->i < 0) depth = 0;
    /* This is lists.range(n), whose result has n items. */
    if (rule == CEL_COST_NEW_LIST && args[0].type->kind != CEL_LIST)
        size = is_int ? (uint64_t)last->i : UINT64_MAX;
    /* The result of slice(start, end) has at most `end` items. */
    if (rule == CEL_COST_NEW_LIST && count == 3 && is_int) size = (uint64_t)last->i;
    *result = (struct cel_sizes){0, size};
    return cel_sum(cel_product(size, depth), 11);
}

static uint64_t sort_estimate(const struct cel_arg_estimate *keys, struct cel_sizes *result)
{
    const struct cel_type *item = keys->type->item;
    bool text = item && (item->kind == CEL_STRING || item->kind == CEL_BYTES);
    uint64_t square = cel_product(keys->size.max, keys->size.max);
    *result = (struct cel_sizes){0, square};
    return cel_sum(cel_scale(square, text ? 2 + TEXT : 2), 11);
}

static uint64_t equal_estimate(const struct cel_arg_estimate *args)
{
    const struct cel_type *type = args[0].type;
    if (type->kind >= CEL_IP && type->kind < CEL_VARIABLE && type->kind != CEL_URL) return 1;
    return cel_scale(smaller(args[0].size.max, args[1].size.max), TEXT);
}

/* The estimate assumes the longest addresses, which have 16 bytes. */
static uint64_t range_estimate(bool range, uint64_t text)
{
    return cel_sum(cel_scale(32, TEXT) + (range ? cel_scale(16, TEXT) + 1 : 0),
                   cel_scale(text, TEXT));
}

uint64_t cel_call_estimate(enum cel_cost rule, const struct cel_arg_estimate *args, unsigned count,
                           struct cel_sizes *result)
{
    struct cel_sizes a = args[0].size, b = count > 1 ? args[1].size : (struct cel_sizes){0};
    switch (rule) {
    case CEL_COST_ONE:
    case CEL_COST_FALLBACK:
        return 1;
    case CEL_COST_SAME:
        *result = a;
        return 1;
    case CEL_COST_TEXT:
        *result = a;
        return cel_scale(a.max, TEXT);
    case CEL_COST_PARSE:
        return cel_scale(a.max, TEXT);
    case CEL_COST_TWICE:
        return cel_scale(a.max, 2 * TEXT);
    case CEL_COST_PREFIX:
        return cel_scale(b.max, TEXT);
    case CEL_COST_TO_BYTES:
        *result = (struct cel_sizes){a.min, cel_product(a.max, 4)};
        return cel_scale(a.max, TEXT);
    case CEL_COST_FROM_BYTES:
        *result = (struct cel_sizes){a.min / 4, a.max};
        return cel_scale(a.max, TEXT);
    case CEL_COST_QUOTE:
        *result = (struct cel_sizes){cel_sum(a.min, 2), cel_sum(cel_product(a.max, 2), 2)};
        return cel_scale(a.max, TEXT);
    case CEL_COST_REPLACE:
        *result = replaced(a, b, args[2].size);
        return cel_scale(a.max, 2 * TEXT);
    case CEL_COST_SPLIT:
        *result = (struct cel_sizes){0, a.max};
        if (count > 2 && args[2].constant && args[2].constant->i >= 0)
            result->max = args[2].constant->u;
        return cel_scale(a.max, 2 * TEXT);
    case CEL_COST_JOIN:
        return join_estimate(args, count, result);
    case CEL_COST_EQUAL:
    case CEL_COST_ORDER:
        return equal_estimate(args);
    case CEL_COST_ADD_TEXT:
    case CEL_COST_ADD_LIST:
        *result = (struct cel_sizes){cel_sum(a.min, b.min), cel_sum(a.max, b.max)};
        return rule == CEL_COST_ADD_LIST ? 1 : cel_scale(result->max, TEXT);
    case CEL_COST_CONTAINS:
        return cel_product(cel_scale(a.max, TEXT), cel_scale(b.max, TEXT));
    case CEL_COST_FIND:
        *result = (struct cel_sizes){0, a.max};
        return regex_cost(a.max, b.max);
    case CEL_COST_REGEX:
        return regex_cost(a.max, b.max);
    case CEL_COST_IN_LIST:
        return b.max;
    case CEL_COST_TRAVERSE:
        return traverse_estimate(&args[0]);
    case CEL_COST_SETS:
    case CEL_COST_SETS_BOTH:
        return cel_sum(1, cel_product(cel_product(a.max, b.max), rule == CEL_COST_SETS ? 1 : 2));
    case CEL_COST_NEW_LIST:
    case CEL_COST_FLATTEN:
        return new_list_estimate(rule, args, count, result);
    case CEL_COST_SORT:
        return sort_estimate(&args[count - 1], result);
    case CEL_COST_IN_RANGE:
    case CEL_COST_RANGE_IN_RANGE:
        return range_estimate(rule == CEL_COST_RANGE_IN_RANGE, 0);
    case CEL_COST_IN_RANGE_TEXT:
    case CEL_COST_RANGE_IN_RANGE_TEXT:
        return range_estimate(rule == CEL_COST_RANGE_IN_RANGE_TEXT, b.max);
    case CEL_COST_FORMAT_RULE:
        return cel_scale(cel_scale(b.max, TEXT), 128 * PATTERN);
    case CEL_COST_ACCESS:
        return ACCESS;
    case CEL_COST_SELECTOR:
        return selector_cost(b.max);
    }
    return 1;
}
