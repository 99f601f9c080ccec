/* A mutable document tree for JSON patch. A node is opened, which means split into its members, only when a path goes
 * through it. All other nodes remain encoded bytes. This header is private to patch_*.c. */
#pragma once

#include "proto/codec/mp.h"

struct node {
    enum mp_type type;
    bool open; /* The node has been opened, so `links` holds its content and `raw` is stale. */
    /* The encoded value. It points into `owned`, or is borrowed from the patch or its target, which both outlive the
     * tree. */
    struct str raw;
    /* The allocations that back `raw` and the node's key. Each is NULL if the bytes are borrowed. */
    char *owned, *name;
    struct link *links;
    uint32_t count, cap;
};
struct link {
    struct str key; /* The key is used only in maps. */
    struct node *node;
};

struct node *node_new(struct mp value);
void node_free(struct node *n);
/* Splits an array or a map into its members. Other nodes are left unchanged. */
void node_open(struct node *n);
/* Returns the index of the member with this key, or -1 if there is none. */
int64_t node_find(struct node *map, struct str key);
/* Inserts `child` before the member at index `at`, or at the end if `at` equals the count. It takes ownership of
 * `child` and copies the key. */
void node_insert(struct node *n, uint32_t at, struct str key, struct node *child);
/* Replaces the member at index `at` with `child`, which keeps the old member's key. */
void node_replace(struct node *n, uint32_t at, struct node *child);
void node_remove(struct node *n, uint32_t at);
/* Appends the encoded value. Returns false if it is nested deeper than MP_DEPTH_MAX. */
bool node_write(const struct node *n, int depth, struct buf *out);
