#include "node/volumes/volumes.h"

#include "base/clock.h"
#include "base/files.h"
#include "base/mem.h"
#include "node/csi/csi.h"
#include "node/host/inside.h"
#include "node/host/mounts.h"
#include "node/host/paths.h"
#include "node/host/relocate.h"
#include "node/host/tree_walk.h"
#include "node/volumes/volume_usage.h"
#include "node/volumes/volumes_internal.h"
#include "proto/object/containers.h"
#include "proto/object/named.h"
#include "proto/scalar/names.h"
#include "proto/scalar/quantity.h"

#include <dirent.h>
#include <fcntl.h>
#include <unistd.h>

/* --- a volume in the pod's spec --- */

struct volume volume_read(struct mp spec)
{
    struct volume vol = {
        .name = mp_str(mp_get(spec, "name")), .type = STR("emptyDir"), .spec = spec};
    mp_each(it, spec) {
        if (str_is(it.key, "name") || it.value.type != MP_MAP) continue;
        vol.type = it.key;
        vol.source = it.value;
    }
    return vol;
}

bool volume_find(const struct volumes *v, struct str name, struct volume *out)
{
    mp_each(it, mp_path(v->pod->body, "spec.volumes")) {
        *out = volume_read(it.value);
        if (str_eq(out->name, name)) return !name_check_dns_label(name);
    }
    return false;
}

static bool container_uses(struct mp container, struct str volume)
{
    return named_item(mp_get(container, "volumeMounts"), volume).type != MP_END ||
           named_item(mp_get(container, "volumeDevices"), volume).type != MP_END;
}

static bool any_uses(struct mp pod, enum container_lists lists, struct str volume)
{
    pod_each_container_in(it, mp_get(pod, "spec"), lists)
        if (container_uses(it.value, volume)) return true;
    return false;
}

static bool is_needed_to_start(struct mp pod, struct str volume)
{
    return any_uses(pod, CONTAINERS_OF_TEMPLATE, volume);
}

bool volume_is_used(struct mp pod, struct str name)
{
    return any_uses(pod, CONTAINERS_ALL, name);
}

bool volumes_next_used(struct mp pod, struct mp_iter *it)
{
    while (mp_iter_next(it))
        if (volume_is_used(pod, mp_str(mp_get(it->value, "name")))) return true;
    return false;
}

bool volume_has_files(const struct volume *vol)
{
    return str_is(vol->type, "configMap") || str_is(vol->type, "secret") ||
           str_is(vol->type, "downwardAPI") || str_is(vol->type, "projected");
}

bool volume_is_on_disk(const struct volume *vol)
{
    return str_is(vol->type, "emptyDir") && !mp_str(mp_get(vol->source, "medium")).n;
}

bool volume_is_claim(const struct volume *vol)
{
    return str_is(vol->type, "persistentVolumeClaim") || str_is(vol->type, "ephemeral");
}

bool volume_is_readonly(const struct volume *vol)
{
    return volume_has_files(vol) || str_is(vol->type, "image") ||
           mp_bool(mp_get(vol->source, "readOnly"), false);
}

char *volumes_path(const struct volumes *v, struct str name)
{
    return mem_printf("%s/volumes/%.*s", v->memory, STR_ARGS(name));
}

char *volume_host_path(const struct volumes *v, const struct volume *vol)
{
    if (str_is(vol->type, "hostPath")) {
        struct str path = mp_str(mp_get(vol->source, "path"));
        return mem_strndup(path.p ? path.p : "", path.n);
    }
    mem_auto char *path = volume_is_on_disk(vol)
                              ? mem_printf("%s/%.*s", v->disk, STR_ARGS(vol->name))
                              : volumes_path(v, vol->name);
    return relocate_resolve(path);
}

/* --- creating --- */

static int make_files(const struct volumes *v, const struct volume *vol, struct volume_pass *pass,
                      struct error *err)
{
    mem_auto char *dir = volume_host_path(v, vol);
    struct volume_files files = {0};
    int rc = volume_collect(v, vol, &files, pass, err);
    if (rc == 0) rc = path_make_dir(dir, 0755, err);
    if (rc == 0) rc = volume_files_write(&files, dir, pod_fs_group(v->pod->body), err);
    volume_files_free(&files);
    /* A pod that lost its sandbox starts again with the bundle that it had, even while the masters are down. */
    return pass->is_setup && pass->lacks_bundle && volume_files_exist(dir) ? 0 : rc;
}

static int make_one(const struct volumes *v, const struct volume *vol, struct error *err)
{
    struct str type = vol->type;
    struct volume_pass pass = {.is_setup = true};
    if (name_check_dns_label(vol->name)) return error_set(err, E_INVALID, "invalid volume name");
    if (str_is(type, "emptyDir")) return volume_make_empty(v, vol, err);
    if (str_is(type, "hostPath")) return volume_check_host_path(vol->source, err);
    if (volume_has_files(vol)) return make_files(v, vol, &pass, err);
    if (volume_is_claim(vol)) return volume_make_claim(v, vol, err);
    if (str_is(type, "image")) return 0; /* The runtime mounts it when a container starts. */
    if (str_is(type, "csi")) return volume_make_csi(v, vol, (struct mp){0}, err);
    if (str_is(type, "nfs")) {
        return volume_make_nfs(v, vol->name, vol->source, (struct mp){0}, false, err);
    }
    return error_set(err, E_UNSUPPORTED,
                     "no volume plugin matched: this node does not support the type %.*s",
                     STR_ARGS(type));
}

static int set_up_failed(struct error *err, int rc, struct str name)
{
    return error_wrap(err, rc, "MountVolume.SetUp failed for volume \"%.*s\" ", STR_ARGS(name));
}

static int set_up(const struct volumes *v, const struct volume *vol, struct error *err)
{
    uint64_t began_ms = clock_now_ms();
    int rc = make_one(v, vol, err);
    volume_count_setup(vol->spec, rc, clock_now_ms() - began_ms);
    return rc < 0 ? set_up_failed(err, rc, vol->name) : rc;
}

int volumes_make(const struct volumes *v, struct error *err)
{
    mem_auto char *volumes = mem_printf("%s/volumes", v->memory);
    int rc = path_make_dir(v->disk, 0700, err);
    if (rc == 0) rc = path_make_dir(v->memory, 0700, err);
    if (rc == 0) rc = path_make_dir(volumes, 0700, err);
    struct mp_iter it = mp_items(mp_path(v->pod->body, "spec.volumes"));
    while (rc == 0 && mp_iter_next(&it)) {
        struct volume vol = volume_read(it.value);
        if (is_needed_to_start(v->pod->body, vol.name)) rc = set_up(v, &vol, err);
    }
    return rc;
}

int volumes_make_rest(const struct volumes *v, struct mp container, struct error *err)
{
    int rc = 0;
    struct mp_iter it = mp_items(mp_path(v->pod->body, "spec.volumes"));
    while (rc == 0 && mp_iter_next(&it)) {
        struct volume vol = volume_read(it.value);
        if (container_uses(container, vol.name) && !is_needed_to_start(v->pod->body, vol.name))
            rc = set_up(v, &vol, err);
    }
    return rc;
}

/* Returns whether the volume contains a ConfigMap or Secret that the masters have not sent to this agent yet. That is
 * the case after a restart, until a master that can decrypt the Secrets answers. It must not be mistaken for the
 * deletion of an optional one. */
static bool awaits_masters(const struct volumes *v, const struct volume *vol)
{
    if (v->pod->needs.count) return false;
    mp_each(it, mp_get(vol->source, "sources"))
        if (mp_get(it.value, "configMap").type == MP_MAP ||
            mp_get(it.value, "secret").type == MP_MAP)
            return true;
    return str_is(vol->type, "configMap") || str_is(vol->type, "secret");
}

int volumes_refresh(const struct volumes *v, int64_t *next_s, struct error *err)
{
    int result = 0;
    struct volume_pass pass = {0};
    for (struct mp_iter it = mp_items(mp_path(v->pod->body, "spec.volumes"));
         volumes_next_used(v->pod->body, &it);) {
        struct volume vol = volume_read(it.value);
        struct error own = {0};
        if (!volume_has_files(&vol) || name_check_dns_label(vol.name) || awaits_masters(v, &vol))
            continue;
        int rc = make_files(v, &vol, &pass, &own);
        if (rc == 0 && pass.warning.code) own = pass.warning, rc = own.code;
        if (rc == 0 || result < 0) continue;
        /* The remaining volumes are still updated. */
        result = set_up_failed(&own, rc, vol.name);
        if (err) *err = own;
    }
    *next_s = pass.next_s;
    return result;
}

/* --- removing --- */

/* Detaches anything that a container has mounted inside a volume and propagated to the host (mountPropagation
 * Bidirectional). The pod controls these paths, so they are walked without following links. */
static void detach_below(const char *dir)
{
    struct mount_points m = {0};
    size_t n = strlen(dir);
    int root = open(dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (root < 0) return;
    mount_points_find(dir, &m);
    for (size_t i = m.count; i-- > 0;) {
        if (strlen(m.items[i]) <= n + 1) continue;
        int fd = inside_open(root, str_of(m.items[i] + n + 1), INSIDE_KEEP, NULL);
        if (fd < 0) continue;
        mount_detach_fd(fd);
        close(fd);
    }
    mount_points_free(&m);
    close(root);
}

/* The volumes are unmounted without being opened, because one may belong to a file server that is down. */
static void detach_volumes(const char *dir)
{
    DIR *d = opendir(dir);
    for (struct dirent *entry; d && (entry = readdir(d));) {
        mem_auto char *path = mem_printf("%s/%s", dir, entry->d_name);
        if (entry->d_name[0] != '.') mount_remove(path);
    }
    if (d) closedir(d);
}

void volume_dir_remove(const char *dir)
{
    detach_volumes(dir);
    detach_below(dir);
    (void)tree_erase(dir, NULL);
}

static void release_sub_paths(const struct volumes *v)
{
    mem_auto char *dir = mem_printf("%s/subpaths", v->memory);
    DIR *d = opendir(dir);
    for (struct dirent *entry; d && (entry = readdir(d));)
        if (entry->d_name[0] != '.') volumes_release(v, str_of(entry->d_name));
    if (d) closedir(d);
}

void volumes_remove(const struct volumes *v)
{
    mem_auto char *volumes = mem_printf("%s/volumes", v->memory);
    release_sub_paths(v);
    if (v->kubelet) volumes_unpublish(v->kubelet);
    detach_volumes(volumes);
    detach_below(v->memory);
    detach_below(v->disk);
    (void)tree_erase(v->memory, NULL);
    (void)tree_erase(v->disk, NULL);
    if (v->csi) csi_release(v->csi, v->pod->uid);
}

/* --- measuring --- */

static int add_size(void *data, int parent, const char *name, const struct statx *st,
                    struct error *err)
{
    (void)parent, (void)name, (void)err;
    *(int64_t *)data += (int64_t)(st->stx_blocks * 512 / (st->stx_nlink ? st->stx_nlink : 1));
    return 0;
}

int64_t volumes_measure(const struct volumes *v, char **over)
{
    int64_t sum = 0, limit;
    *over = NULL;
    for (struct mp_iter it = mp_items(mp_path(v->pod->body, "spec.volumes"));
         volumes_next_used(v->pod->body, &it);) {
        struct volume vol = volume_read(it.value);
        if (!volume_is_on_disk(&vol) || name_check_dns_label(vol.name)) continue;
        mem_auto char *path = volume_host_path(v, &vol);
        int64_t size = 0;
        int fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
        if (fd < 0) continue;
        /* If concurrent changes make the walk fail, the next measurement catches up. */
        (void)tree_walk(fd, add_size, &size, NULL);
        close(fd);
        sum += size;
        if (!quantity_value(mp_str(mp_get(vol.source, "sizeLimit")), &limit) || limit <= 0)
            continue;
        if (size > limit && !*over) *over = mem_strndup(vol.name.p, vol.name.n);
    }
    return sum;
}
