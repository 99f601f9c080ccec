/* Evaluates a pod's node selector and node affinity, which say which nodes it requires by label or name, and which
 * nodes it prefers. These functions do no I/O. */
#pragma once

#include "proto/object/object.h"

/* Returns whether the node has every label in a pod's spec.nodeSelector, each with the given value. */
bool affinity_matches_node_selector(struct mp node_selector, const struct object *node);
/* Returns whether the node matches at least one of the nodeSelectorTerms of a NodeSelector. */
bool affinity_matches_any_term(struct mp node_selector, const struct object *node);
/* Returns whether the node satisfies the required part of spec.affinity.nodeAffinity. If that part is absent, every
 * node is allowed. */
bool affinity_allows(struct mp node_affinity, const struct object *node);
/* Returns the one node name that every required term of the node affinity demands through matchFields, which is how a
 * DaemonSet pod is tied to its node. Returns an empty string if there is no such name. */
struct str affinity_only_node(struct mp node_affinity);
/* Returns the sum of the weights of the preferred terms of the node affinity that the node matches. */
int64_t affinity_weight(struct mp node_affinity, const struct object *node);
