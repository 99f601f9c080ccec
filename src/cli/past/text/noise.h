/* Fields that say nothing about what a user changed. Pure. */
#ifndef LOGSHIP_CLI_PAST_TEXT_NOISE_H
#define LOGSHIP_CLI_PAST_TEXT_NOISE_H

#include "kube/apply/difference.h"

/* Kept by the cluster, the object's own name, or kubectl's copy of what was applied. */
bool field_is_noise(const struct difference *d);

#endif
