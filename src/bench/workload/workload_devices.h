/* Adapts the objects of workloads for dynamic resource allocation. This code does no I/O. */
#pragma once

#include "bench/workload/workload_objects.h"

/* Converts a class, slice, claim or claim template from an alpha or beta version of resource.k8s.io to v1. Any other
 * object stays as it is. */
void workload_upgrade_device_api(struct buf *object);
