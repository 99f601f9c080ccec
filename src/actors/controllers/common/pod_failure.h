/* Ends pods for which no node will ever report an end. The owners of their finalizers may be waiting for it. */
#pragma once

#include "actors/controllers/common/work_queue.h"

/* Sends a command that sets the pod's phase to Failed, unless the pod has finished. */
void pod_mark_failed(struct work_item *item, const struct object *pod);
