/* Tracks which nodes report which large images in status.images, and scores a node by the images that a pod would not
 * have to pull there. This code does no I/O and runs on the core thread. */
#pragma once

#include "actors/scheduler/nodes/node_table.h"
#include "base/map.h"

/* A zeroed index is empty. */
struct image_index {
    struct map images;  /* Maps a name to its struct image. */
    struct map by_node; /* Maps the index of a node to its struct node_images. */
};
void image_index_free(struct image_index *x);
/* Reads the images of a node again. `node` is NULL if it is gone. */
void image_index_put(struct image_index *x, const struct node_table *t, uint32_t index,
                     const struct object *node);

/* Those images of a pod that some node has. */
enum { POD_IMAGES_MAX = 16 };
struct pod_images {
    const struct image *at[POD_IMAGES_MAX];
    uint32_t count, containers;
};
struct pod_images pod_images_find(const struct image_index *x, const struct pod_view *pod);
/* Returns the score of kube-scheduler's ImageLocality plugin, from 0 to 100. */
int64_t pod_images_score(const struct pod_images *p, const struct node_table *t, uint32_t node);
/* Visits at most `limit` nodes that have the weightiest of the images that the node `rival` lacks. */
void pod_images_sample(const struct pod_images *p, const struct node_table *t, uint32_t rival,
                       unsigned limit, void (*visit)(void *ctx, uint32_t node), void *ctx);
