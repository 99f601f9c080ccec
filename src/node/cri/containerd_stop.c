/* Stops the agent's private containerd and all of its pods. Pods are normally removed through CRI, which also calls the
 * network plugins. Anything that a broken runtime leaves behind is then removed directly. */
#include "node/cri/containerd.h"

#include "base/mem.h"
#include "base/trace.h"
#include "node/cri/containerd_internal.h"
#include "node/host/cgroup.h"
#include "node/host/exec.h"
#include "node/host/paths.h"
#include "node/host/pod_network/network_wipe.h"
#include "node/host/relocate.h"

#include <dirent.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <unistd.h>

#define CNI_RESULTS "/var/lib/cni/results"
#define CGROUPS     "/sys/fs/cgroup"

enum { REMOVERS = 8 };

struct removal {
    const struct containerd *c;
    Cri__ListPodSandboxResponse *pods;
    atomic_size_t next;
    bool spares_host_network;
};

static void pod_remove(const struct cri *cri, char *id)
{
    Cri__SandboxRequest request = CRI__SANDBOX_REQUEST__INIT;
    struct error err = {0};
    request.pod_sandbox_id = id;
    int rc = cri_call(cri, CRI_STOP_POD_SANDBOX, &request, NULL, NULL, &err);
    if (rc == 0) rc = cri_call(cri, CRI_REMOVE_POD_SANDBOX, &request, NULL, NULL, &err);
    if (rc < 0 && rc != E_NOTFOUND)
        trace_warn("node", "force-removing pod sandbox %.12s: %s", id, err.text);
}

static bool sandbox_has_address(const struct cri *cri, char *id)
{
    Cri__SandboxRequest request = CRI__SANDBOX_REQUEST__INIT;
    Cri__SandboxStatusResponse *answer = NULL;
    request.pod_sandbox_id = id;
    const bool has = cri_call(cri, CRI_POD_SANDBOX_STATUS, &request, NULL, &answer, NULL) == 0 &&
                     answer->status && answer->status->network && *answer->status->network->ip;
    cri_answer_free(answer);
    return has;
}

static void *pods_remover(void *arg)
{
    struct removal *r = arg;
    for (size_t i; (i = atomic_fetch_add(&r->next, 1)) < r->pods->n_items;)
        if (!r->spares_host_network || sandbox_has_address(r->c->cri, r->pods->items[i]->id))
            pod_remove(r->c->cri, r->pods->items[i]->id);
    return NULL;
}

/* Removes a pod's cgroup. The runtime leaves it behind, as well as the cgroups of containers whose exit it missed. The
 * parent cgroups are removed with their last pod. */
static void cgroups_remove(const char *uid)
{
    static const char *const classes[] = {"/kubepods/burstable", "/kubepods/besteffort",
                                          "/kubepods"};
    const struct cgroups groups = {.root = CGROUPS,
                                   .unified = path_exists(CGROUPS "/cgroup.controllers")};
    for (size_t i = 0; i < 3; i++) {
        mem_auto char *pod = mem_printf("%s/pod%s", classes[i], uid);
        (void)cgroup_remove(&groups, pod, NULL);
        cgroup_remove_empty(&groups, classes[i]);
    }
}

static void removal_run(struct removal *r)
{
    pthread_t threads[REMOVERS];
    size_t count = 0;
    r->next = 0;
    while (count < REMOVERS && count + 1 < r->pods->n_items &&
           pthread_create(&threads[count], NULL, pods_remover, r) == 0)
        count++;
    pods_remover(r);
    while (count) pthread_join(threads[--count], NULL);
}

/* Pods in the host's network go last, because a network plugin may need its own pod to detach the others. */
static void pods_remove(const struct containerd *c)
{
    Cri__ListPodSandboxRequest request = CRI__LIST_POD_SANDBOX_REQUEST__INIT;
    struct removal r = {.c = c, .spares_host_network = true};
    if (cri_call(c->cri, CRI_LIST_POD_SANDBOX, &request, NULL, &r.pods, NULL) < 0) return;
    removal_run(&r);
    r.spares_host_network = false;
    removal_run(&r);
    for (size_t i = 0; i < r.pods->n_items; i++)
        if (r.pods->items[i]->metadata) cgroups_remove(r.pods->items[i]->metadata->uid);
    cri_answer_free(r.pods);
}

static void node_cgroups_remove(const struct containerd *c)
{
    struct map uids = {0};
    char *uid;
    node_uids_collect(c->node, &uids);
    for (size_t i = 0; (uid = map_next(&uids, &i));) {
        cgroups_remove(uid);
        mem_free(uid);
    }
    map_free(&uids);
}

/* Removes the cached CNI results of a container. They are kept for a later plugin call, which will never happen. */
static void network_results_remove(const char *id)
{
    DIR *dir = opendir(CNI_RESULTS);
    struct dirent *entry;
    while (dir && (entry = readdir(dir))) {
        mem_auto char *file = mem_printf(CNI_RESULTS "/%s", entry->d_name);
        if (strstr(entry->d_name, id)) (void)unlink(file);
    }
    if (dir) closedir(dir);
}

static void containers_kill(const struct containerd *c)
{
    mem_auto char *root = mem_printf("%s/runtime/k8s.io", c->run);
    DIR *dir = opendir(root);
    struct dirent *entry;
    while (dir && (entry = readdir(dir))) {
        if (entry->d_name[0] == '.') continue;
        const char *id = entry->d_name;
        if (exec_run(EXEC("runc", "--root", root, "delete", "--force", id), NULL, NULL, NULL) < 0)
            (void)exec_run(EXEC("crun", "--root", root, "delete", "--force", id), NULL, NULL, NULL);
        network_results_remove(id);
    }
    if (dir) closedir(dir);
}

/* Kills the containerd-shim process of each pod. The shims are recognized by containerd's socket in their arguments. */
static void shims_kill(const struct containerd *c)
{
    DIR *dir = opendir("/proc");
    struct dirent *entry;
    while (dir && (entry = readdir(dir))) {
        long pid = strtol(entry->d_name, NULL, 10);
        struct buf buf_auto command = BUF_INIT;
        mem_auto char *file = mem_printf("/proc/%ld/cmdline", pid);
        if (pid <= 1 || path_read(file, &command, NULL) < 0 || !command.len) continue;
        if (strstr(command.data, "containerd-shim") &&
            memmem(command.data, command.len, c->socket, strlen(c->socket)))
            kill((pid_t)pid, SIGKILL);
    }
    if (dir) closedir(dir);
}

int containerd_stop(const char *dir, struct error *err)
{
    struct containerd c;
    struct error why = {0};
    int rc = containerd_open(dir, false, &c, &why);
    if (rc == E_NOTFOUND) return 0;
    if (rc < 0) return error_set(err, rc, "%s", why.text);
    if ((containerd_pid(&c) && containerd_is_responsive(&c)) || containerd_start(&c, &why) == 0)
        pods_remove(&c);
    else
        trace_warn("node", "force-removing pods: %s", why.text);
    containerd_terminate(&c);
    containers_kill(&c);
    shims_kill(&c);
    mounts_remove_below(c.run);
    mounts_remove_below(c.dir);
    node_cgroups_remove(&c);
    network_wipe(c.node);
    mem_auto char *addresses = mem_printf("%s/cni", c.node);
    path_remove_tree(addresses);
    path_remove_tree(c.run);
    relocate_drop_broken_link(STABLE_SOCKET);
    (void)rmdir("/run/logship"); /* This succeeds only if no other node uses the directory. */
    (void)unlink(c.config);
    containerd_close(&c);
    return 0;
}
