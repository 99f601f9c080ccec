/* Approximates an object as its client sent it. The log stores objects as they were admitted, so whatever the old
 * admission rules added must be removed before an object is admitted again under other rules. These functions do no
 * I/O, and return new references. */
#pragma once

#include "proto/object/object.h"

/* Returns the body without what admission added. A new pod loses its priority, its overhead and the defaults from
 * LimitRanges. A Service loses its cluster IPs, because the log does not record their range. */
struct doc *body_as_sent(const struct kind *kind, struct doc *stored);
/* Returns the admitted body. For a Service, it restores the cluster IPs from the stored body. */
struct doc *body_with_addresses(const struct kind *kind, struct doc *admitted,
                                const struct doc *stored);
