/* Declarations shared by the files that implement volumes.h. The pod's directory on the tmpfs (volumes.memory)
 * contains:
 *
 *   volumes/NAME              each volume except a disk-backed emptyDir or a hostPath; it is a directory, a
 *                             mount point, or a link to the directory of a persistent volume
 *   subpaths/CONTAINER/INDEX  the bind mounts of subPaths
 *   claims/NAME               the type and name of a claim's PersistentVolume (volume_publish.c)
 *   tokens/NAME.INDEX         cached tokens with their renewal and expiration times
 *   certificates/NAME.INDEX   the key and certificate of a podCertificate source (volume_certificate.c)
 *
 * Pods can write only inside the volumes, not to these directories. */
#pragma once

#include "node/volumes/volume_files.h"
#include "node/volumes/volumes.h"

/* --- a volume in the pod's spec --- */

struct volume {
    struct str name;
    struct str type;  /* The name of the volume's source field, such as "configMap". */
    struct mp source; /* The value of the volume's source field. */
    struct mp spec;   /* The whole element of spec.volumes. */
};
/* Parses an element of spec.volumes. */
struct volume volume_read(struct mp spec);
bool volume_find(const struct volumes *v, struct str name, struct volume *out);
/* Returns whether some container of the pod mounts the volume, or has it as a device. */
bool volume_is_used(struct mp pod, struct str name);
/* Returns whether the volume is written with volume_files_write, which is true for configMap, secret, downwardAPI and
 * projected volumes. */
bool volume_has_files(const struct volume *vol);
/* Returns whether the volume is an emptyDir on disk. */
bool volume_is_on_disk(const struct volume *vol);
/* Returns whether the volume refers to a PersistentVolumeClaim, which an ephemeral volume also does. */
bool volume_is_claim(const struct volume *vol);
/* Returns the volume's path on the host. The caller frees the result with mem_free. */
char *volume_host_path(const struct volumes *v, const struct volume *vol);
/* Returns whether containers must mount the volume read-only. */
bool volume_is_readonly(const struct volume *vol);
/* Unmounts the volumes in a directory, and then removes it with everything that was not mounted. */
void volume_dir_remove(const char *dir);

/* --- the pod's security context --- */

int64_t pod_fs_group(struct mp pod); /* Returns the pod's fsGroup, or NOBODY if it has none. */
/* Returns the user that all of the pod's containers run as, who then owns its tokens, or NOBODY if there is no such
 * user. */
int64_t pod_common_user(struct mp pod);
/* Makes the pod's fsGroup, if it has one, the group of all files in a volume, and gives that group read and write
 * access. It honors fsGroupChangePolicy. */
int volume_apply_fs_group(struct mp pod, const char *path, struct error *err);

/* --- the volume types --- */

int volume_make_empty(const struct volumes *v, const struct volume *vol, struct error *err);
/* Checks that the path of a hostPath volume has the required type. A missing path is created if the type is
 * FileOrCreate or DirectoryOrCreate, and also, as a directory, if no type is set. `source` is the hostPath field of a
 * pod's volume or of a PersistentVolume. */
int volume_check_host_path(struct mp source, struct error *err);
int volume_make_claim(const struct volumes *v, const struct volume *vol, struct error *err);
/* Fetches the PersistentVolume of a claim that the pod already uses, even if the claim is being deleted. */
MUST_CHECK int volume_read_bound(const struct volumes *v, const struct volume *vol, struct buf *pv,
                                 struct error *err);
/* Fetches the PersistentVolume that is bound to this PersistentVolumeClaim. */
MUST_CHECK int volume_read_of_claim(const struct volumes *v, struct mp claim, struct buf *pv,
                                    struct error *err);
/* Returns whether volume_note_claim was given a PersistentVolume of the type `local`. */
bool volume_is_noted_local(const struct volumes *v, const struct volume *vol);
/* Stores what volumes_publish needs to know about the PersistentVolume of a claim. */
int volume_note_claim(const struct volumes *v, const struct volume *vol, struct mp pv,
                      struct error *err);
int volume_make_persistent(const struct volumes *v, const struct volume *vol, struct mp pv,
                           struct error *err);
/* Returns whether any pod has a link to the persistent volume at `target`. `pods` is the parent of the pods'
 * directories on the tmpfs. The directory named `except` is ignored. */
bool volume_is_linked(const char *pods, const char *except, const char *target);
/* Sets up a CSI volume. `pv` is the PersistentVolume, or MP_END for an inline volume in the pod's spec. */
int volume_make_csi(const struct volumes *v, const struct volume *vol, struct mp pv,
                    struct error *err);
int volume_make_nfs(const struct volumes *v, struct str name, struct mp source, struct mp options,
                    bool readonly, struct error *err);
/* Creates a file system on the device, unless it has a signature of any kind. The default `type` is ext4. */
int volume_format_if_blank(const char *device, struct str type, struct error *err);

/* --- volumes with files --- */

#define CERTIFICATES_API "/apis/certificates.k8s.io/v1"

/* One pass over the pod's volumes. */
struct volume_pass {
    bool is_setup;        /* The pod has not started, so it must not get anything from a cache. */
    bool lacks_bundle;    /* A ClusterTrustBundle could not be read. */
    int64_t next_s;       /* The earliest time at which some volume needs another pass, or 0. */
    struct error warning; /* A problem that did not prevent the files from being written. */
};
/* Collects the files that a configMap, secret, downwardAPI or projected volume should contain. */
int volume_collect(const struct volumes *v, const struct volume *vol, struct volume_files *out,
                   struct volume_pass *pass, struct error *err);
int volume_token(const struct volumes *v, struct str volume, unsigned index, struct mp source,
                 struct buf *token, int64_t *renew_s, struct error *err);
MUST_CHECK int volume_trust_bundle(const struct volumes *v, struct mp source, bool is_fresh,
                                   struct buf *out, struct error *err);

struct volume_certificate {
    struct buf key, chain; /* Both are in PEM format, and the caller frees them. */
    int64_t due_s;         /* When to ask again. */
    struct error warning;  /* It is set if the certificate should have been replaced by now. */
};
MUST_CHECK int volume_certificate(const struct volumes *v, struct str volume, unsigned index,
                                  struct mp source, struct volume_certificate *out,
                                  struct error *err);
