#include "node/host/machine_report.h"

#include "base/mem.h"
#include "base/text_file.h"
#include "node/host/paths.h"

#include <errno.h>
#include <fts.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/utsname.h>
#include <unistd.h>

enum { REPORT_FILES_MAX = 10000 };

void machine_report_put_mounts(struct str mountinfo, struct buf *out)
{
    enum { ROOT = 3, POINT, OPTIONS, TYPE, SOURCE, OWN_OPTIONS, FIELDS };
    for (struct str line, word; text_line(&mountinfo, &line);) {
        struct str fields[FIELDS] = {0};
        size_t n = 0;
        /* Optional fields, which end with a dash, precede the type. */
        for (bool has_dash = false; n < FIELDS && str_split(&line, ' ', &word);)
            if (n == TYPE && !has_dash)
                has_dash = str_is(word, "-");
            else
                fields[n++] = word;
        if (n < FIELDS) continue;
        const bool is_read_only =
            str_is(fields[OWN_OPTIONS], "ro") || str_starts(fields[OWN_OPTIONS], "ro,");
        buf_printf(out, "%.*s on %.*s type %.*s (%.*s)%s\n", STR_ARGS(fields[SOURCE]),
                   STR_ARGS(fields[POINT]), STR_ARGS(fields[TYPE]), STR_ARGS(fields[OPTIONS]),
                   is_read_only ? ", a read-only file system" : "");
    }
}

void machine_report_put_system(struct buf *out)
{
    static const char *const files[] = {"/etc/os-release", "/proc/loadavg", "/proc/meminfo",
                                        "/proc/self/limits"};
    buf_auto struct buf mounts = BUF_INIT;
    struct error why = {0};
    struct utsname u;
    if (!uname(&u))
        buf_printf(out, "%s %s %s %s %s\n", u.sysname, u.nodename, u.release, u.version, u.machine);
    buf_printf(out, "CPUs: %ld\n", sysconf(_SC_NPROCESSORS_ONLN));
    for (size_t i = 0; i < COUNT_OF(files); i++) {
        buf_printf(out, "\n%s:\n", files[i]);
        if (path_read(files[i], out, &why)) buf_printf(out, "%s\n", why.text);
    }
    buf_puts(out, "\nMounts:\n");
    if (path_read("/proc/self/mountinfo", &mounts, &why)) buf_printf(out, "%s\n", why.text);
    machine_report_put_mounts(buf_str(&mounts), out);
}

void machine_report_put_files(const char *dir, struct buf *out)
{
    char *const roots[] = {(char *)dir, NULL};
    struct statvfs disk;
    if (!statvfs(dir, &disk))
        buf_printf(out, "The file system has %llu bytes, of which %llu are free.\n",
                   (unsigned long long)disk.f_blocks * disk.f_frsize,
                   (unsigned long long)disk.f_bavail * disk.f_frsize);
    FTS *tree = fts_open(roots, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR, NULL);
    if (!tree) buf_printf(out, "%s: %s\n", dir, strerror(errno));
    size_t count = 0;
    for (FTSENT *e; tree && count++ < REPORT_FILES_MAX && (e = fts_read(tree));)
        if (e->fts_info == FTS_F)
            buf_printf(out, "%12lld %s\n", (long long)e->fts_statp->st_size, e->fts_path);
        else if (e->fts_errno)
            buf_printf(out, "%s: %s\n", e->fts_path, strerror(e->fts_errno));
    if (tree) fts_close(tree);
    if (count > REPORT_FILES_MAX) buf_puts(out, "(the other files are left out)\n");
}
