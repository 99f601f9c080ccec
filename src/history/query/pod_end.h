/* When and why a pod stopped serving: "Pod web-0 became unready: Readiness probe failed: ...". */
#ifndef LOGSHIP_HISTORY_QUERY_POD_END_H
#define LOGSHIP_HISTORY_QUERY_POD_END_H

#include "history/query/describer.h"

/* Adds the pod's last change between these revisions, inclusive, by which it stopped serving; none if it still served
 * then. */
int pod_end_find(struct describer *t, struct str ns, struct str name, uint64_t from, uint64_t to,
                 struct past_events *out);
/* Appends the sentence for such a change, between these states of the pod. */
int pod_end_put(struct describer *t, const struct past_event *end, const struct object *before,
                const struct object *after, struct buf *text);

#endif
