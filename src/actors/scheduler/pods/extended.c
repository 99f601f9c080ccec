#include "actors/scheduler/pods/extended.h"

#include "base/digest.h"
#include "base/mem.h"
#include "base/search.h"
#include "base/work.h"
#include "proto/object/accelerator.h"

uint64_t extended_id(struct str name)
{
    uint64_t hash = digest_of(name.p, name.n).lane[0] >> 1;
    return accelerator_is_named(name) ? hash : hash | EXTENDED_ORDINARY;
}

int extended_find(const struct extended *list, uint64_t id)
{
    size_t at = search_partition(i, list->count, list->at[i].id < id);
    return at < list->count && list->at[at].id == id ? (int)at : -1;
}

void extended_add(struct extended *sum, const struct extended *more, int sign)
{
    if (!more->count) return;
    struct extended next = {.at = mem_alloc((sum->count + more->count) * sizeof *next.at)};
    uint32_t i = 0;
    for (uint32_t k = 0; k < more->count; k++) {
        struct extended_amount one = {.amount = sign * more->at[k].amount, .id = more->at[k].id};
        while (i < sum->count && sum->at[i].id < one.id) next.at[next.count++] = sum->at[i++];
        if (i < sum->count && sum->at[i].id == one.id) one.amount += sum->at[i++].amount;
        if (one.amount) next.at[next.count++] = one;
    }
    while (i < sum->count) next.at[next.count++] = sum->at[i++];
    work_add((uint64_t)(sum->count + more->count) * WORK_STEP);
    extended_free(sum);
    if (next.count)
        *sum = (struct extended){mem_resize(next.at, next.count * sizeof *next.at), next.count};
    else
        mem_free(next.at);
}

bool extended_covers(const struct extended *offered, const struct extended *wanted)
{
    for (uint32_t i = 0; i < wanted->count; i++)
        if (wanted->at[i].amount > extended_get(offered, wanted->at[i].id) &&
            !extended_is_claimed(&wanted->at[i], offered))
            return false;
    return true;
}

bool extended_equal(const struct extended *a, const struct extended *b)
{
    return extended_covers(a, b) && extended_covers(b, a);
}

void extended_free(struct extended *list)
{
    mem_free(list->at);
    *list = (struct extended){0};
}
