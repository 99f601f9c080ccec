/* An ordered set, implemented as an intrusive treap. It is used to list items and ranges of items in key order.
 *
 * The caller gives each node a priority, which is a hash of its key, so that the shape of the tree depends only on its
 * contents. The tree is not thread-safe. */
#pragma once

#include <stddef.h>
#include <stdint.h>

struct tree_node {
    struct tree_node *left, *right, *up;
    uint32_t priority;
};

struct tree {
    struct tree_node *root;
    size_t count;
    /* Compares `key` with the key of the node, and returns a result like that of strcmp. */
    int (*compare)(const void *key, const struct tree_node *node);
};

struct tree_node *tree_find(const struct tree *t, const void *key);
/* Returns the first node whose key is greater than or equal to `key`, or NULL if there is none. */
struct tree_node *tree_ceiling(const struct tree *t, const void *key);
struct tree_node *tree_first(const struct tree *t);
struct tree_node *tree_next(const struct tree_node *node);
/* Inserts the node. Its key must not be in the tree yet. */
void tree_insert(struct tree *t, const void *key, struct tree_node *node, uint32_t priority);
void tree_remove(struct tree *t, struct tree_node *node);
