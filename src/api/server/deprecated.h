/* Warns of deprecated versions. Legacy behavior leaves out what Kubernetes deprecated after 1.20, since clients can
 * be told to fail on warnings. */
#ifndef LOGSHIP_API_SERVER_DEPRECATED_H
#define LOGSHIP_API_SERVER_DEPRECATED_H

#include "api/server/request.h"

/* Adds a Warning header if the route's version is deprecated. */
void deprecated_warn(struct request *r);

#endif
