/* Recognizes GPUs and similar devices. Kubernetes has no field that tells them from huge pages, network cards or
 * /dev/fuse, so their names decide. This code does no I/O. */
#pragma once

#include "base/str.h"

/* Returns whether this extended resource counts accelerators, or whether this DRA driver publishes them. */
bool accelerator_is_named(struct str name);
