/* A Node's extended resources come from device plugins or from administrators. The agent names the former in a
 * condition, so that they are still recognized after it has restarted or lost its files. */
#pragma once

#include "proto/codec/mp.h"

#define PLUGIN_RESOURCES_CONDITION "DevicePluginsRegistered"

/* Returns whether a device plugin may offer a resource with this name. */
bool plugin_resource_is_valid(struct str name);
/* Appends the condition's message, which names the keys of the map `capacity`. */
void plugin_resources_put_message(struct mp capacity, struct buf *out);
/* Returns whether the condition in this status of a Node names the resource. */
bool plugin_resources_include(struct mp status, struct str name);
