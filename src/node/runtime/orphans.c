#include "node/runtime/orphans.h"

#include "base/mem.h"
#include "node/csi/csi.h"
#include "node/host/paths.h"
#include "node/runtime/runtime_internal.h"
#include "proto/object/object.h"

#include <dirent.h>
#include <stdio.h>

static void uid_add(struct map *uids, const char *text)
{
    struct uid uid;
    if (!uid_parse(str_of(text), &uid) || map_get(uids, text, UID_TEXT - 1)) return;
    char *copy = mem_strdup(text);
    map_put(uids, copy, UID_TEXT - 1, copy);
}

/* Calls `visit` for each directory entry whose name is long enough to end with a UID. */
static void each_entry(const char *dir, void (*visit)(void *arg, const char *name, const char *uid),
                       void *arg)
{
    DIR *d = opendir(dir);
    struct dirent *entry;
    while (d && (entry = readdir(d))) {
        size_t n = strlen(entry->d_name);
        if (n >= UID_TEXT - 1) visit(arg, entry->d_name, entry->d_name + n - (UID_TEXT - 1));
    }
    if (d) closedir(d);
}

static void entry_add(void *arg, const char *name, const char *uid)
{
    (void)name;
    uid_add(arg, uid);
}

static void holder_add(void *uids, struct str uid)
{
    mem_auto char *text = mem_strndup(uid.p, uid.n);
    uid_add(uids, text);
}

void runtime_find_pods(struct runtime *r, struct map *uids)
{
    mem_auto char *pods = mem_printf("%s/pods", r->dir), *logs = mem_printf("%s/logs", r->dir);
    mem_auto char *memory = mem_printf("%s/run/volumes", r->dir);
    mem_auto char *published = mem_printf("%s/" NODE_FILES_RECORDS, r->dir);
    struct runtime_list list;
    each_entry(published, entry_add, uids);
    each_entry(pods, entry_add, uids);
    each_entry(logs, entry_add, uids);
    each_entry(memory, entry_add, uids);
    if (r->csi) csi_each_pod(r->csi, holder_add, uids);
    device_sources_each_pod(&r->devices, holder_add, uids);
    if (!r->own || runtime_list(r, &list, NULL) < 0) return;
    for (size_t i = 0; i < list.sandbox_count; i++) uid_add(uids, list.sandboxes[i].uid);
    runtime_list_free(&list);
}

struct log_search {
    const char *logs, *uid;
};

static void logs_remove(void *arg, const char *name, const char *uid)
{
    const struct log_search *s = arg;
    if (strcmp(uid, s->uid) != 0) return;
    mem_auto char *dir = mem_printf("%s/%s", s->logs, name);
    path_remove_tree(dir);
}

/* The pod's spec, and therefore its QoS class, is unknown, so the cgroup paths of all classes are tried. */
static int cgroups_remove(const struct runtime *r, const char *uid, struct error *err)
{
    static const char *const classes[] = {"", "/burstable", "/besteffort"};
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < COUNT_OF(classes); i++) {
        struct buf buf_auto path = BUF_INIT;
        mem_auto char *name = mem_printf("/kubepods%s/pod%s", classes[i], uid);
        cgroup_path(&r->cgroups, name, &path);
        rc = cgroup_remove(&r->cgroups, path.data, err);
    }
    return rc;
}

int runtime_remove_pod(struct runtime *r, const char *uid, struct error *err)
{
    struct pod_brief brief = {.ns = (char *)"", .name = (char *)""};
    const struct runtime_pod pod = {.runtime = r, .brief = &brief};
    struct pod_environment v;
    snprintf(brief.uid, sizeof brief.uid, "%s", uid);
    int rc = sandboxes_stop(&pod, false, err);
    if (rc == 0) rc = cgroups_remove(r, uid, err);
    if (rc < 0) return rc;
    pod_environment_open(&pod, &v);
    volumes_remove(&v.volumes);
    node_files_remove(r->dir, uid);
    path_remove_tree(v.dir);
    pod_environment_close(&v);
    mem_auto char *logs = mem_printf("%s/logs", r->dir);
    struct log_search search = {logs, uid};
    each_entry(logs, logs_remove, &search);
    return device_sources_release(&r->devices, uid, err);
}
