/* This instance's copy of the cluster's setting for legacy behavior (proto/object/legacy_behavior.h).
 *
 * Belongs to the API's thread. The copy follows the feed, so another master may obey a change a moment earlier. */
#ifndef LOGSHIP_API_SERVER_LEGACY_SETTING_H
#define LOGSHIP_API_SERVER_LEGACY_SETTING_H

#include "api/server/api_internal.h"

void legacy_setting_load(struct api *a);
void legacy_setting_follow(struct api *a, const struct feed_batch *b);

/* An instance for an earlier moment serves the same API as the live one, so that clients need one discovery for
 * both. */
static inline bool legacy_setting_is_enabled(const struct api *a)
{
    return !(a->live ? a->live : a)->legacy_disabled;
}

#endif
