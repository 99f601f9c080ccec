/* A document that JSON patch can change. A node is opened, which means split into members, only if
 * a path goes through it; all others stay encoded bytes. Private to patch_*.c. */
#ifndef LOGSHIP_KUBE_PATCH_PATCH_TREE_H
#define LOGSHIP_KUBE_PATCH_PATCH_TREE_H

#include "proto/codec/mp.h"

struct node {
    enum mp_type type;
    bool open;      /* the links hold the content, and `raw` is outdated */
    struct str raw; /* borrowed from the patch or its target, which outlive the tree, or `owned` */
    char *owned, *name; /* the memory of raw, and of the node's key; NULL: borrowed */
    struct link *links;
    uint32_t count, cap;
};
struct link {
    struct str key; /* of maps */
    struct node *node;
};

struct node *node_new(struct mp value);
void node_free(struct node *n);
void node_open(struct node *n); /* arrays and maps */
/* Index of the member with this key, or -1. */
int64_t node_find(struct node *map, struct str key);
/* Inserts `child` before the member at `at` (the count: at the end) and takes ownership. The key is
 * copied. */
void node_insert(struct node *n, uint32_t at, struct str key, struct node *child);
void node_replace(struct node *n, uint32_t at, struct node *child); /* under the same key */
void node_remove(struct node *n, uint32_t at);
/* Appends the encoded value. False: it nests deeper than MP_DEPTH_MAX. */
bool node_write(const struct node *n, int depth, struct buf *out);

#endif
