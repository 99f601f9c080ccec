/* Declarations shared by the images*.c files, which manage a node's images. */
#pragma once

#include "base/map.h"
#include "node/runtime/image_archives.h"
#include "node/runtime/images.h"

#include <pthread.h>

struct image_use {
    char *id;
    int64_t first_ms, last_ms; /* The times at which the image was first seen and last used. */
    bool coming;               /* A thread is currently copying or unpacking the image. */
    bool unpacked;             /* The image has been unpacked since the node agent started. */
};

struct images {
    const struct cri *cri;
    char *layout;
    struct image_archives *archives;
    char *node_dir; /* The directory with registries.yaml, or NULL. */
    bool owns_runtime;
    pthread_mutex_t lock;   /* Protects `uses` and the generated files in certs.d. */
    pthread_cond_t brought; /* Signaled when the `coming` flag of an image is cleared. */
    struct map uses;        /* Maps image IDs to struct image_use. */
};

/* When the disk is IMAGES_HIGH percent full, images are removed until it is IMAGES_LOW percent full. */
enum { IMAGES_HIGH = 85, IMAGES_LOW = 80 };
/* Returns how many bytes must be freed to bring a disk down to IMAGES_LOW percent full, or 0 if it is less than
 * IMAGES_HIGH percent full. */
int64_t images_excess(int64_t capacity, int64_t available);

/* Appends the 50 largest images as an array for the Node's status.images. It sorts the images and their names. */
void images_put_list(Cri__Image **images, size_t count, struct buf *out);

/* Looks up an image in the runtime by its full name or ID. `out` may be NULL. Returns E_NOTFOUND if the runtime does
 * not have the image. */
int image_lookup(const struct images *i, const char *name, struct image *out, struct error *err);

/* Imports the layout's version of the image into the runtime's store and unpacks it, unless that has already been done.
 * Only one thread does this for each image, while others wait. If the image was missing from the store, *took_ms is set
 * to the time spent; otherwise it is left unchanged. */
int image_import_from_layout(struct images *i, const struct image_request *request,
                             const char *full, const struct layout_image *there, unsigned *took_ms,
                             struct error *err);

/* Works like image_import_from_layout for the image with this ID in an archive. */
int image_import_from_archive(struct images *i, const struct image_request *request,
                              const char *full, const char *id, const char *archive,
                              unsigned *took_ms, struct error *err);
/* Pulls the image from its registry or a mirror. */
int image_pull(struct images *i, const struct image_request *request, const char *full,
               struct error *err);

/* Returns the usage record of an image, creating it if necessary. The caller must hold the lock. */
struct image_use *image_use_of(struct images *i, const char *id);
/* Records that the image is in use at this time. It takes the lock itself. */
void images_note_use(struct images *i, const char *id);
void images_forget_use(struct images *i, const char *id);
