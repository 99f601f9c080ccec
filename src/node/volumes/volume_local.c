/* Sets up emptyDir and hostPath volumes. */
#include "base/files.h"
#include "base/mem.h"
#include "node/host/paths.h"
#include "node/host/relocate.h"
#include "node/host/tree_walk.h"
#include "node/pod/pod_huge_pages.h"
#include "node/volumes/volumes_internal.h"
#include "proto/object/containers.h"
#include "proto/object/pod_resources.h"
#include "proto/scalar/quantity.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

/* Containers may change the directory's mode, so an existing directory is never modified. A new one is therefore
 * prepared under a temporary name and renamed into place. */
static int make_on_disk(const struct volumes *v, struct str name, int64_t group, struct error *err)
{
    mem_auto char *path = mem_printf("%s/%.*s", v->disk, STR_ARGS(name));
    mem_auto char *unfinished = mem_printf("%s/.%.*s", v->disk, STR_ARGS(name));
    struct stat st;
    relocate_drop_broken_link(path);
    if (lstat(path, &st) == 0) return 0;
    int rc = tree_erase(unfinished, err);
    if (rc < 0) return rc;
    mode_t mode = group == NOBODY ? 0777 : 02777;
    if (mkdir(unfinished, 0700) < 0 ||
        lchown(unfinished, 0, (gid_t)(group == NOBODY ? 0 : group)) < 0 ||
        chmod(unfinished, mode) < 0 || rename(unfinished, path) < 0) {
        return files_errno(err, "create", path);
    }
    return 0;
}

/* Returns the pod's total memory limit in bytes, or 0 if it is unlimited because a container has no limit. */
static int64_t memory_of_pod(struct mp spec)
{
    const struct str memory = STR("memory");
    if (!amount_of_container(spec, "limits", memory).given)
        pod_each_container(it, spec)
            if (!amount_of_container(it.value, "limits", memory).given) return 0;
    return amount_of_pod(spec, "limits", memory).milli / 1000;
}

/* Returns the smaller limit, where 0 means unlimited. */
static int64_t smaller(int64_t a, int64_t b)
{
    return b > 0 && (a <= 0 || b < a) ? b : a;
}

/* Mounts a tmpfs for the volume, with the same sticky, world-writable mode as an ordinary tmpfs. */
static int make_in_memory(const struct volumes *v, const struct volume *vol, int64_t group,
                          struct error *err)
{
    mem_auto char *path = volume_host_path(v, vol);
    struct buf buf_auto options = BUF_INIT;
    int64_t limit = 0;
    buf_puts(&options, group == NOBODY ? "mode=1777" : "mode=3777");
    if (group != NOBODY) buf_printf(&options, ",gid=%lld", (long long)group);
    (void)quantity_value(mp_str(mp_get(vol->source, "sizeLimit")), &limit);
    int64_t of_pod = memory_of_pod(mp_get(v->pod->body, "spec"));
    int64_t size = smaller(smaller(limit, of_pod), v->pod->allocatable.memory);
    if (size > 0) buf_printf(&options, ",size=%lld", (long long)size);
    return mount_tmpfs(path, options.data, err);
}

/* The volume is no larger than the pod's limit, which therefore holds even without the hugetlb cgroup controller. */
static int make_on_huge_pages(const struct volumes *v, const struct volume *vol, int64_t group,
                              struct error *err)
{
    mem_auto char *path = volume_host_path(v, vol);
    struct mp spec = mp_get(v->pod->body, "spec");
    int64_t page = 0;
    int rc = pod_huge_page_size(spec, mp_str(mp_get(vol->source, "medium")), &page, err);
    if (rc == 0) rc = path_make_dir(path, 0755, err);
    if (rc < 0 || mount_is(path)) return rc;
    mem_auto char *options =
        mem_printf("pagesize=%lld,size=%lld,mode=777,gid=%lld", (long long)page,
                   (long long)pod_huge_pages(spec, page), (long long)(group == NOBODY ? 0 : group));
    if (mount("nodev", path, "hugetlbfs", MS_NOSUID | MS_NODEV, options) < 0)
        return files_errno(err, "mount huge pages at", path);
    /* The mount option cannot set the bit with which new files inherit the group. */
    return group == NOBODY || chmod(path, 02777) == 0 ? 0
                                                      : files_errno(err, "set the mode of", path);
}

int volume_make_empty(const struct volumes *v, const struct volume *vol, struct error *err)
{
    struct str medium = mp_str(mp_get(vol->source, "medium"));
    int64_t group = pod_fs_group(v->pod->body);
    if (!medium.n) return make_on_disk(v, vol->name, group, err);
    if (str_is(medium, "Memory")) return make_in_memory(v, vol, group, err);
    if (str_starts(medium, "HugePages")) return make_on_huge_pages(v, vol, group, err);
    return error_set(err, E_INVALID, "unknown storage medium \"%.*s\"", STR_ARGS(medium));
}

/* --- hostPath --- */

static int make_file(const char *path, struct error *err)
{
    int fd = open(path, O_RDONLY | O_CREAT | O_CLOEXEC, 0644);
    if (fd < 0) return files_errno(err, "create", path);
    close(fd);
    return 0;
}

int volume_check_host_path(struct mp source, struct error *err)
{
    static const struct {
        const char *type;
        mode_t format;
        const char *text;
    } types[] = {{.type = "Directory", .format = S_IFDIR, .text = "a directory"},
                 {.type = "DirectoryOrCreate", .format = S_IFDIR, .text = "a directory"},
                 {.type = "File", .format = S_IFREG, .text = "a file"},
                 {.type = "FileOrCreate", .format = S_IFREG, .text = "a file"},
                 {.type = "Socket", .format = S_IFSOCK, .text = "a socket file"},
                 {.type = "CharDevice", .format = S_IFCHR, .text = "a character device"},
                 {.type = "BlockDevice", .format = S_IFBLK, .text = "a block device"}};
    struct str path = mp_str(mp_get(source, "path")), type = mp_str(mp_get(source, "type"));
    if (!path.n || path.p[0] != '/' || memchr(path.p, '\0', path.n)) {
        return error_set(err, E_INVALID, "hostPath \"%.*s\" is not absolute", STR_ARGS(path));
    }
    mem_auto char *z = mem_strndup(path.p, path.n);
    struct stat st;
    bool exists = stat(z, &st) == 0;
    if (!exists && (!type.n || str_is(type, "DirectoryOrCreate")))
        return path_make_dir(z, 0755, err);
    if (!exists && str_is(type, "FileOrCreate")) return make_file(z, err);
    if (!type.n) return 0;
    for (size_t i = 0; i < COUNT_OF(types); i++) {
        if (!str_is(type, types[i].type)) continue;
        if (exists && (st.st_mode & S_IFMT) == types[i].format) return 0;
        return error_set(err, E_NOTFOUND, "hostPath type check failed: %s is not %s", z,
                         types[i].text);
    }
    return error_set(err, E_INVALID, "%.*s is an invalid volume type", STR_ARGS(type));
}
