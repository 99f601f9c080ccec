/* The priorities of APIServices, which determine the order of API groups and their versions for clients. The values
 * match those of Kubernetes. */
#pragma once

#include "base/str.h"

struct api_priority {
    int group, version;
};
struct api_priority api_priority_of(struct str group, struct str version, bool custom);
