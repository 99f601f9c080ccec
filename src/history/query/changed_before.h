/* Finds the related changes that people made shortly before a Service lost its last pod. A change is related if the log
 * records it as a cause, or if it affects an object that the pod belongs to, uses or is selected by. The result is not
 * a verdict on which change was responsible. */
#pragma once

#include "history/query/describer.h"

enum { SHORTLY_BEFORE_MS = 5 * 60 * 1000, CHANGES_BEFORE_MAX = 5 };

struct changed_before {
    /* The change to the pod or the Service that started the outage. It is left out of the result, because the response
     * names its author elsewhere. */
    const struct past_event *end;
    /* The pod as it was before `end`, or NULL if `end` is not a change to a pod. */
    const struct object *pod;
    struct str ns, service;
    uint64_t revision; /* The revision at which the Service lost its last endpoint. */
    int64_t time_ms;
};
/* Adds the related changes to `list`, newest first, in the format of describer_add. */
int changed_before_put(struct describer *t, const struct changed_before *b,
                       struct record_list *list);
