/* The names by which masters, nodes and Kubernetes' attachers know a volume of a CSI driver. Pure. */
#ifndef LOGSHIP_PROTO_NODE_CSI_NAMES_H
#define LOGSHIP_PROTO_NODE_CSI_NAMES_H

#include "base/str.h"

#define CSI_VOLUME_PREFIX "kubernetes.io/csi/"

/* "kubernetes.io/csi/DRIVER^HANDLE", as in a Node's status.volumesInUse. mem_free. */
char *csi_volume_name(struct str driver, struct str handle);
/* The reverse. False: it is no such name. */
bool csi_volume_name_split(struct str name, struct str *driver, struct str *handle);

struct csi_hashed {
    char text[sizeof "csi-" + 64];
};
/* "csi-" and the SHA-256 of the three texts. */
struct csi_hashed csi_hashed_name(struct str a, struct str b, struct str c);
static inline struct csi_hashed csi_attachment_name(struct str driver, struct str handle,
                                                    struct str node)
{
    return csi_hashed_name(handle, driver, node);
}

#endif
