/* Values that may be missing. */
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
    case CEL_TIMESTAMP: /* the first moment of year 1 */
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

/* The values of a list of optionals. */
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
    {"optional.of", "(A) optional(A)", optional_of, CEL_COST_ONE, 28},
    {"optional.none", "() optional(A)", optional_none, CEL_COST_ONE, 28},
    {"optional.ofNonZeroValue", "(A) optional(A)", optional_of_non_zero, CEL_COST_ONE, 28},
    {"hasValue", "optional(A).() bool", optional_has_value, CEL_COST_ONE, 28},
    {"value", "optional(A).() A", optional_value, CEL_COST_ONE, 28},
    {"or", "optional(A).(optional(A)) optional(A)", optional_or, CEL_COST_FALLBACK, 28},
    {"orValue", "optional(A).(A) A", optional_or_value, CEL_COST_FALLBACK, 28},
    {"optional.unwrap", "(list(optional(A))) list(A)", optional_unwrap, CEL_COST_ONE, 28},
    {"unwrapOpt", "list(optional(A)).() list(A)", optional_unwrap, CEL_COST_ONE, 28},
    {"first", "list(A).() optional(A)", list_first, CEL_COST_ONE, 28},
    {"last", "list(A).() optional(A)", list_last, CEL_COST_ONE, 28},
    {0},
};
