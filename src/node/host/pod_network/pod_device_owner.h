/* Determines which node on this machine owns a pod network device (pod_device.h). The device's alias names the owner's
 * directory. This is needed because nodes of different clusters can be assigned the same pod range, and each would then
 * remove the other's rules. A device whose owner's directory no longer exists may be taken over. The functions
 * block. */
#pragma once

#include "proto/scalar/address.h"

enum { POD_DEVICE_ALIAS = 256 }; /* This is the kernel's size limit for an alias. */

struct pod_device_owner {
    bool other; /* The owner is a different node than the caller's. */
    /* The owner's directory. It is empty if the alias has only a digest, as older versions wrote it. */
    char dir[POD_DEVICE_ALIAS];
};
/* Reads the owner of the device `name` for the node whose directory is `node`. Returns false if there is no such
 * device. */
MUST_CHECK bool pod_device_owner_read(const char *node, const char *name,
                                      struct pod_device_owner *out);
/* Returns whether the agent or any pod of the device's owner is still running. */
bool pod_device_is_used(const char *name, const struct pod_device_owner *owner,
                        const struct ip_range *pods, unsigned count);
/* Writes the alias that marks a node as a device's owner, such as "logship-0123456789ab /var/lib/logship/node". */
void pod_device_alias(const char *node, char out[POD_DEVICE_ALIAS]);
