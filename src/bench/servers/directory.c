#include "bench/servers/directory.h"

#include "base/files.h"
#include "base/mem.h"

#include <linux/magic.h>
#include <stdlib.h>
#include <sys/vfs.h>
#include <unistd.h>

static bool is_in_memory(const char *path)
{
    struct statfs fs;
    return !statfs(path, &fs) && (fs.f_type == TMPFS_MAGIC || fs.f_type == RAMFS_MAGIC);
}

static const char *parent_directory(void)
{
    const char *chosen = getenv("TMPDIR");
    if (chosen && *chosen) return chosen;
    return is_in_memory("/tmp") && !access("/var/tmp", W_OK) ? "/var/tmp" : "/tmp";
}

int bench_directory_create(char **out, struct error *err)
{
    mem_auto char *path = mem_printf("%s/logship-bench-XXXXXX", parent_directory());
    if (!mkdtemp(path)) return files_errno(err, "create a directory in", parent_directory());
    *out = mem_strdup(path);
    return 0;
}

bool bench_directory_is_in_memory(void)
{
    return is_in_memory(parent_directory());
}
