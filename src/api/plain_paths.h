/* The table of all paths that are no resources. */
#ifndef LOGSHIP_API_PLAIN_PATHS_H
#define LOGSHIP_API_PLAIN_PATHS_H

#include "api/server/plain_path.h"

struct http_exchange;

extern const struct plain_path plain_paths[];

/* For the master's handlers, which may have taken the exchange from its request. Answers with a Status
 * object, which kubectl shows, or with plain text to who does not ask for JSON; on paths for programs with
 * {"message":"..."}. */
void plain_path_refuse(struct http_exchange *x, int code, const char *message);

#endif
