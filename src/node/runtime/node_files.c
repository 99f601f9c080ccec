#include "node/runtime/node_files.h"

#include "base/files.h"
#include "base/mem.h"
#include "base/trace.h"
#include "node/host/kubelet_socket.h"
#include "node/host/paths.h"
#include "node/host/relocate.h"
#include "node/runtime/pod_logs.h"
#include "node/runtime/runtime_internal.h"
#include "proto/object/object.h"

#include <dirent.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#define POD_LOGS  "/var/log/pods"
#define LOG_LINKS "/var/log/containers"
#define KUBELET   "/var/lib/kubelet"
/* Every kubelet creates this socket, even if it has another root directory. */
#define KUBELET_PLUGINS KUBELET "/device-plugins"
#define KUBELET_SOCKET  KUBELET_PLUGINS "/kubelet.sock"

enum { RETRY_BUSY_S = 5, RETRY_S = 60 };

/* The files in DIR/pods/UID that a kubelet has in ROOT/pods/UID. */
static const struct {
    const char *own, *published;
} pod_files[] = {{.own = "hosts", .published = "etc-hosts"},
                 {.own = "containers", .published = "containers"}};

/* --- the directories --- */

int node_files_check_logs_dir(const char *given, struct error *err)
{
    if (given && given[0] != '/')
        return error_set(err, E_INVALID, "--pod-logs-dir must be an absolute path");
    /* If an existing directory cannot be written, each pod reports that, and the node still starts. */
    int rc = given && !path_exists(given) ? path_check_dir(given, err) : 0;
    return rc < 0 ? error_wrap(err, rc, "--pod-logs-dir") : 0;
}

static int logs_dir_choose(struct runtime *r, const char *given, bool beside_kubelet,
                           struct error *err)
{
    mem_auto char *own = mem_printf("%s/logs", r->dir);
    if (!given && (!r->installed || beside_kubelet)) return 0;
    const char *dir = given ? given : POD_LOGS;
    /* If the default cannot be created, each pod reports that and keeps its logs in the node's directory. */
    int rc = path_make_dir(dir, 0750, err);
    if (rc < 0 && given) return error_wrap(err, rc, "--pod-logs-dir");
    if (given && path_is_same(dir, own)) return 0;
    (void)path_make_dir(LOG_LINKS, 0755, NULL);
    size_t length = strlen(dir);
    while (length > 0 && dir[length - 1] == '/') length--;
    r->files.logs = mem_strndup(dir, length);
    return 0;
}

int node_files_open(struct runtime *r, const struct node_files_options *options, struct error *err)
{
    /* A kubelet deletes the logs and volumes of pods that it does not know. Its socket counts even if nothing listens
     * on it, because the kubelet may start after this agent. */
    bool beside_kubelet = kubelet_socket_is_foreign(KUBELET_PLUGINS);
    r->files.root = mem_strdup(options->root);
    r->files.volumes = !beside_kubelet || !path_is_same(options->root, KUBELET);
    if (!r->files.volumes || (beside_kubelet && r->installed && !options->pod_logs_dir))
        trace_warn("node",
                   "a kubelet uses this machine and would delete the files of other pods, so "
                   "log collectors and backup agents will not find this node's pods. If the "
                   "kubelet is gone for good, remove " KUBELET_SOCKET " and restart the agent");
    struct error why = {0};
    if (!r->files.volumes && node_files_withdraw(r->dir, &why) < 0)
        trace_warn("node", "cannot remove the pods' volumes from the kubelet's directory: %s",
                   why.text);
    return logs_dir_choose(r, options->pod_logs_dir, beside_kubelet, err);
}

static char *record_path(const char *dir, const char *uid)
{
    return mem_printf("%s/" NODE_FILES_RECORDS "/%s", dir, uid);
}

/* The name ends with the UID, so that an older version removes the directory once the pod is gone. */
static char *waiting_path(const char *dir, const char *uid)
{
    return mem_printf("%s/logs/.moving_%s", dir, uid);
}

static char *pod_dir_path(const char *dir, const char *uid)
{
    return mem_printf("%s/kubelet/pods/%s", dir, uid);
}

/* Returns the pod's log directory according to its record, or NULL if the record names none. */
static char *record_read_logs(const char *dir, const char *uid)
{
    mem_auto char *path = record_path(dir, uid), *end = mem_printf("_%s", uid);
    struct buf buf_auto text = BUF_INIT;
    /* The path will be deleted, so it must be that of this pod. */
    if (path_read(path, &text, NULL) < 0 || !text.len || text.data[0] != '/' ||
        !str_ends(str_of(text.data), end))
        return NULL;
    return mem_strdup(text.data);
}

/* Writes the pod's record. *logs is set to the directory in which its logs are published, or to NULL. Logs that have
 * been published stay where they are, even if the node's option has changed. */
static int record_make(const struct runtime_pod *p, const char *entry, char **logs,
                       struct error *err)
{
    const struct runtime *r = p->runtime;
    mem_auto char *records = mem_printf("%s/" NODE_FILES_RECORDS, r->dir);
    mem_auto char *path = record_path(r->dir, p->brief->uid), *now = relocate_resolve(entry);
    struct buf buf_auto old = BUF_INIT;
    *logs = NULL;
    if (strcmp(now, entry) != 0)
        *logs = mem_strdup(now);
    else if (r->files.logs)
        *logs = mem_printf("%s%s", r->files.logs, strrchr(entry, '/'));
    struct str text = str_of(*logs ? *logs : "");
    if (path_read(path, &old, NULL) == 0 && str_eq(buf_str(&old), text)) return 0;
    int rc = path_make_dir(records, 0700, err);
    return rc < 0 ? rc : path_replace(path, text, 0600, err);
}

/* --- logs --- */

static int containers_list(const struct runtime_pod *p, Cri__ListContainersResponse **out,
                           struct error *err)
{
    struct label_filter labels;
    Cri__ContainerFilter filter = CRI__CONTAINER_FILTER__INIT;
    Cri__ListContainersRequest request = CRI__LIST_CONTAINERS_REQUEST__INIT;
    label_filter_make(p->runtime, p->brief->uid, &labels);
    filter.label_selector = labels.entries;
    filter.n_label_selector = labels.count;
    request.filter = &filter;
    return cri_call(p->runtime->cri, CRI_LIST_CONTAINERS, &request, NULL, out, err);
}

static int logs_reopen(void *pod, struct error *err)
{
    const struct runtime_pod *p = pod;
    Cri__ListContainersResponse *list = NULL;
    int rc = containers_list(p, &list, err);
    for (size_t i = 0; rc == 0 && i < list->n_containers; i++) {
        Cri__ContainerRequest request = CRI__CONTAINER_REQUEST__INIT;
        request.container_id = list->containers[i]->id;
        if (list->containers[i]->state == CRI__CONTAINER_STATE__CONTAINER_STATE_RUNNING)
            rc = cri_call(p->runtime->cri, CRI_REOPEN_CONTAINER_LOG, &request, NULL, NULL, err);
    }
    cri_answer_free(list);
    return rc;
}

static int logs_move(const struct runtime_pod *p, const char *entry, const char *target,
                     struct error *err)
{
    mem_auto char *waiting = waiting_path(p->runtime->dir, p->brief->uid);
    const struct pod_logs_move move = {.entry = entry,
                                       .target = target,
                                       .waiting = waiting,
                                       .reopen = logs_reopen,
                                       .ctx = (void *)p};
    int rc = p->runtime->files.logs ? path_make_dir(p->runtime->files.logs, 0750, err) : 0;
    return rc < 0 ? rc : pod_logs_move(&move, err);
}

static int logs_link_all(const struct runtime_pod *p, const char *dir, struct error *err)
{
    Cri__ListContainersResponse *list = NULL;
    int rc = containers_list(p, &list, err);
    for (size_t i = 0; rc == 0 && i < list->n_containers; i++) {
        const Cri__ContainerListItem *c = list->containers[i];
        if (!c->metadata) continue;
        const struct pod_logs_run run = {
            dir, p->brief->ns, p->brief->name, c->metadata->name, c->id, c->metadata->attempt};
        rc = pod_logs_link(LOG_LINKS, &run, err);
    }
    cri_answer_free(list);
    return rc;
}

bool node_files_link_log(const struct runtime_pod *p, const char *container, unsigned attempt,
                         const char *id)
{
    mem_auto char *dir = record_read_logs(p->runtime->dir, p->brief->uid);
    const struct pod_logs_run run = {dir, p->brief->ns, p->brief->name, container, id, attempt};
    struct error err = {0};
    if (!dir) return true;
    pod_logs_unlink_earlier(LOG_LINKS, &run);
    if (pod_logs_link(LOG_LINKS, &run, &err) >= 0) return true;
    p->event(p->ctx, container, true, "FailedPublishFiles", err.text);
    return false;
}

int node_files_prepare(const struct runtime_pod *p, struct error *err)
{
    mem_auto char *entry = pod_logs_entry(p), *target = NULL;
    /* A reboot empties /var/log on some machines. */
    relocate_drop_broken_link(entry);
    for (size_t i = 0; i < COUNT_OF(pod_files); i++) {
        mem_auto char *own =
            mem_printf("%s/pods/%s/%s", p->runtime->dir, p->brief->uid, pod_files[i].own);
        relocate_drop_broken_link(own);
    }
    /* node_files_publish repeats these steps, and reports their failures. */
    struct error ignored = {0};
    if (record_make(p, entry, &target, &ignored) == 0 && target)
        (void)logs_move(p, entry, target, &ignored);
    return path_make_dir(entry, 0755, err);
}

/* --- publishing --- */

static int pod_dir_publish(const struct runtime_pod *p, struct error *err)
{
    struct pod_environment v;
    pod_environment_open(p, &v);
    mem_auto char *containers = mem_printf("%s/containers", v.dir);
    int rc = path_make_dir(v.kubelet, 0750, err);
    if (rc == 0) rc = path_make_dir(containers, 0750, err);
    for (size_t i = 0; rc == 0 && i < COUNT_OF(pod_files); i++) {
        mem_auto char *own = mem_printf("%s/%s", v.dir, pod_files[i].own);
        mem_auto char *published = mem_printf("%s/%s", v.kubelet, pod_files[i].published);
        rc = relocate_expose(own, published, true, err);
    }
    if (rc == 0) rc = volumes_publish(&v.volumes, err);
    pod_environment_close(&v);
    return rc;
}

/* Reports a failure and stores it in *failure, and returns the seconds until the next attempt. */
static int failure_report(const struct runtime_pod *p, int rc, const char *what,
                          const struct error *err, struct error *failure)
{
    if (rc == 0) return 0;
    mem_auto char *text = mem_printf("%s: %s", what, err->text);
    trace_debug("node", "%s/%s: %s", p->brief->ns, p->brief->name, text);
    (void)error_set(failure, rc, "%s", text);
    if (rc == E_BUSY) return RETRY_BUSY_S;
    p->event(p->ctx, NULL, true, "FailedPublishFiles", text);
    return RETRY_S;
}

int node_files_publish(const struct runtime_pod *p, struct error *failure)
{
    mem_auto char *entry = pod_logs_entry(p), *logs = NULL;
    struct error err = {0};
    int rc = record_make(p, entry, &logs, &err);
    if (rc < 0) return failure_report(p, rc, "The pod's files cannot be published", &err, failure);
    if (logs) rc = logs_move(p, entry, logs, &err);
    if (logs && rc == 0) rc = logs_link_all(p, logs, &err);
    int logs_s = failure_report(p, rc, "Log collectors cannot find the pod's logs", &err, failure);
    rc = p->runtime->files.volumes ? pod_dir_publish(p, &err) : 0;
    int volumes_s =
        failure_report(p, rc, "Backup agents cannot find the pod's files", &err, failure);
    return !logs_s || (volumes_s && volumes_s < logs_s) ? volumes_s : logs_s;
}

/* --- removing --- */

void node_files_remove_pod_dir(const char *dir, const char *uid)
{
    char real[PATH_MAX];
    mem_auto char *pod = pod_dir_path(dir, uid), *record = record_path(dir, uid);
    if (!path_exists(record) || !realpath(pod, real)) return;
    volumes_unpublish(real);
    for (size_t i = 0; i < COUNT_OF(pod_files); i++) {
        mem_auto char *path = mem_printf("%s/%s", real, pod_files[i].published);
        mount_remove(path);
        path_remove_tree(path);
    }
    (void)rmdir(real);
}

void node_files_forget(const char *dir, const char *uid)
{
    mem_auto char *logs = record_read_logs(dir, uid), *pod = pod_dir_path(dir, uid);
    mem_auto char *record = record_path(dir, uid);
    mem_auto char *waiting = waiting_path(dir, uid);
    path_remove_tree(waiting);
    if (logs) {
        mem_auto char *entry = mem_printf("%s/logs%s", dir, strrchr(logs, '/'));
        pod_logs_remove(LOG_LINKS, logs);
        relocate_drop_broken_link(entry);
    }
    if (!path_exists(pod)) (void)unlink(record);
}

void node_files_remove(const char *dir, const char *uid)
{
    mem_auto char *record = record_path(dir, uid);
    node_files_remove_pod_dir(dir, uid);
    node_files_forget(dir, uid);
    (void)unlink(record);
}

/* Returns the UID of the next record in `records`, which may be NULL, or NULL at the end. */
static const char *record_next(DIR *records)
{
    struct uid uid;
    for (struct dirent *entry; records && (entry = readdir(records));)
        if (uid_parse(str_of(entry->d_name), &uid)) return entry->d_name;
    return NULL;
}

void node_files_wipe(const char *dir)
{
    mem_auto char *path = mem_printf("%s/" NODE_FILES_RECORDS, dir);
    DIR *records = opendir(path);
    for (const char *uid; (uid = record_next(records));) node_files_remove(dir, uid);
    if (records) closedir(records);
    path_remove_tree(path);
}

void node_files_remove_log_dirs(void)
{
    if (kubelet_socket_is_foreign(KUBELET_PLUGINS)) return;
    (void)rmdir(POD_LOGS);
    (void)rmdir(LOG_LINKS);
}

static int pod_withdraw(const char *dir, const char *uid, struct error *err)
{
    mem_auto char *volumes = mem_printf("%s/pods/%s/volumes", dir, uid);
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < COUNT_OF(pod_files); i++) {
        mem_auto char *own = mem_printf("%s/pods/%s/%s", dir, uid, pod_files[i].own);
        rc = relocate_move_back(own, err);
    }
    DIR *d = opendir(volumes);
    for (struct dirent *entry; rc == 0 && d && (entry = readdir(d));) {
        mem_auto char *own = mem_printf("%s/%s", volumes, entry->d_name);
        rc = relocate_move_back(own, err);
    }
    if (d) closedir(d);
    if (rc == 0) node_files_remove_pod_dir(dir, uid);
    return rc;
}

int node_files_withdraw(const char *dir, struct error *err)
{
    mem_auto char *path = mem_printf("%s/" NODE_FILES_RECORDS, dir);
    DIR *records = opendir(path);
    int rc = 0;
    for (const char *uid; rc == 0 && (uid = record_next(records));)
        rc = pod_withdraw(dir, uid, err);
    if (records) closedir(records);
    return rc;
}
