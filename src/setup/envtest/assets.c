#include "setup/envtest/assets.h"

#include "base/files.h"
#include "base/mem.h"
#include "base/str.h"
#include "node/host/exec.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static const char *const asset_names[] = {"etcd", "kube-apiserver"};

static char *assets_default_dir(void)
{
    const char *cache = getenv("XDG_CACHE_HOME"), *home = getenv("HOME");
    if (cache && *cache == '/') return mem_printf("%s/logship/envtest", cache);
    return home && *home ? mem_printf("%s/.cache/logship/envtest", home) : NULL;
}

/* The directory may hold the real programs, which must not be lost. */
static int asset_check_place(const char *dir, const char *name, const char *program,
                             struct error *err)
{
    mem_auto char *path = mem_printf("%s/%s", dir, name);
    char target[PATH_MAX] = {0};
    if (access(path, F_OK)) return 0;
    if (readlink(path, target, sizeof target - 1) > 0) {
        const char *file = strrchr(target, '/');
        if (strcmp(target, program) == 0 || (file && strstr(file, "logship"))) return 0;
    }
    return error_set(err, E_CONFLICT,
                     "%s exists and is not a link to Logship; name another directory", path);
}

static int asset_link(const char *dir, const char *name, const char *target, struct error *err)
{
    mem_auto char *path = mem_printf("%s/%s", dir, name);
    mem_auto char *now = realpath(path, NULL);
    if (now && strcmp(now, target) == 0) return 0;
    mem_auto char *fresh = mem_printf("%s.%d", path, (int)getpid());
    unlink(fresh);
    return symlink(target, fresh) || rename(fresh, path) ? files_errno(err, "create", path) : 0;
}

/* Few tests run kubectl, so it is optional. Its own links are not resolved, because a version manager may depend on
 * them. */
static int assets_link_kubectl(const char *dir, struct error *err)
{
    mem_auto char *path = mem_printf("%s/kubectl", dir);
    if (!access(path, F_OK)) return 0;
    mem_auto char *found = exec_find("kubectl");
    if (found && *found == '/') return asset_link(dir, "kubectl", found, err);
    fputs("warning: kubectl is not in PATH, so tests that run it need TEST_ASSET_KUBECTL\n",
          stderr);
    return 0;
}

int envtest_assets_make(const char *dir, char **out, struct error *err)
{
    mem_auto char *place = dir ? mem_strdup(dir) : assets_default_dir();
    if (!place) return error_set(err, E_INVALID, "HOME is not set; name a directory");
    mem_auto char *program = realpath("/proc/self/exe", NULL);
    if (!program) return files_errno(err, "resolve", "/proc/self/exe");
    int rc = files_make_dirs(place, err);
    for (size_t i = 0; !rc && i < COUNT_OF(asset_names); i++)
        rc = asset_check_place(place, asset_names[i], program, err);
    for (size_t i = 0; !rc && i < COUNT_OF(asset_names); i++)
        rc = asset_link(place, asset_names[i], program, err);
    if (!rc) rc = assets_link_kubectl(place, err);
    if (rc) return rc;
    /* `go test` runs each package in its own directory. */
    *out = realpath(place, NULL);
    return *out ? 0 : files_errno(err, "resolve", place);
}
