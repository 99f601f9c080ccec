/* Limits what a node may write, like Kubernetes' NodeRestriction admission plugin. The limits hold whatever roles the
 * node has, and however the write arrives. A node may write only its own objects, and may not change the labels and
 * taints by which pods select nodes that they trust. This code does no I/O.
 *
 * The leader applies these rules to each command of a node (actors/system/node_commands.h), where nothing can change
 * between the check and the write. The API applies them too (api/write/node_restriction.h), because some requests have
 * an effect before they send a command, and because the leader may run an older version. */
#pragma once

#include "proto/object/object.h"

enum node_operation { NODE_CREATES, NODE_UPDATES, NODE_DELETES };

struct node_write {
    struct str node; /* The name of the node that writes. */
    enum node_operation operation;
    const struct kind *kind;
    struct str subresource, ns, name;
    /* The stored object. It is NULL only for a creation, and an eviction counts as a deletion. */
    const struct object *old;
    /* The parts of the new version. Each is MP_END if an update leaves it unchanged. */
    struct mp metadata, spec, status;
    struct str bound_node; /* The spec.nodeName of a new pod, which `spec` need not have. */
    /* The status is an agent's report, which leaves out the fields that only the masters write. */
    bool is_report;
};

/* Returns whether the write is allowed. If it is not, the reason is appended to `why`, which must be empty. */
MUST_CHECK bool node_restriction_allows(const struct node_write *w, struct buf *why);
/* Checks the owner of a mirror pod in the same way. `node` is the writer's Node, or NULL if it does not exist. */
MUST_CHECK bool node_restriction_allows_owner(const struct node_write *w, const struct object *node,
                                              struct buf *why);
/* Returns whether a node may set, change and remove this label of its own Node. */
bool node_restriction_allows_label(struct str label);
