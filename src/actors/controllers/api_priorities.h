/* The priorities of APIServices, which determine the order of API groups and their versions for clients. The values
 * match those of Kubernetes. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_API_PRIORITIES_H
#define LOGSHIP_ACTORS_CONTROLLERS_API_PRIORITIES_H

#include "base/str.h"

#include <stdbool.h>

struct api_priority {
    int group, version;
};
struct api_priority api_priority_of(struct str group, struct str version, bool custom);

#endif
