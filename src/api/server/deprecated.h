/* Warns clients that use deprecated API versions. While legacy behavior is enabled, deprecations after Kubernetes 1.20
 * are not reported, because clients can be configured to fail on warnings. */
#pragma once

#include "api/server/request.h"

/* Adds a Warning header if the route's version is deprecated. */
void deprecated_warn(struct request *r);
