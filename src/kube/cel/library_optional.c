/* The CEL library for optional values. */
#include "kube/cel/container.h"
#include "kube/cel/function.h"

static struct cel_value optional_of(CEL_CALL)
{
    return cel_some(run, args[0]);
}

static struct cel_value optional_none(CEL_CALL)
{
    (void)args;
    return cel_none();
}

static bool is_zero(struct cel_value v)
{
    switch (v.kind) {
    case CEL_NULL:
        return true;
    case CEL_BOOL:
        return !v.b;
    case CEL_INT:
    case CEL_UINT:
    case CEL_DURATION:
        return !v.u;
    case CEL_DOUBLE:
        return v.d == 0;
    case CEL_STRING:
    case CEL_BYTES:
        return !v.s.n;
    case CEL_LIST:
    case CEL_MAP:
    case CEL_OBJECT:
        return !v.count;
    case CEL_TIMESTAMP: /* The zero timestamp is the start of year 1. */
        return v.time.unix_s == -62135596800 && !v.time.ns;
    default:
        return false;
    }
}

static struct cel_value optional_of_non_zero(CEL_CALL)
{
    return is_zero(args[0]) ? cel_none() : cel_some(run, args[0]);
}

static struct cel_value optional_has_value(CEL_CALL)
{
    return cel_bool(args[0].items);
}

static struct cel_value optional_value(CEL_CALL)
{
    return args[0].items ? *args[0].items : cel_fail(run, "optional.none() dereference");
}

static struct cel_value optional_or(CEL_CALL)
{
    return args[args[0].items ? 0 : 1];
}

static struct cel_value optional_or_value(CEL_CALL)
{
    return args[0].items ? *args[0].items : args[1];
}

/* Returns the values in a list of optionals, skipping the empty ones. */
static struct cel_value optional_unwrap(CEL_CALL)
{
    struct cel_builder values = {0};
    for (struct cel_iter it = cel_items(args[0]); cel_next(run, &it);) {
        if (it.value.kind != CEL_OPTIONAL) return cel_fail(run, "no such overload");
        if (it.value.items) cel_add(run, &values, *it.value.items);
    }
    return cel_list(values.items, values.count);
}

static struct cel_value list_first(CEL_CALL)
{
    return args[0].count ? cel_some(run, cel_item(run, args[0], 0)) : cel_none();
}

static struct cel_value list_last(CEL_CALL)
{
    return args[0].count ? cel_some(run, cel_item(run, args[0], args[0].count - 1)) : cel_none();
}

const struct cel_function_row cel_library_optional[] = {
    {.name = "optional.of",
     .signature = "(A) optional(A)",
     .run = optional_of,
     .cost = CEL_COST_ONE,
     .since = 28},
    {.name = "optional.none",
     .signature = "() optional(A)",
     .run = optional_none,
     .cost = CEL_COST_ONE,
     .since = 28},
    {.name = "optional.ofNonZeroValue",
     .signature = "(A) optional(A)",
     .run = optional_of_non_zero,
     .cost = CEL_COST_ONE,
     .since = 28},
    {.name = "hasValue",
     .signature = "optional(A).() bool",
     .run = optional_has_value,
     .cost = CEL_COST_ONE,
     .since = 28},
    {.name = "value",
     .signature = "optional(A).() A",
     .run = optional_value,
     .cost = CEL_COST_ONE,
     .since = 28},
    {.name = "or",
     .signature = "optional(A).(optional(A)) optional(A)",
     .run = optional_or,
     .cost = CEL_COST_FALLBACK,
     .since = 28},
    {.name = "orValue",
     .signature = "optional(A).(A) A",
     .run = optional_or_value,
     .cost = CEL_COST_FALLBACK,
     .since = 28},
    {.name = "optional.unwrap",
     .signature = "(list(optional(A))) list(A)",
     .run = optional_unwrap,
     .cost = CEL_COST_ONE,
     .since = 28},
    {.name = "unwrapOpt",
     .signature = "list(optional(A)).() list(A)",
     .run = optional_unwrap,
     .cost = CEL_COST_ONE,
     .since = 28},
    {.name = "first",
     .signature = "list(A).() optional(A)",
     .run = list_first,
     .cost = CEL_COST_ONE,
     .since = 28},
    {.name = "last",
     .signature = "list(A).() optional(A)",
     .run = list_last,
     .cost = CEL_COST_ONE,
     .since = 28},
    {0},
};
