/* Finds and imports images from the tar archives in a node's image directory, as written by `docker save`, `podman
 * save`, `ctr images export` or skopeo, with or without compression. The directory may change at any time. The
 * functions block, and several threads may call them concurrently. */
#pragma once

#include "node/runtime/image_layout.h"
#include "proto/codec/mp.h"

/* A cache of the tables of contents of the archives, because reading one means decompressing the archive. */
struct image_archives;
struct image_archives *image_archives_new(const char *dir);
void image_archives_free(struct image_archives *a);

/* Looks up an image by its full name, in the newest archive that has it. On success, the caller frees *path with
 * mem_free, and out->manifest is empty. Returns E_NOTFOUND if no archive has the image. `cancel` works as in struct
 * exec_options. */
int image_archives_find(struct image_archives *a, const char *full, int cancel,
                        struct layout_image *out, char **path, struct error *err);
/* Appends the reason why a file in the directory provides no images, if the last lookup has met such a file. */
void image_archives_put_problem(struct image_archives *a, struct buf *out);
/* Copies all images of an archive into containerd's store, and unpacks them unless `snapshotter` is NULL. */
int image_archive_import(const char *path, const struct cri *cri, const char *snapshotter,
                         int cancel, struct error *err);

/* Looks up an image in the manifest.json of an archive in Docker's format. It does no I/O. */
bool image_archive_lists(struct mp manifest, const char *full, struct layout_image *out);
