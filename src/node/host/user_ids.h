/* Gives each pod with a user namespace its own range of the machine's user and group IDs.
 *
 * The range is recorded in the pod's directory, so it survives restarts of the agent and disappears with the pod. Files
 * never store these IDs, because volumes have an ID mapping. The functions block, and are thread-safe. */
#pragma once

#include "base/error.h"
#include "base/str.h"

#include <stdint.h>

enum { USER_IDS_PER_POD = 65536 };

struct user_id_pool {
    uint32_t first, ranges;
};
/* Finds the pool in the contents of /etc/subuid and /etc/subgid. As for a kubelet, it is the entry of the user
 * `kubelet`. Without one, it is a range that neither useradd nor systemd hands out. */
MUST_CHECK int user_ids_pool(struct str subuid, struct str subgid, struct user_id_pool *out,
                             struct error *err);

/* Stores the first ID of the pod with the directory PODS/UID, and assigns a range if the pod has none. */
MUST_CHECK int user_ids_assign(const char *pods, const char *uid, struct user_id_pool pool,
                               uint32_t *first, struct error *err);
/* Stores the first ID of a pod. Returns E_NOTFOUND if it has none. */
MUST_CHECK int user_ids_read(const char *pods, const char *uid, uint32_t *first, struct error *err);
void user_ids_release(const char *pods, const char *uid);

/* Tests whether the kernel can create a user namespace and mount `dir` with its mapping. */
bool user_ids_can_map(const char *dir);
