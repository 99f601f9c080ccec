/* Manages the files under ROOT, the node's kubelet directory. All but the last are where a kubelet has them:
 *
 *   plugins/kubernetes.io/csi/DRIVER/SHA256(HANDLE)/globalmount   where a file system is staged
 *   pods/UID/volumes/kubernetes.io~csi/NAME/mount                 where a file system is published
 *   plugins/kubernetes.io/csi/volumeDevices/staging/NAME          where a block volume is staged
 *   plugins/kubernetes.io/csi/volumeDevices/publish/NAME/UID      where a block volume is published
 *   plugins/kubernetes.io/csi/volumeDevices/NAME/dev/UID          a bind mount of the published device
 *   pods/UID/volumeDevices/kubernetes.io~csi/NAME                 a symlink to the published device
 *   csi-mounts/UID.NAME.json                                      the agent's record of the mount
 *
 * NAME is the name of the PersistentVolume or of the inline volume. Drivers read a vol_data.json next to the first two
 * paths, and in volumeDevices/NAME/data. An empty file csi-mounts/UID.NAME.ending marks a volume that the pod has
 * released. */
#include "node/csi/csi_internal.h"

#include "base/files.h"
#include "base/trace.h"
#include "node/host/mounts.h"
#include "node/host/paths.h"
#include "proto/codec/json.h"
#include "proto/node/csi_names.h"
#include "proto/object/object.h"
#include "proto/object/object_fields.h"
#include "proto/scalar/names.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#define PLUGIN  "plugins/kubernetes.io/csi"
#define DEVICES PLUGIN "/volumeDevices"
#define RECORDS "csi-mounts"

/* Volumes share parent directories. This lock keeps one job from removing a directory while another job fills it. */
static pthread_mutex_t directories_lock = PTHREAD_MUTEX_INITIALIZER;

/* --- records --- */

struct doc *csi_record_new(const struct csi_mount_request *w)
{
    struct str account = mp_str(mp_get(w->pod_spec, "serviceAccountName"));
    struct mp spec = mp_get(w->volume, "spec");
    struct record_field persistent = FIELD_GROUP(
        FIELD_TEXT("name", mp_path(w->volume, "metadata.name")),
        FIELD_TEXT("driver", mp_path(spec, "csi.driver")),
        FIELD_TEXT("handle", mp_path(spec, "csi.volumeHandle")), FIELD_TEXT("claim", w->claim),
        FIELD_BOOL("block", mp_is(mp_get(spec, "volumeMode"), "Block")),
        FIELD_BOOL("onePod", mp_list_has(mp_get(spec, "accessModes"), STR("ReadWriteOncePod"))));
    return RECORD_DOC(
        FIELD_TEXT("namespace", w->ns), FIELD_TEXT("pod", w->pod), FIELD_TEXT("uid", w->pod_uid),
        FIELD_TEXT("account", account.n ? account : STR("default")),
        FIELD_INT("group", mp_i64(mp_path(w->pod_spec, "securityContext.fsGroup"), -1)),
        FIELD_BOOL("readOnly", w->readonly), FIELD_TEXT("link", w->link),
        w->volume.type == MP_MAP
            ? persistent
            : FIELD_GROUP(FIELD_TEXT("name", w->name),
                          FIELD_TEXT("driver", mp_get(w->source, "driver")),
                          FIELD_TEXT("handle", csi_hashed_name(w->pod_uid, w->name, STR("")).text),
                          FIELD_VALUE("inline", w->source)));
}

bool csi_record_is_valid(struct mp record)
{
    struct str driver = csi_field(record, "driver"), handle = csi_field(record, "handle");
    struct uid uid;
    return uid_parse(csi_field(record, "uid"), &uid) && handle.n &&
           !memchr(handle.p, 0, handle.n) && !name_check_dns_subdomain(csi_field(record, "name")) &&
           driver.n && driver.n < sizeof((struct csi_driver *)0)->name &&
           !name_check_config_key(driver);
}

char *csi_record_key(struct mp record)
{
    /* Longer names are hashed, because a file name has at most 255 bytes. */
    enum { NAME_MOST = 200 };
    struct str name = csi_field(record, "name");
    struct csi_hashed hashed = csi_hashed_name(name, STR(""), STR(""));
    if (name.n > NAME_MOST) name = str_of(hashed.text);
    return mem_printf("%.*s.%.*s", STR_ARGS(csi_field(record, "uid")), STR_ARGS(name));
}

static char *record_path(const struct csi *c, struct mp record, const char *suffix)
{
    mem_auto char *key = csi_record_key(record);
    return mem_printf("%s/" RECORDS "/%s.%s", c->options.root, key, suffix);
}

void csi_paths_mark_ending(const struct csi *c, struct mp record)
{
    mem_auto char *path = record_path(c, record, "ending");
    /* A failure is harmless, because without the marker the pod is later found as an orphan. */
    (void)path_write(path, STR(""), 0600, NULL);
}

void csi_paths_remove_record(const struct csi *c, struct mp record)
{
    mem_auto char *path = record_path(c, record, "json"), *mark = record_path(c, record, "ending");
    (void)unlink(path);
    (void)unlink(mark);
}

static void record_load(struct csi *c, const char *path, csi_record_fn *fn)
{
    struct buf buf_auto json = BUF_INIT, b = BUF_INIT;
    if (path_read(path, &json, NULL) < 0 || json_parse(json.data, json.len, &b, NULL) < 0 ||
        !csi_record_is_valid(mp_read_buf(&b))) {
        trace_warn("csi", "%s is damaged: unmount its volume yourself, and remove the file", path);
        return;
    }
    mem_auto char *mark = record_path(c, mp_read_buf(&b), "ending");
    fn(c, doc_from_buf(&b), path_exists(mark));
}

void csi_records_each(struct csi *c, csi_record_fn *fn)
{
    mem_auto char *dir = mem_printf("%s/" RECORDS, c->options.root);
    DIR *d = opendir(dir);
    for (struct dirent *entry; d && (entry = readdir(d));) {
        mem_auto char *path = mem_printf("%s/%s", dir, entry->d_name);
        if (str_ends(str_of(path), ".json")) record_load(c, path, fn);
    }
    if (d) closedir(d);
}

/* --- the paths that drivers use --- */

__attribute__((format(printf, 3, 4))) static char *below_root(const struct csi *c, struct arena *a,
                                                              const char *format, ...)
{
    struct buf buf_auto path = BUF_INIT;
    va_list args;
    buf_printf(&path, "%s/", c->options.root);
    va_start(args, format);
    buf_vprintf(&path, format, args);
    va_end(args);
    return arena_text(a, buf_str(&path));
}

void csi_paths_of(const struct csi *c, struct mp record, struct arena *a, struct csi_paths *p)
{
    const char *uid = arena_text(a, csi_field(record, "uid"));
    const char *name = arena_text(a, csi_field(record, "name"));
    *p = (struct csi_paths){0};
    if (mp_bool(mp_get(record, "block"), false)) {
        p->staging = below_root(c, a, DEVICES "/staging/%s", name);
        p->staging_data = below_root(c, a, DEVICES "/%s/data/vol_data.json", name);
        p->target = below_root(c, a, DEVICES "/publish/%s/%s", name, uid);
        p->device = below_root(c, a, DEVICES "/%s/dev/%s", name, uid);
        p->pod_link = below_root(c, a, "pods/%s/volumeDevices/kubernetes.io~csi/%s", uid, name);
        return;
    }
    p->target = below_root(c, a, "pods/%s/volumes/kubernetes.io~csi/%s/mount", uid, name);
    p->target_data =
        below_root(c, a, "pods/%s/volumes/kubernetes.io~csi/%s/vol_data.json", uid, name);
    if (mp_get(record, "inline").type == MP_MAP) return;
    struct csi_hashed hashed = csi_hashed_name(csi_field(record, "handle"), STR(""), STR(""));
    const char *hash = hashed.text + strlen("csi-");
    const char *driver = arena_text(a, csi_field(record, "driver"));
    p->staging = below_root(c, a, PLUGIN "/%s/%s/globalmount", driver, hash);
    p->staging_data = below_root(c, a, PLUGIN "/%s/%s/vol_data.json", driver, hash);
}

/* Creates all parent directories of `path` that are under ROOT. */
static int make_parents(const struct csi *c, const char *path, struct error *err)
{
    mem_auto char *dir = mem_strdup(path);
    for (char *end = dir + strlen(c->options.root); (end = strchr(end + 1, '/'));) {
        *end = '\0';
        if (mkdir(dir, 0750) < 0 && errno != EEXIST) return files_errno(err, "create", dir);
        *end = '/';
    }
    return 0;
}

/* Removes a file or an empty directory, and then each parent directory that has become empty. */
static void remove_upwards(const struct csi *c, const char *path)
{
    if (!path) return;
    mem_auto char *at = mem_strdup(path);
    /* The top-level directories "pods" and "plugins" are never removed. */
    const char *top = strchr(at + strlen(c->options.root) + 1, '/');
    pthread_mutex_lock(&directories_lock);
    while (remove(at) == 0 || errno == ENOENT) {
        char *slash = strrchr(at, '/');
        if (slash <= top) break;
        *slash = '\0';
    }
    pthread_mutex_unlock(&directories_lock);
}

static int write_json(const struct csi *c, const char *path, struct mp value, bool sync,
                      struct error *err)
{
    struct buf buf_auto json = BUF_INIT;
    json_write(value, &json);
    int rc = make_parents(c, path, err);
    return rc < 0 ? rc : files_replace(path, json.data, json.len, 0644, sync, err);
}

static int write_volume_data(const struct csi *c, struct mp record, const char *path, bool all,
                             struct error *err)
{
    struct str driver = csi_field(record, "driver"), handle = csi_field(record, "handle");
    struct buf buf_auto b = BUF_INIT;
    const char *mode = mp_get(record, "inline").type == MP_MAP ? "Ephemeral" : "Persistent";
    record_write(
        &b,
        RECORD(FIELD_TEXT("driverName", driver), FIELD_TEXT("volumeHandle", handle),
               FIELD_IF(all,
                        FIELD_GROUP(
                            FIELD_TEXT("specVolID", csi_field(record, "name")),
                            FIELD_TEXT("nodeName", c->options.node),
                            FIELD_TEXT(
                                "attachmentID",
                                csi_attachment_name(driver, handle, str_of(c->options.node)).text),
                            FIELD_TEXT("volumeLifecycleMode", mode)))));
    return write_json(c, path, mp_read_buf(&b), false, err);
}

int csi_paths_record(const struct csi *c, struct mp record, struct error *err)
{
    mem_auto char *path = record_path(c, record, "json");
    return write_json(c, path, record, true, err);
}

int csi_paths_make(const struct csi *c, struct mp record, const struct csi_paths *p, bool stages,
                   struct error *err)
{
    pthread_mutex_lock(&directories_lock);
    int rc = make_parents(c, p->target, err);
    if (rc == 0 && p->target_data) rc = write_volume_data(c, record, p->target_data, true, err);
    if (rc == 0 && (stages || p->device))
        rc = write_volume_data(c, record, p->staging_data, p->device != NULL, err);
    if (rc == 0 && stages) rc = make_parents(c, p->staging, err);
    if (rc == 0 && stages && mkdir(p->staging, 0750) < 0 && errno != EEXIST)
        rc = files_errno(err, "create", p->staging);
    pthread_mutex_unlock(&directories_lock);
    return rc;
}

int csi_paths_map_device(const struct csi *c, const struct csi_paths *p, struct error *err)
{
    pthread_mutex_lock(&directories_lock);
    int rc = make_parents(c, p->pod_link, err);
    if (rc == 0 && symlink(p->target, p->pod_link) < 0 && errno != EEXIST)
        rc = files_errno(err, "create", p->pod_link);
    pthread_mutex_unlock(&directories_lock);
    if (rc < 0 || mount_points_has(p->device)) return rc;
    rc = make_parents(c, p->device, err);
    if (rc == 0) rc = path_write(p->device, STR(""), 0600, err);
    if (rc == 0 && mount(p->target, p->device, NULL, MS_BIND, NULL) < 0)
        rc = files_errno(err, "mount the device at", p->device);
    return rc;
}

void csi_paths_unmap_device(const struct csi *c, const struct csi_paths *p)
{
    mount_remove(p->device);
    remove_upwards(c, p->device);
    remove_upwards(c, p->pod_link);
}

enum csi_extent csi_paths_extent(const struct csi *c, struct mp record)
{
    struct arena *arena = arena_new();
    struct csi_paths p;
    csi_paths_of(c, record, arena, &p);
    enum csi_extent extent = mount_points_any(p.target)                 ? CSI_PUBLISHED
                             : p.staging && mount_points_any(p.staging) ? CSI_STAGED
                                                                        : CSI_UNMOUNTED;
    arena_free(arena);
    return extent;
}

void csi_paths_remove_target(const struct csi *c, const struct csi_paths *p)
{
    remove_upwards(c, p->target);
    remove_upwards(c, p->target_data);
}

void csi_paths_remove_staging(const struct csi *c, const struct csi_paths *p)
{
    remove_upwards(c, p->staging);
    remove_upwards(c, p->staging_data);
}

static void unmount_record(struct csi *c, struct doc *record, bool ending)
{
    struct arena *arena = arena_new();
    struct csi_paths p;
    (void)ending;
    csi_paths_of(c, doc_root(record), arena, &p);
    if (p.device) mount_remove(p.device);
    mount_remove(p.target);
    if (p.staging) mounts_remove_below(p.staging), mount_remove(p.staging);
    arena_free(arena);
    doc_unref(record);
}

void csi_paths_unmount_all(const char *root)
{
    csi_records_each(&(struct csi){.options.root = root}, unmount_record);
}
