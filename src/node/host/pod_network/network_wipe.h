/* Removes what the pods of a node that does not run any more left in this machine's network: their
 * masquerading rules (iptables) and the node's bridge. Blocking; root. */
#ifndef LOGSHIP_NODE_NETWORK_WIPE_H
#define LOGSHIP_NODE_NETWORK_WIPE_H

#include "base/buf.h"
#include "base/map.h"
#include "base/str.h"

/* `rules` is the output of 'iptables -t nat -S'. Appends the input of iptables-restore that removes
 * the rules and chains of CNI networks and of containers whose name or id is a key of `owners`;
 * nothing if there are none. Pure. */
void network_rules_removal(struct str rules, const struct map *owners, struct buf *out);
/* The same for the chains that all host ports share, once they are empty. */
void network_ports_removal(struct str rules, struct buf *out);

/* Earlier releases masqueraded what the pods of this network send to other nodes. Removes those rules,
 * which would also hit later pods with the same addresses, and leaves host ports. */
void network_stop_masquerading(const char *name);

/* Adds the uids of all pods that the node knows, as keys; free the values with mem_free. */
void node_uids_collect(const char *dir, struct map *uids);
/* dir: the node's. After its containers and network namespaces are gone. */
void network_wipe(const char *dir);

#endif
