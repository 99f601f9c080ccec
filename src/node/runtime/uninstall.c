/* Removes a stopped node from its machine for good. Beyond node_wipe, this covers a runtime that the node does not own,
 * and the cgroups, directories and tables that nodes leave in place because they may need them again. */
#include "base/mem.h"
#include "node/csi/csi.h"
#include "node/host/exec.h"
#include "node/host/mounts.h"
#include "node/host/paths.h"
#include "node/host/pod_network/network_wipe.h"
#include "node/host/slice.h"
#include "node/node.h"
#include "node/runtime/runtime_internal.h"

#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#define CGROUP_ROOT "/sys/fs/cgroup"

static const char *const qos_cgroups[] = {"/kubepods/burstable", "/kubepods/besteffort",
                                          "/kubepods"};

/* Other programs may use the same runtime, so only the sandboxes of this node's pods are removed. */
static int foreign_sandboxes_remove(const char *socket, const struct map *uids, struct error *err)
{
    Cri__ListPodSandboxRequest list = CRI__LIST_POD_SANDBOX_REQUEST__INIT;
    Cri__ListPodSandboxResponse *pods = NULL;
    struct cri *cri = cri_new(socket);
    int rc = cri_call(cri, CRI_LIST_POD_SANDBOX, &list, NULL, &pods, err);
    for (size_t i = 0; !rc && i < pods->n_items; i++) {
        Cri__SandboxRequest request = CRI__SANDBOX_REQUEST__INIT;
        const char *uid = pods->items[i]->metadata ? pods->items[i]->metadata->uid : "";
        if (!map_get(uids, uid, strlen(uid))) continue;
        request.pod_sandbox_id = pods->items[i]->id;
        rc = cri_call(cri, CRI_STOP_POD_SANDBOX, &request, NULL, NULL, err);
        if (!rc) rc = cri_call(cri, CRI_REMOVE_POD_SANDBOX, &request, NULL, NULL, err);
    }
    cri_answer_free(pods);
    cri_free(cri);
    return rc ? error_wrap(err, rc, "start the container runtime at %s, which has the node's pods",
                           socket)
              : 0;
}

static bool cgroup_exists(const struct cgroups *c, const char *path)
{
    mem_auto char *dir = mem_printf("%s%s%s", c->root, c->unified ? "" : "/memory", path);
    return path_exists(dir);
}

/* The parent cgroups stay while other nodes have pods in them. Their slices stay until the next reboot. */
static void pod_cgroups_remove(const struct map *uids, bool systemd)
{
    const struct cgroups c = {.root = CGROUP_ROOT,
                              .unified = path_exists(CGROUP_ROOT "/cgroup.controllers"),
                              .systemd = systemd};
    for (size_t i = 0; i < COUNT_OF(qos_cgroups); i++) {
        const char *uid;
        for (size_t at = 0; (uid = map_next(uids, &at));) {
            buf_auto struct buf path = BUF_INIT;
            mem_auto char *name = mem_printf("%s/pod%s", qos_cgroups[i], uid);
            cgroup_path(&c, name, &path);
            if (!systemd || cgroup_exists(&c, path.data)) (void)cgroup_remove(&c, path.data, NULL);
        }
        if (!systemd) cgroup_remove_empty(&c, qos_cgroups[i]);
    }
}

/* Detaches the volumes of pods. mount_detach does not propagate, so mounts below a hostPath stay on the host. */
static void pod_mounts_detach(const char *dir)
{
    static const char *const parts[] = {"pods", "run", "logs", "containerd/root"};
    for (size_t i = 0; i < COUNT_OF(parts); i++) {
        struct mount_points mounts = {0};
        mem_auto char *path = mem_printf("%s/%s", dir, parts[i]);
        mount_points_find(path, &mounts);
        /* A mount on one of these directories itself is an administrator's disk. */
        for (size_t k = 0; k < mounts.count; k++)
            if (strcmp(mounts.items[k], path) != 0) mount_detach(mounts.items[k]);
        mount_points_free(&mounts);
    }
}

int node_uninstall(const char *dir, const char *cri, struct error *err)
{
    /* containerd and the CNI plugins create these directories. Those that are not empty are in use by others. */
    static const char *const shared[] = {"/var/lib/cni/results", "/var/lib/cni",
                                         "/run/containerd/s", "/run/containerd", "/run/logship"};
    char real[PATH_MAX];
    struct map uids = {0};
    char *uid;
    if (!realpath(dir, real)) return 0;
    if (geteuid() != 0) return error_set(err, E_DENIED, "removing containers needs root");
    node_uids_collect(real, &uids);
    int rc = cri && uids.count ? foreign_sandboxes_remove(cri, &uids, err) : 0;
    if (!rc) {
        pod_mounts_detach(real);
        rc = node_wipe(real, err);
    }
    if (!rc) {
        pod_cgroups_remove(&uids, false);
        if (cri) pod_cgroups_remove(&uids, true);
        if (cri) slice_drop_ins_remove();
        csi_root_remove(real);
        node_files_remove_log_dirs();
        if (!cri) network_remove_host_port_chains();
        for (size_t i = 0; !cri && i < COUNT_OF(shared); i++) (void)rmdir(shared[i]);
    }
    for (size_t i = 0; (uid = map_next(&uids, &i));) mem_free(uid);
    map_free(&uids);
    return rc;
}
