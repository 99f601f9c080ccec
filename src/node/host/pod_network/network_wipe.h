/* Removes what the pods of a stopped node left in this machine's network configuration: their iptables masquerading
 * rules and the node's bridge. The functions block and require root. */
#pragma once

#include "base/buf.h"
#include "base/map.h"
#include "base/str.h"

/* Appends the iptables-restore input that removes the rules and chains of every CNI network or container whose name or
 * ID is a key in `owners`. It appends nothing if there are none. `rules` is the output of `iptables -t nat -S`. The
 * function does no I/O. */
void network_rules_removal(struct str rules, const struct map *owners, struct buf *out);
/* Appends the iptables-restore input that removes the chains that all host ports share, unless a pod still uses them.
 * `rules` is the output of `iptables -t nat -S`. */
void network_ports_removal(struct str rules, struct buf *out);

/* Removes the rules with which older versions masqueraded the traffic from this network's pods to other nodes. Those
 * rules would also match later pods with the same addresses. The rules for host ports are kept. */
void network_stop_masquerading(const char *name);

/* Adds the UID of every pod that has files in the node's directory to the map. The caller frees the values with
 * mem_free. */
void node_uids_collect(const char *dir, struct map *uids);
/* Removes the iptables rules and the bridge of the node whose directory is `dir`. Call it after the node's containers
 * and network namespaces have been removed. */
void network_wipe(const char *dir);
/* Removes the chains that the CNI plugin for host ports shares between pods, for both IP families, unless a pod uses
 * them. A NAT table that has no effect without them is removed too. */
void network_remove_host_port_chains(void);
