/* What people had changed shortly before a Service lost its last pod, as far as it is connected: it is a cause in the
 * log, or the pod belongs to it, uses it or is selected by it. That is no verdict on whose change it was. */
#ifndef LOGSHIP_HISTORY_QUERY_CHANGED_BEFORE_H
#define LOGSHIP_HISTORY_QUERY_CHANGED_BEFORE_H

#include "history/query/describer.h"

enum { SHORTLY_BEFORE_MS = 5 * 60 * 1000, CHANGES_BEFORE_MAX = 5 };

struct changed_before {
    /* What happened to the pod or the Service. The answer names its author elsewhere. */
    const struct past_event *end;
    const struct object *pod; /* as it was before; NULL: the end is none of a pod */
    struct str ns, service;
    uint64_t revision; /* when there were no endpoints any more */
    int64_t time_ms;
};
/* Adds them as describer_add does, the newest first. */
int changed_before_put(struct describer *t, const struct changed_before *b,
                       struct record_list *list);

#endif
