#include "node/runtime/conmon_pods.h"

#include "base/mem.h"
#include "base/trace.h"
#include "node/host/exec.h"
#include "node/host/mounts.h"
#include "node/host/paths.h"
#include "node/host/pod_network/network_wipe.h"

#include <dirent.h>
#include <string.h>
#include <unistd.h>

typedef void entry_fn(const char *path, const char *name, const void *arg);

static void entries_each(const char *dir, entry_fn *fn, const void *arg)
{
    DIR *d = opendir(dir);
    struct dirent *entry;
    while (d && (entry = readdir(d))) {
        if (!strcmp(entry->d_name, ".") || !strcmp(entry->d_name, "..")) continue;
        mem_auto char *path = mem_printf("%s/%s", dir, entry->d_name);
        fn(path, entry->d_name, arg);
    }
    if (d) closedir(d);
}

static void container_delete(const char *path, const char *name, const void *root)
{
    (void)path;
    static const char *const runtimes[] = {"runc", "crun"};
    struct exec_options options = {.timeout_ms = 20 * 1000};
    for (size_t i = 0; i < 2; i++) {
        if (exec_run(EXEC(runtimes[i], "--root", root, "delete", "--force", name), &options, NULL,
                     NULL) == 0)
            return;
    }
}

/* Removes a pod's cgroup from one cgroup hierarchy. */
static void hierarchy_clean(const char *path, const char *name, const void *uid)
{
    (void)name;
    mem_auto char *group = mem_printf("%s/logship/%s", path, (const char *)uid);
    (void)rmdir(group);
}

static void pod_clean(const char *path, const char *uid, const void *arg)
{
    (void)arg;
    mem_auto char *fs = mem_printf("%s/fs", path),
                  *unified = mem_printf("/sys/fs/cgroup/logship/%s", uid);
    struct mount_points overlays = {0};
    mount_points_find(fs, &overlays);
    for (size_t i = overlays.count; i > 0; i--) mount_detach(overlays.items[i - 1]);
    mount_points_free(&overlays);
    path_remove_tree(fs);
    entries_each("/sys/fs/cgroup", hierarchy_clean, uid);
    (void)rmdir(unified);
}

void conmon_pods_remove(const char *dir)
{
    mem_auto char *runtime = mem_printf("%s/run/runtime", dir), *run = mem_printf("%s/run", dir);
    mem_auto char *pods = mem_printf("%s/pods", dir), *cni = mem_printf("%s/cni", dir);
    if (!path_exists(runtime)) return;
    trace_info("node",
               "%s: stopping the containers of an older agent, to restart them with containerd",
               dir);
    entries_each(runtime, container_delete, runtime);
    entries_each(pods, pod_clean, NULL);
    network_wipe(dir);
    mount_detach(run);
    path_remove_tree(cni);
}
