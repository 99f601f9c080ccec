/* Shows a pod's volumes where a kubelet has them, because backup agents and log collectors look for them there:
 *
 *   ROOT/pods/UID/volumes/kubernetes.io~PLUGIN/NAME          a file system
 *   ROOT/pods/UID/volumeDevices/kubernetes.io~PLUGIN/NAME    a link to a block device
 *
 * NAME is the name of the PersistentVolume if the pod uses a claim. An emptyDir on disk moves there if it can, and all
 * other volumes are bind mounts. No data ever changes its file system, so the disk that eviction watches stays the one
 * that pods fill. CSI volumes are there already, and a kubelet has no path for hostPath and image volumes. */
#include "base/files.h"
#include "base/mem.h"
#include "node/host/mounts.h"
#include "node/host/paths.h"
#include "node/host/relocate.h"
#include "node/volumes/volumes_internal.h"
#include "proto/scalar/names.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

/* The note of a claim whose volume this file does not publish. */
#define NO_PLACE "none"

static const struct volume_plugin {
    const char *type; /* The source field in a pod's volume or in a PersistentVolume. */
    const char *dir;
    mode_t mode;
} plugins[] = {
    {.type = "emptyDir", .dir = "kubernetes.io~empty-dir", .mode = 0755},
    {.type = "configMap", .dir = "kubernetes.io~configmap", .mode = 0755},
    {.type = "secret", .dir = "kubernetes.io~secret", .mode = 0755},
    {.type = "downwardAPI", .dir = "kubernetes.io~downward-api", .mode = 0755},
    {.type = "projected", .dir = "kubernetes.io~projected", .mode = 0755},
    {.type = "nfs", .dir = "kubernetes.io~nfs", .mode = 0750},
    {.type = "local", .dir = "kubernetes.io~local-volume", .mode = 0750},
};
static const char *const groups[] = {"volumes", "volumeDevices"};

/* The location ROOT/pods/UID/GROUP/PLUGIN/NAME of a volume. Without a plugin, the volume has none. */
struct place {
    bool device;
    const struct volume_plugin *plugin;
    struct str name;
};

static const struct volume_plugin *plugin_find(struct str type)
{
    for (size_t i = 0; i < COUNT_OF(plugins); i++)
        if (str_is(type, plugins[i].type)) return &plugins[i];
    return NULL;
}

/* --- claims; a note of the form GROUP/TYPE/NAME saves asking the masters again --- */

static char *note_path(const struct volumes *v, const struct volume *vol)
{
    return mem_printf("%s/claims/%.*s", v->memory, STR_ARGS(vol->name));
}

int volume_note_claim(const struct volumes *v, const struct volume *vol, struct mp pv,
                      struct error *err)
{
    mem_auto char *dir = mem_printf("%s/claims", v->memory), *path = note_path(v, vol);
    struct mp spec = mp_get(pv, "spec");
    struct str name = mp_str(mp_path(pv, "metadata.name"));
    struct buf buf_auto note = BUF_INIT;
    for (size_t i = 0; i < COUNT_OF(plugins) && !note.len; i++) {
        if (mp_get(spec, plugins[i].type).type != MP_MAP) continue;
        buf_printf(&note, "%s/%s/%.*s", groups[mp_is(mp_get(spec, "volumeMode"), "Block")],
                   plugins[i].type, STR_ARGS(name));
    }
    int rc = path_make_dir(dir, 0700, err);
    return rc < 0 ? rc : path_replace(path, note.len ? buf_str(&note) : STR(NO_PLACE), 0600, err);
}

/* out->name points into `note`. Only a pod that an older version started has no note. */
static int claim_place(const struct volumes *v, const struct volume *vol, struct buf *note,
                       struct place *out, struct error *err)
{
    mem_auto char *path = note_path(v, vol);
    int rc = 0;
    if (!path_exists(path)) {
        struct buf buf_auto pv = BUF_INIT;
        rc = volume_read_bound(v, vol, &pv, err);
        if (rc == 0) rc = volume_note_claim(v, vol, mp_read_buf(&pv), err);
    }
    if (rc == 0) rc = path_read(path, note, err);
    if (rc < 0) return rc;
    struct str rest = buf_str(note), group, type;
    if (str_split(&rest, '/', &group) && str_split(&rest, '/', &type) &&
        !name_check_dns_subdomain(rest))
        *out = (struct place){str_is(group, groups[1]), plugin_find(type), rest};
    return 0;
}

bool volume_is_noted_local(const struct volumes *v, const struct volume *vol)
{
    mem_auto char *path = note_path(v, vol);
    struct buf buf_auto note = BUF_INIT;
    struct place place = {0};
    struct error err = {0};
    return path_exists(path) && claim_place(v, vol, &note, &place, &err) == 0 &&
           place.plugin == plugin_find(STR("local"));
}

/* --- publishing --- */

static int publish_at(const struct volumes *v, const struct volume *vol, const struct place *place,
                      struct error *err)
{
    mem_auto char *group = mem_printf("%s/%s", v->kubelet, groups[place->device]);
    mem_auto char *dir = mem_printf("%s/%s", group, place->plugin->dir);
    mem_auto char *path = mem_printf("%s/%.*s", dir, STR_ARGS(place->name));
    int rc = path_make_dir(group, 0750, err);
    if (rc == 0) rc = path_make_dir(dir, place->plugin->mode, err);
    if (rc < 0) return rc;
    if (volume_is_on_disk(vol)) {
        mem_auto char *entry = mem_printf("%s/%.*s", v->disk, STR_ARGS(vol->name));
        return relocate_expose(entry, path, true, err);
    }
    mem_auto char *source = volume_host_path(v, vol);
    if (place->device) {
        if (!path_exists(source)) return files_errno(err, "find", source);
        return symlink(source, path) == 0 || errno == EEXIST ? 0 : files_errno(err, "create", path);
    }
    if (volume_has_files(vol) || str_is(vol->type, "emptyDir"))
        return relocate_expose(source, path, false, err);
    /* The mount table is consulted instead of the volume, whose file server may be down. */
    return mount_points_has(path) ? 0 : relocate_bind(source, path, err);
}

static int publish_one(const struct volumes *v, const struct volume *vol, struct error *err)
{
    struct buf buf_auto note = BUF_INIT;
    struct place place = {.plugin = plugin_find(vol->type), .name = vol->name};
    int rc = volume_is_claim(vol) ? claim_place(v, vol, &note, &place, err) : 0;
    if (rc < 0 || !place.plugin) return rc;
    rc = publish_at(v, vol, &place, err);
    /* After a reboot, a volume may not exist until the pod has its new sandbox. It is published then. */
    return rc == E_NOTFOUND ? 0 : rc;
}

int volumes_publish(const struct volumes *v, struct error *err)
{
    int result = 0;
    for (struct mp_iter it = mp_items(mp_path(v->pod->body, "spec.volumes"));
         volumes_next_used(v->pod->body, &it);) {
        struct volume vol = volume_read(it.value);
        struct error own = {0};
        int rc = name_check_dns_label(vol.name) ? 0 : publish_one(v, &vol, &own);
        if (rc == 0 || result < 0) continue;
        /* The remaining volumes are still published. */
        result = error_set(err, rc, "volume \"%.*s\": %s", STR_ARGS(vol.name), own.text);
    }
    return result;
}

void volumes_unpublish(const char *kubelet)
{
    for (size_t g = 0; g < COUNT_OF(groups); g++) {
        mem_auto char *group = mem_printf("%s/%s", kubelet, groups[g]);
        for (size_t i = 0; i < COUNT_OF(plugins); i++) {
            mem_auto char *dir = mem_printf("%s/%s", group, plugins[i].dir);
            if (path_exists(dir)) volume_dir_remove(dir);
        }
        /* If CSI volumes are still there, node/csi removes the directory after the last of them. */
        (void)rmdir(group);
    }
}
