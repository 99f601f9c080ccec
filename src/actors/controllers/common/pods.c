#include "actors/controllers/common/pods.h"

#include "proto/scalar/timefmt.h"

#include <stdlib.h>

bool pod_is_available(const struct object *pod, int64_t min_s, int64_t now_s, int64_t *left_s)
{
    int64_t since_us;
    *left_s = 0;
    if (!pod_is_ready(pod)) return false;
    if (min_s <= 0) return true;
    struct mp ready = status_condition(pod->status, "Ready");
    if (!time_parse(mp_str(status_value(pod->status, mp_get(ready, "lastTransitionTime"))),
                    &since_us))
        return false;
    int64_t left = since_us / 1000000 + min_s - now_s;
    if (left > 0) *left_s = left;
    return left <= 0;
}

static int by_creation(const void *left, const void *right)
{
    const struct object *a = *(struct object *const *)left, *b = *(struct object *const *)right;
    return a->id->created_revision < b->id->created_revision ? -1 : a != b;
}

void pods_sort_by_age(struct object **pods, size_t count)
{
    qsort(pods, count, sizeof(struct object *), by_creation);
}
