/* Builds the names by which masters, nodes and Kubernetes' external attachers identify a CSI volume. These functions do
 * no I/O. */
#pragma once

#include "base/str.h"

#define CSI_VOLUME_PREFIX "kubernetes.io/csi/"

/* Returns "kubernetes.io/csi/DRIVER^HANDLE", the name that a Node's status.volumesInUse contains. The caller frees the
 * result with mem_free. */
char *csi_volume_name(struct str driver, struct str handle);
/* Splits a name from csi_volume_name into the driver and the handle. Returns false if the name has another format. */
bool csi_volume_name_split(struct str name, struct str *driver, struct str *handle);

struct csi_hashed {
    char text[sizeof "csi-" + 64];
};
/* Returns "csi-" followed by the hexadecimal SHA-256 of the three strings concatenated. */
struct csi_hashed csi_hashed_name(struct str a, struct str b, struct str c);
static inline struct csi_hashed csi_attachment_name(struct str driver, struct str handle,
                                                    struct str node)
{
    return csi_hashed_name(handle, driver, node);
}
