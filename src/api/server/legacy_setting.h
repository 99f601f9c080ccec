/* This API instance's copy of the cluster-wide setting for legacy behavior (proto/object/legacy_behavior.h).
 *
 * The copy belongs to the instance's thread. It is updated from the feed, so another master may apply a change slightly
 * earlier. */
#pragma once

#include "api/server/api_internal.h"

void legacy_setting_load(struct api *a);
void legacy_setting_follow(struct api *a, const struct feed_batch *b);

/* Returns whether legacy behavior is enabled. An instance for a historical state uses the live instance's setting, so
 * that the same discovery data is valid for both. */
static inline bool legacy_setting_is_enabled(const struct api *a)
{
    return !(a->live ? a->live : a)->legacy_disabled;
}
