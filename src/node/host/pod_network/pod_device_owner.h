/* Which node of this machine has a device (pod_device.h). Its alias names the node's directory: nodes
 * of different clusters may have been given the same pod range, and each would remove the other's
 * rules. A device whose node's directory is gone may be taken.
 * These functions block. */
#ifndef LOGSHIP_NODE_HOST_POD_NETWORK_POD_DEVICE_OWNER_H
#define LOGSHIP_NODE_HOST_POD_NETWORK_POD_DEVICE_OWNER_H

#include "proto/scalar/address.h"

enum { POD_DEVICE_ALIAS = 256 }; /* the kernel's limit */

struct pod_device_owner {
    bool other;                 /* than the node that asks */
    char dir[POD_DEVICE_ALIAS]; /* "": unknown, as earlier releases noted only its digest */
};
/* False: there is no such device. */
bool pod_device_owner_read(const char *node, const char *name, struct pod_device_owner *out);
/* Does its agent run, or do its pods? */
bool pod_device_is_used(const char *name, const struct pod_device_owner *owner,
                        const struct ip_range *pods, unsigned count);
/* "logship-0123456789ab /var/lib/logship/node" */
void pod_device_alias(const char *node, char out[POD_DEVICE_ALIAS]);

#endif
