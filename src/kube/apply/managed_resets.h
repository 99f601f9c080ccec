/* Reset fields are those that a write cannot change because the server resets them, such as the status in a write to
 * the main resource, or the spec in a write to the status. The writer does not own them, does not take them from other
 * managers, and never has a conflict over them. */
#pragma once

#include "kube/apply/managed.h"

/* Returns the comma-separated paths of the fields that are reset for the writer's kind and subresource. */
const char *managed_reset_paths(const struct writer *w);
/* Returns whether the field with this path, such as "metadata.labels", is a reset field or is below one. */
bool managed_is_reset(const struct writer *w, const char *path);
/* Returns the set without the fields that the server resets in this write. */
struct fieldset managed_without_resets(struct arena *a, const struct writer *w,
                                       const struct fieldset *set);
