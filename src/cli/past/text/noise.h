/* Identifies the fields that say nothing about what a user changed. This module does no I/O. */
#ifndef LOGSHIP_CLI_PAST_TEXT_NOISE_H
#define LOGSHIP_CLI_PAST_TEXT_NOISE_H

#include "kube/apply/difference.h"

/* Returns whether the field is maintained by the cluster, identifies the object, or is kubectl's
 * last-applied-configuration annotation. */
bool field_is_noise(const struct difference *d);

#endif
