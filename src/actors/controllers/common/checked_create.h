/* Lets a controller create objects from templates that were not validated together with their owner, such as the pods
 * and PersistentVolumeClaims of a StatefulSet. These objects are defaulted and validated like those of a client. */
#pragma once

#include "actors/controllers/common/work_queue.h"

/* Returns the command that creates `whole`, which is a complete Kubernetes object including its name. If the object is
 * invalid, returns NULL and appends the error message that Kubernetes would give to `why`. */
struct command *checked_create(const struct work_item *item, const struct kind *kind,
                               struct mp whole, struct buf *why);
