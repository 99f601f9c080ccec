/* The Node of a machine that is also a master. Nodes may not give themselves a role, so an administrator does. */
#ifndef LOGSHIP_CLI_MACHINE_MASTER_NODE_H
#define LOGSHIP_CLI_MACHINE_MASTER_NODE_H

#include "cli/access/session.h"
#include "cli/machine/machine.h"
#include "proto/codec/mp.h"

/* Gives this machine's Node the label node-role.kubernetes.io/control-plane, and notes its master's address. */
int master_node_mark(const struct machine *m, struct error *err);
/* Lets an agent with a new directory take this machine's Node at once, instead of after the grace period of the last
 * agent. One that is still connected keeps the Node. */
void master_node_release(const struct machine *m);

/* In these two, `members` is that list of /logship/masters. */
/* Returns the name of the master on the machine with this host or node name; n == 0: there is none. */
struct str master_node_find_master(struct session *s, struct mp members, const char *machine);
/* Removes the label from the Nodes at whose address no member but `removed` is. */
int master_node_unmark_former(struct session *s, struct mp members, const char *removed,
                              struct error *err);

#endif
