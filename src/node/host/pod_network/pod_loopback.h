/* A way for pods to servers that listen on this machine's loopback addresses only, such as the masters
 * of 'logship up'. The rules of Services lead a pod there; the kernel refuses such packets from
 * outside unless their device allows them.
 *
 * It is allowed for the links of pods alone, and after a guard is in force: what a pod itself sends to
 * a loopback address is dropped before any rule translates it. So pods reach what a Service leads
 * to, and nothing else on loopback. */
#ifndef LOGSHIP_NODE_HOST_POD_NETWORK_POD_LOOPBACK_H
#define LOGSHIP_NODE_HOST_POD_NETWORK_POD_LOOPBACK_H

#include "base/error.h"
#include "proto/scalar/address.h"

/* device: the node's (pod_device.h); its own pods, of earlier releases, get the way too. Blocking. */
int pod_loopback_guard(const char *device, struct error *err);
void pod_loopback_unguard(const char *device);
/* For the link of the pod with this address, once there is a guard. Quick. */
void pod_loopback_open(struct ip pod);

#endif
