/* The fields that a write cannot change, because the server resets them: the status in a write of
 * the object, the spec in a write of the status. The writer does not own them, takes them from
 * nobody, and has no conflicts over them. */
#ifndef LOGSHIP_KUBE_APPLY_MANAGED_RESETS_H
#define LOGSHIP_KUBE_APPLY_MANAGED_RESETS_H

#include "kube/apply/managed.h"

/* Returns the paths of these fields for the writer's kind and subresource, separated by commas. */
const char *managed_reset_paths(const struct writer *w);
/* Whether the field with this path, such as "metadata.labels", is one of them or lies below one. */
bool managed_is_reset(const struct writer *w, const char *path);
/* Returns the set without these fields. */
struct fieldset managed_without_resets(struct arena *a, const struct writer *w,
                                       const struct fieldset *set);

#endif
