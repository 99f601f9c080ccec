/* Sets the machine's sysctls on which the pod network depends. The functions change nothing if the values are right, so
 * the agent calls them periodically to undo the effect of `sysctl --system`. */
#pragma once

#include "base/error.h"
#include "proto/scalar/address.h"

/* Enables forwarding for IPv4, and for IPv6 if one of the pod ranges needs it. Returns the number of settings that were
 * off, or an error. */
int pod_settings_forward(const struct ip_range *ranges, unsigned count, struct error *err);

/* Sizes the connection tracking table and sets its timeouts as kube-proxy does. It never lowers a size, and keeps a
 * timeout that differs from the kernel's default. `dir` is the directory of the settings. Failures are ignored, because
 * the sizes are read-only in a container, and all settings are missing until a rule tracks connections. Each setting is
 * changed only when it is first found; `*seen` starts as 0 and remembers that. */
#define POD_SETTINGS_CONNTRACK "/proc/sys/net/netfilter"
void pod_settings_conntrack(const char *dir, unsigned cpus, unsigned *seen);

/* A plugin may attach pods to a bridge, whose packets pass the rules for Services and policies only with br_netfilter.
 * Returns whether a node with this mask of enum network_providers depends on that. */
bool pod_settings_need_bridge_filter(unsigned providers);
/* Turns br_netfilter on. The first function also loads the module. Failures show in the result of the third. */
void pod_settings_load_bridge_filter(void);
void pod_settings_filter_bridges(void);
bool pod_settings_bridges_bypass_filter(void);
