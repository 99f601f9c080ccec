/* Keeps a set of nodes sorted by load, in a treap whose items also summarize the free space in their subtrees. A search
 * can therefore visit the nodes in order and skip all subtrees that have no space for a pod.
 *
 * The items are in one array that is indexed by node, and several trees can share that array. A tree is identified by
 * its root, which is NO_NODE if it is empty. This code does no I/O. */
#pragma once

#include "actors/scheduler/nodes/domains.h"
#include "actors/scheduler/nodes/free_space.h"

struct load_item {
    uint32_t left, right;
    /* The sort key is `load`, then `tiebreak` and then `name`. The last two are copies from the node table, because the
     * row may belong to another node by the time that the item is removed. */
    int32_t load;
    uint32_t count; /* The number of nodes in the subtree. */
    uint64_t tiebreak;
    istr name;
    struct space most, least; /* The maximum and minimum of each lane in the subtree. */
    struct space own;         /* The free space on this node. */
};

/* Adds a node whose sort key and `own` are set, and returns the new root. */
uint32_t load_tree_insert(struct load_item *items, uint32_t root, uint32_t node);
/* Removes a node, whose sort key must not have changed, and returns the new root. */
uint32_t load_tree_remove(struct load_item *items, uint32_t root, uint32_t node);
/* Returns the first node of a tree that is not empty. */
uint32_t load_tree_first(const struct load_item *items, uint32_t root);
