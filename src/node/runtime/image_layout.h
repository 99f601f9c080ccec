/* Finds and imports images from the node's OCI image layout, a directory that scripts/make-image, umoci or skopeo
 * writes. The directory may change at any time. All functions block. */
#pragma once

#include "base/error.h"
#include "node/cri/cri.h"
#include "proto/codec/mp.h"

enum {
    IMAGE_DIGEST = 160,
    /* The timeout for copying or unpacking an image, which allows for a large image on a busy machine. */
    IMAGE_MS = 15 * 60 * 1000,
};

struct layout_image {
    /* The digest of the manifest for this machine's CPU architecture. */
    char manifest[IMAGE_DIGEST];
    /* The digest of the image's configuration, which runtimes use as the image ID. */
    char id[IMAGE_DIGEST];
};
/* Looks up an image in the layout by its full name, as returned by image_name_full. Returns E_NOTFOUND if the image or
 * the layout does not exist. */
int layout_find(const char *layout, const char *full, struct layout_image *out, struct error *err);
/* Works like layout_find with an index.json that has been read already. `layout` may also be a tar archive. */
int layout_find_in_index(const char *layout, struct mp index, const char *full,
                         struct layout_image *out, struct error *err);
/* Parses a JSON file in a tar archive, which may be compressed. */
MUST_CHECK int layout_read_member(const char *archive, const char *name, int cancel,
                                  struct buf *out, struct error *err);
/* Copies the image into the image store of the runtime, which must be containerd. `cancel` works as in struct
 * exec_options. */
int layout_import(const char *layout, const struct layout_image *image, const char *full,
                  const struct cri *cri, int cancel, struct error *err);
