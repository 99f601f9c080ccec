#include "setup/confinement/confinement.h"

#include "base/file_calls.h"
#include "base/files.h"
#include "base/mem.h"
#include "master/broker/broker.h"
#include "master/broker/broker_rules.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <unistd.h>

enum { SYSTEMD_FIRST_SOCKET = 3 };

static struct {
    struct buf grants;
    /* The data directory as it was given, and without symbolic links. */
    const char *data_dirs[2];
} confined;

/* A data directory may also hold what root has put there, such as a folder for backups. */
static bool is_masters_own(const char *path, const char *data_dir)
{
    if (!data_dir) return false;
    size_t n = strlen(data_dir);
    while (n && data_dir[n - 1] == '/') n--;
    if (strncmp(path, data_dir, n) != 0 || (path[n] && path[n] != '/')) return false;
    n += strspn(path + n, "/");
    mem_auto char *entry = mem_strndup(path, n + strcspn(path + n, "/"));
    struct stat st;
    return stat(entry, &st) || st.st_uid == geteuid();
}

static bool is_brokered(const char *path)
{
    static const char in_sandbox[] = "/@(proc|sys|run/credentials|usr/share/zoneinfo)/*";
    if (fnmatch(in_sandbox, path, FNM_EXTMATCH) == 0 ||
        fnmatch("/dev/@(null|std*|fd/*)", path, FNM_EXTMATCH) == 0)
        return false;
    if (broker_class_is_named(broker_classify(buf_str(&confined.grants), path))) return true;
    return !is_masters_own(path, confined.data_dirs[0]) &&
           !is_masters_own(path, confined.data_dirs[1]);
}

int confinement_enter(struct error *err)
{
    const char *dir = getenv(CONFINEMENT_VARIABLE);
    if (!dir || !*dir) return 0;
    mem_auto char *grants = mem_printf("%s/" CONFINEMENT_GRANTS, dir),
                  *socket = mem_printf("%s/" CONFINEMENT_SOCKET, dir);
    int rc = files_read_all(grants, &confined.grants, err);
    if (rc) return error_wrap(err, rc, "'logship master prepare' has not run");
    file_calls_use_broker(socket, is_brokered);
    return 0;
}

int confinement_set_data_dir(const char *dir, struct error *err)
{
    if (!confined.grants.len) return 0;
    mem_auto char *real = realpath(dir, NULL);
    if (!real) return files_errno(err, "open", dir);
    confined.data_dirs[0] = dir;
    confined.data_dirs[1] = istr_of(real);
    return 0;
}

int confinement_run_broker(struct error *err)
{
    const char *dir = getenv(CONFINEMENT_VARIABLE);
    if (!dir || !str_is(str_of(getenv("LISTEN_FDS")), "1"))
        return error_set(err, E_INVALID, "only systemd starts the file broker, for logship-master");
    mem_auto char *grants = mem_printf("%s/" CONFINEMENT_GRANTS, dir);
    return broker_run(SYSTEMD_FIRST_SOCKET, grants, err);
}
