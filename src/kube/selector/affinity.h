/* Which nodes a pod requires by their labels or name, and which it prefers. Pure. */
#ifndef LOGSHIP_KUBE_SELECTOR_AFFINITY_H
#define LOGSHIP_KUBE_SELECTOR_AFFINITY_H

#include "proto/object/object.h"

/* spec.nodeSelector: the node has every label, with this value. */
bool affinity_selects(struct mp node_selector, const struct object *node);
/* A NodeSelector {nodeSelectorTerms}: the node matches one of them. */
bool affinity_has_term(struct mp node_selector, const struct object *node);
/* spec.affinity.nodeAffinity, the required part; absent allows every node. */
bool affinity_allows(struct mp node_affinity, const struct object *node);
/* The name that every term of the required part demands by matchFields: pods of daemon sets are made
 * for one node. Empty: there is none. */
struct str affinity_only_node(struct mp node_affinity);
/* The preferred part: the sum of the weights of the terms that match. */
int64_t affinity_weight(struct mp node_affinity, const struct object *node);

#endif
