/* Manages the Node object of a machine that also runs a master. Nodes may not assign themselves a role, so these
 * functions act as an administrator. */
#pragma once

#include "client/session.h"
#include "proto/record/record.h"
#include "setup/machine/machine.h"

/* Applies a JSON merge patch to a Node. `subresource` is "" or "/status". */
MUST_CHECK int master_node_patch(struct session *s, struct str name, const char *subresource,
                                 struct record_field change, struct error *err);
/* Adds the label node-role.kubernetes.io/control-plane to this machine's Node, and an annotation with its master's
 * address. */
int master_node_mark(const struct machine *m, struct error *err);
/* Lets an agent with a new data directory take over this machine's Node immediately, instead of after the previous
 * agent's grace period. An agent that is still connected keeps the Node. */
void master_node_release(const struct machine *m);

/* In the next three functions, `members` is the "members" list from the response of /logship/masters. */
/* Finds the name of the master on the machine with this host name or node name, or an empty string if there is
 * none. */
MUST_CHECK int master_node_find_master(struct session *s, struct mp members, const char *machine,
                                       struct str *out, struct error *err);
/* Removes the control-plane label from each Node whose master address belongs to no member other than `removed`. */
MUST_CHECK int master_node_unmark_former(struct session *s, struct mp members, const char *removed,
                                         struct error *err);
/* Prints a warning if two voting masters remain without `removed`. */
void master_node_warn_of_two(struct mp members, const char *removed);
