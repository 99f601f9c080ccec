/* Finds when and why a pod stopped serving, for example "Pod web-0 became unready: Readiness probe failed: ...". */
#pragma once

#include "history/query/describer.h"

/* Appends to `out` the last change between these revisions, inclusive, by which the pod stopped serving. Appends
 * nothing if the pod was still serving at the end. */
int pod_end_find(struct describer *t, struct str ns, struct str name, uint64_t from, uint64_t to,
                 struct past_events *out);
/* Appends the sentence that describes a change found by pod_end_find, given the pod before and after it. */
int pod_end_put(struct describer *t, const struct past_event *end, const struct object *before,
                const struct object *after, struct buf *text);
/* Returns whether a pod is not ready only because its node is not. */
bool pod_end_is_by_node(const struct object *pod);
