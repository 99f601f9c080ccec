/* Identifies the fields that say nothing about what a user changed. This module does no I/O. */
#pragma once

#include "kube/apply/difference.h"

/* Returns whether the field is maintained by the cluster, identifies the object, or is kubectl's
 * last-applied-configuration annotation. */
bool field_is_noise(const struct difference *d);
