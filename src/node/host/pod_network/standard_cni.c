#include "node/host/pod_network/standard_cni.h"

#include "base/files.h"
#include "base/mem.h"
#include "node/host/paths.h"

#include <dirent.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

/* This link leads to the owner's network directory, so it dangles once that node has been removed. */
#define CNI_OWNER_LINK "/etc/cni/logship-node"

int standard_cni_claim(const char *node, struct error *err)
{
    mem_auto char *own = mem_printf("%s/network", node);
    char real[PATH_MAX];
    if (path_is_same(CNI_OWNER_LINK, own)) return 0;
    if (realpath(CNI_OWNER_LINK, real))
        return error_set(err, E_EXISTS,
                         "another node of this machine uses " STANDARD_CNI_CONF
                         " (see " CNI_OWNER_LINK
                         "). Unless pod-network is builtin, run only one node on each machine");
    int rc = path_make_dir(STANDARD_CNI_CONF, 0755, err);
    if (rc < 0) return rc;
    if (readlink(CNI_OWNER_LINK, real, sizeof real) > 0 && !realpath(CNI_OWNER_LINK, real))
        (void)unlink(CNI_OWNER_LINK);
    return realpath(own, real) && symlink(real, CNI_OWNER_LINK) == 0
               ? 0
               : files_errno(err, "create", CNI_OWNER_LINK);
}

void standard_cni_release(const char *node)
{
    mem_auto char *own = mem_printf("%s/network", node);
    if (!path_is_same(CNI_OWNER_LINK, own)) return;
    (void)unlink(STANDARD_CNI_OWN_FILE);
    (void)unlink(CNI_OWNER_LINK);
}

static int cni_program_copy(const char *source, const char *name, struct error *err)
{
    mem_auto char *from = mem_printf("%s/%s", source, name);
    mem_auto char *to = mem_printf(STANDARD_CNI_BIN "/%s", name);
    buf_auto struct buf program = BUF_INIT;
    struct stat about;
    if (path_exists(to) || stat(from, &about) < 0 || !S_ISREG(about.st_mode)) return 0;
    int rc = files_read_all(from, &program, err);
    return rc ? rc : files_replace(to, program.data, program.len, 0755, true, err);
}

int standard_cni_prepare(const char *source, struct error *err)
{
    int rc = path_make_dir(STANDARD_CNI_CONF, 0755, err);
    if (!rc) rc = path_make_dir(STANDARD_CNI_BIN, 0755, err);
    if (rc) return rc;
    DIR *dir = opendir(source);
    if (!dir) return files_errno(err, "list the CNI plugins in", source);
    for (struct dirent *entry; !rc && (entry = readdir(dir));)
        rc = cni_program_copy(source, entry->d_name, err);
    closedir(dir);
    return rc;
}

int cni_conf_reload(const char *dir, struct error *err)
{
    mem_auto char *file = mem_printf("%s/.logship-reload", dir);
    int rc = path_write(file, (struct str){0}, 0644, err);
    (void)unlink(file);
    return rc;
}

void standard_cni_watch(struct digest *seen)
{
    struct digest now = {0};
    DIR *dir = opendir(STANDARD_CNI_CONF);
    if (!dir) return;
    for (struct dirent *entry; (entry = readdir(dir));) {
        mem_auto char *identity =
            mem_printf("%llu %s", (unsigned long long)entry->d_ino, entry->d_name);
        const struct digest one = digest_of(identity, strlen(identity));
        digest_add(&now, &one);
    }
    closedir(dir);
    if (!digest_equal(&now, seen) && cni_conf_reload(STANDARD_CNI_CONF, NULL) == 0) *seen = now;
}
