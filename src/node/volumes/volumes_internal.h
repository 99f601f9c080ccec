/* What the files of this folder share. Below the pod's directory on the tmpfs (volumes.memory) lie
 *
 *   volumes/NAME              a volume that is no emptyDir on disk: a directory, a mount, or a link to
 *                             the directory of a persistent volume
 *   subpaths/CONTAINER/INDEX  where subPaths are bound to
 *   tokens/NAME.INDEX         tokens with their times
 *
 * Pods cannot write to these directories, only into the volumes. */
#ifndef LOGSHIP_NODE_VOLUMES_INTERNAL_H
#define LOGSHIP_NODE_VOLUMES_INTERNAL_H

#include "node/volumes/volume_files.h"
#include "node/volumes/volumes.h"

/* --- a volume of the pod's spec --- */

struct volume {
    struct str name;
    struct str type;  /* "configMap" */
    struct mp source; /* the value of this field */
    struct mp spec;   /* the whole element of spec.volumes */
};
/* spec: an element of spec.volumes. */
struct volume volume_read(struct mp spec);
bool volume_find(const struct volumes *v, struct str name, struct volume *out);
/* Is it written with volume_files_write? */
bool volume_has_files(const struct volume *vol);
/* Where it is on the host. mem_free. */
char *volume_host_path(const struct volumes *v, const struct volume *vol);
/* Must containers mount it read-only? */
bool volume_is_readonly(const struct volume *vol);

/* --- the pod's security context --- */

int64_t pod_fs_group(struct mp pod); /* or NOBODY */
/* The user of all containers of the pod, who then owns its tokens; or NOBODY. */
int64_t pod_common_user(struct mp pod);
/* Gives a volume to the pod's fsGroup, if there is one, as fsGroupChangePolicy says. */
int volume_give_to_group(struct mp pod, const char *path, struct error *err);

/* --- the types --- */

int volume_make_empty(const struct volumes *v, const struct volume *vol, struct error *err);
/* source: a hostPath of a pod or of a persistent volume. Checks the type, and creates what it says. */
int volume_check_host_path(struct mp source, struct error *err);
int volume_make_claim(const struct volumes *v, const struct volume *vol, struct error *err);
int volume_make_persistent(const struct volumes *v, const struct volume *vol, struct mp pv,
                           struct error *err);
/* Whether a pod has a link to the persistent volume at `target`. `pods` holds the pods' directories on the
 * tmpfs; the one with the name `except` does not count. */
bool volume_is_linked(const char *pods, const char *except, const char *target);
/* pv: MP_END for a volume that is written in the pod. */
int volume_make_csi(const struct volumes *v, const struct volume *vol, struct mp pv,
                    struct error *err);
int volume_make_nfs(const struct volumes *v, struct str name, struct mp source, struct mp options,
                    bool readonly, struct error *err);
/* What the files of a config map, secret, downwardAPI or projected volume are to be. *next_s is
 * lowered to the time at which one of its tokens is to be renewed; 0: none. */
int volume_collect(const struct volumes *v, const struct volume *vol, struct volume_files *out,
                   int64_t *next_s, struct error *err);
int volume_token(const struct volumes *v, struct str volume, unsigned index, struct mp source,
                 struct buf *token, int64_t *renew_s, struct error *err);

#endif
