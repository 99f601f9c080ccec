/* What the pods of each node use: an index of the pods that are bound to nodes, of the persistent volumes and
 * of their attachments. A pod also uses the Secrets that its CSI volumes name for calls on the node. Nodes
 * that are proxies for Ingresses also use the certificates that these name. The rights of nodes (node_permissions.h) depend
 * on it.
 *
 * Pure: no I/O, no clock; one thread. A question about a node looks at the pods of this node only. */
#ifndef LOGSHIP_API_AUTH_NODES_NODE_INDEX_H
#define LOGSHIP_API_AUTH_NODES_NODE_INDEX_H

#include "proto/object/object.h"

struct node_index;

struct node_index *node_index_new(void);
void node_index_free(struct node_index *x);
void node_index_clear(struct node_index *x);
bool node_index_holds(const struct object *o); /* is it of the index? */
/* Adds the object, or replaces its earlier version; keeps a reference. */
void node_index_put(struct node_index *x, struct object *o);
void node_index_remove(struct node_index *x, const struct object *o);

/* The pod, if it is bound to this node; else NULL. */
const struct object *node_index_pod(const struct node_index *x, struct str node, struct str ns,
                                    struct str name);
/* Does the node, or a pod of it, use this Secret, ConfigMap, ServiceAccount or PersistentVolumeClaim? */
bool node_index_uses(const struct node_index *x, struct str node, const struct kind *kind,
                     struct str ns, struct str name);
bool node_index_is_attached(const struct node_index *x, struct str node, struct str attachment);
const struct object *node_index_volume(const struct node_index *x, struct str name); /* or NULL */

#endif
