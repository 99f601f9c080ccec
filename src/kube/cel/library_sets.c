/* The CEL sets library, which treats lists as sets and ignores order and duplicates. */
#include "kube/cel/container.h"
#include "kube/cel/equality.h"
#include "kube/cel/function.h"

/* Returns whether `list` contains every item of `part` if `all` is set, or at least one of them otherwise. */
static bool covers(struct cel_run *run, struct cel_value list, struct cel_value part, bool all)
{
    struct cel_builder items = {0};
    struct cel_index *index = cel_index_new(run, list.count);
    if (!index) return false;
    for (struct cel_iter it = cel_items(list); cel_next(run, &it);) {
        cel_add(run, &items, it.value);
        if (!run->stopped) cel_index_add(run, index, items.items, 1, items.count - 1);
    }
    for (struct cel_iter it = cel_items(part); cel_next(run, &it);)
        if ((cel_index_find(run, index, items.items, 1, it.value) != UINT32_MAX) != all)
            return !all;
    return all;
}

static struct cel_value sets_contains(CEL_CALL)
{
    return cel_bool(covers(run, args[0], args[1], true));
}

static struct cel_value sets_equivalent(CEL_CALL)
{
    return cel_bool(covers(run, args[0], args[1], true) && covers(run, args[1], args[0], true));
}

static struct cel_value sets_intersects(CEL_CALL)
{
    return cel_bool(covers(run, args[0], args[1], false));
}

const struct cel_function_row cel_library_sets[] = {
    {.name = "sets.contains",
     .signature = "(list(A), list(A)) bool",
     .run = sets_contains,
     .cost = CEL_COST_SETS,
     .since = 29},
    {.name = "sets.equivalent",
     .signature = "(list(A), list(A)) bool",
     .run = sets_equivalent,
     .cost = CEL_COST_SETS_BOTH,
     .since = 29},
    {.name = "sets.intersects",
     .signature = "(list(A), list(A)) bool",
     .run = sets_intersects,
     .cost = CEL_COST_SETS,
     .since = 29},
    {0},
};
