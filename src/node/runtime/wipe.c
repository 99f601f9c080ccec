/* Removes what a stopped node left on this machine. */
#include "base/mem.h"
#include "node/cri/containerd.h"
#include "node/csi/csi.h"
#include "node/host/exec.h"
#include "node/host/mounts.h"
#include "node/host/paths.h"
#include "node/host/pod_network/network_wipe.h"
#include "node/network/network.h"
#include "node/node.h"
#include "node/runtime/allocatable.h"
#include "node/runtime/conmon_pods.h"
#include "node/runtime/node_files.h"

#include <limits.h>
#include <stdlib.h>

int node_wipe(const char *dir, struct error *err)
{
    char real[PATH_MAX];
    if (!realpath(dir, real)) return error_set(err, E_NOTFOUND, "%s does not exist", dir);
    mem_auto char *run = mem_printf("%s/run", real), *pods = mem_printf("%s/pods", real);
    mem_auto char *state = mem_printf("%s/state", real), *cni = mem_printf("%s/cni", real);
    mem_auto char *network = mem_printf("%s/network", real);
    allocatable_withdraw(ALLOCATABLE_DIR, real);
    int rc = containerd_stop(real, err);
    if (rc == E_NOTFOUND) rc = 0;
    conmon_pods_remove(real);
    node_files_wipe(real);
    mount_detach(run);
    csi_root_wipe(real);
    network_remove(real);
    const char *const trees[] = {pods, state, cni, network};
    for (size_t i = 0; i < 4; i++) path_remove_tree(trees[i]);
    return rc;
}
