#include "master/audit/audit_path.h"

#include "base/file_calls.h"
#include "base/files.h"
#include "base/mem.h"
#include "master/settings/rules/settings_options.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

char *audit_path_resolve(const char *path)
{
    for (const char *end = strrchr(path, '/'); end && end > path;
         end = memrchr(path, '/', (size_t)(end - path))) {
        mem_auto char *directory = mem_strndup(path, (size_t)(end - path));
        mem_auto char *real = realpath(directory, NULL);
        if (real) return mem_printf("%s%s", real, end);
    }
    return mem_strdup(path);
}

static int check_log_place(const char *path, const char *data_dir, struct error *err)
{
    mem_auto char *data = realpath(data_dir, NULL), *real = audit_path_resolve(path);
    if (!data) return files_errno(err, "open", data_dir);
    size_t n = strlen(data);
    if (strncmp(real, data, n) != 0 || real[n] != '/' || settings_log_fits_data_dir(real + n + 1))
        return 0;
    return error_set(err, E_DENIED, "%s is reserved for the master's own data", path);
}

bool audit_path_holds_events(int fd)
{
    static const char event[] = "{\"kind\":\"Event\"";
    char start[sizeof event - 1];
    ssize_t n = pread(fd, start, sizeof start, 0);
    return n >= 0 && memcmp(start, event, (size_t)n) == 0;
}

/* The file broker makes the same checks for the files that it opens. */
static int check_log_content(const char *path, struct error *err)
{
    struct stat st;
    bool is_brokered = file_is_brokered(path);
    if (!is_brokered && !lstat(path, &st) && !S_ISREG(st.st_mode))
        return error_set(err, E_DENIED, "%s is not a regular file", path);
    int fd =
        is_brokered
            ? file_open_to_append(path)
            : open(path, O_RDWR | O_CREAT | O_APPEND | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0600);
    if (fd < 0) return files_errno(err, "open", path);
    bool is_log = audit_path_holds_events(fd);
    close(fd);
    if (is_log) return 0;
    return error_set(err, E_DENIED, "%s exists and is not an audit log", path);
}

int audit_path_check(const char *path, const char *data_dir, struct error *err)
{
    int rc = check_log_place(path, data_dir, err);
    return rc || !files_exists(path) ? rc : check_log_content(path, err);
}

int audit_path_prepare(const char *path, const char *data_dir, struct error *err)
{
    const char *slash = strrchr(path, '/');
    mem_auto char *directory =
        slash ? mem_strndup(path, (size_t)(slash - path) + 1) : mem_strdup(".");
    /* The store may not have created its directory yet, which only its owner may read. */
    int rc = files_make_dir(data_dir, err);
    if (!rc) rc = check_log_place(path, data_dir, err);
    if (!rc) rc = files_make_dirs(directory, err);
    return rc ? rc : check_log_content(path, err);
}
