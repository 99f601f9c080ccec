/* The cluster level as admission sees it. The log shows a new level only from the next write on, which may be the very
 * pod that needs it. */
#pragma once

#include <stdint.h>

struct admission;

/* Sets the level that all masters support. It starts as LEVEL_NEWEST. */
void admission_set_supported_level(struct admission *a, uint64_t level);
uint64_t admission_level(const struct admission *a);
