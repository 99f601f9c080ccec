/* An index of the objects that each node's pods use, on which the permissions of nodes (node_permissions.h) are based.
 * It contains the bound pods, the ResourceSlices, the PersistentVolumes and their attachments. A pod also uses the
 * Secrets that its volumes name for mounting on the node. A node that is an Ingress proxy also uses the certificates
 * that Ingresses and Gateways name, so the index tracks those Nodes, Ingresses, Gateways and ReferenceGrants too.
 *
 * The index does no I/O, reads no clock, and is used by one thread. A query about a node examines only that node's
 * pods. */
#pragma once

#include "proto/object/object.h"

struct node_index;

struct node_index *node_index_new(void);
void node_index_free(struct node_index *x);
void node_index_clear(struct node_index *x);
/* Returns whether the object belongs in the index. */
bool node_index_holds(const struct object *o);
/* Adds the object or replaces its earlier version. The index keeps a reference to it. */
void node_index_put(struct node_index *x, struct object *o);
void node_index_remove(struct node_index *x, const struct object *o);

/* Returns the pod if it is bound to this node, and NULL otherwise. */
const struct object *node_index_pod(const struct node_index *x, struct str node, struct str ns,
                                    struct str name);
/* Returns whether the node or one of its pods uses this Secret, ConfigMap, ServiceAccount or claim. */
bool node_index_uses(const struct node_index *x, struct str node, const struct kind *kind,
                     struct str ns, struct str name);
bool node_index_is_attached(const struct node_index *x, struct str node, struct str attachment);
bool node_index_has_slice(const struct node_index *x, struct str node, struct str slice);
/* Returns the PersistentVolume with this name, or NULL. */
const struct object *node_index_volume(const struct node_index *x, struct str name);
