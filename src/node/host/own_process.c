#include "node/host/own_process.h"

#include "base/clock.h"
#include "base/files.h"
#include "base/intern.h"
#include "base/mem.h"
#include "base/text_file.h"
#include "base/trace.h"
#include "node/host/exec.h"
#include "proto/log/features.h"
#include "version.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <sodium.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    PROGRAM_TIMEOUT_MS = 20 * 1000,
    /* A broken program is tried again after this time, because its libraries may have been missing. */
    PROGRAM_RETRY_MS = 30 * 1000,
    /* Programs that do not print their log format have at least this one since version 0.3.0. */
    LEGACY_LOG_FORMAT = 9,
};

static struct {
    const char **argv; /* argv[0] is the absolute path of the program. */
    size_t argc;
    struct buf options;
    char instance[17];
    int64_t began_s;
    struct stat running; /* The file of the program that runs. */

    pthread_mutex_t lock; /* Protects the remaining fields. */
    struct stat examined; /* The file that `installed` describes. */
    uint64_t examined_ms, changes;
    struct installed_program installed;
} own = {.lock = PTHREAD_MUTEX_INITIALIZER};

const char own_version_text[] =
    "logship " LOGSHIP_VERSION " (commit " LOGSHIP_COMMIT ")\nbuild " LOGSHIP_BUILD_VERSION;

struct program_version own_version(void)
{
    struct program_version v = {0};
    struct error err = {0};
    if (program_version_parse(str_of(own_version_text), &v, &err))
        trace_fatal("process", "%s", err.text);
    v.log_format = LEVEL_NEWEST;
    v.knows_upgrades = true;
    return v;
}

/* The path by which the program was started is preferred, because an upgrade may change a symbolic link in it. */
static const char *find_own_path(void)
{
    char path[PATH_MAX] = "";
    const char *name = program_invocation_name;
    if (*name == '/') return name;
    if (strchr(name, '/') && getcwd(path, sizeof path)) return istr_printf("%s/%s", path, name);
    struct str link = {path,
                       readlink("/proc/self/exe", path, sizeof path - 1) > 0 ? strlen(path) : 0};
    if (str_ends(link, " (deleted)")) link.n -= strlen(" (deleted)");
    return istr_get(link);
}

void own_process_begin(const char *const *words, struct str options)
{
    unsigned char random[sizeof own.instance / 2];
    for (own.argc = 1; words[own.argc - 1];) own.argc++;
    own.argv = mem_zalloc((own.argc + 1) * sizeof *own.argv);
    own.argv[0] = find_own_path();
    for (size_t i = 1; i < own.argc; i++) own.argv[i] = istr_of(words[i - 1]);
    buf_append(&own.options, options.p, options.n);
    randombytes_buf(random, sizeof random);
    sodium_bin2hex(own.instance, sizeof own.instance, random, sizeof random);
    own.began_s = clock_wall_s();
    if (stat("/proc/self/exe", &own.running)) own.running = (struct stat){0};
    own.examined = own.running;
    own.installed.version = own_version();
    trace_keep_recent();
}

const char *own_process_instance(void)
{
    return own.instance;
}

bool own_process_is_supervised(void)
{
    return getenv(SUPERVISED_VARIABLE) != NULL;
}

void own_process_describe(struct buf *out)
{
    const struct program_version v = own_version();
    record_write(out,
                 RECORD(FIELD_TEXT("version", v.name), FIELD_TEXT("packageVersion", v.package),
                        FIELD_UINT("logFormat", v.log_format), FIELD_TEXT("instance", own.instance),
                        FIELD_TIME("startTime", own.began_s),
                        FIELD_BOOL("supervised", own_process_is_supervised()),
                        FIELD_IF(own.argv, FIELD_GROUP(FIELD_TEXT("program", own.argv[0]),
                                                       FIELD_VALUE("options", &own.options)))));
}

/* LMDB opens its files without O_CLOEXEC. */
void own_process_restart(void)
{
    fflush(NULL);
    if (own_process_is_supervised()) _exit(0);
    close_range(STDERR_FILENO + 1, ~0U, CLOSE_RANGE_CLOEXEC);
    execv(own.argv[0], (char *const *)own.argv);
    trace_error("process", "cannot start %s: %s", own.argv[0], strerror(errno));
    _exit(1);
}

/* --- the installed program --- */

static struct stat stat_installed(void)
{
    struct stat st;
    return stat(own.argv[0], &st) ? (struct stat){0} : st;
}

static bool is_same_file(const struct stat *a, const struct stat *b)
{
    return a->st_dev == b->st_dev && a->st_ino == b->st_ino && a->st_mode == b->st_mode &&
           a->st_size == b->st_size && a->st_mtim.tv_sec == b->st_mtim.tv_sec &&
           a->st_mtim.tv_nsec == b->st_mtim.tv_nsec;
}

/* Nobody has asked for the program to run, so no other user may be able to replace it or a directory above it. The
 * owner of the running program is trusted already. */
static int check_owners(const char *path, struct error *err)
{
    mem_auto char *part = mem_strdup(path);
    for (char *end = part + strlen(part); end && end > part; end = strrchr(part, '/')) {
        struct stat st;
        *end = '\0';
        if (lstat(part, &st)) return files_errno(err, "find", part);
        bool is_shared =
            st.st_mode & S_IWOTH || (st.st_mode & S_IWGRP && st.st_gid && st.st_gid != getegid());
        bool is_open =
            !S_ISLNK(st.st_mode) && is_shared && !(S_ISDIR(st.st_mode) && st.st_mode & S_ISVTX);
        if (is_open || (st.st_uid && st.st_uid != geteuid() && st.st_uid != own.running.st_uid))
            return error_set(err, E_DENIED, "another user can change %s; let only root do that",
                             part);
    }
    return 0;
}

static int run_installed(const char *const *argv, struct buf *out, struct error *err)
{
    mem_auto char *real = realpath(argv[0], NULL);
    int rc = real ? check_owners(argv[0], err) : files_errno(err, "find", argv[0]);
    if (!rc && real) rc = check_owners(real, err);
    return rc ? rc
              : exec_run(argv, &(struct exec_options){.timeout_ms = PROGRAM_TIMEOUT_MS}, out, err);
}

static void examine_installed(struct installed_program *out)
{
    buf_auto struct buf text = BUF_INIT, format = BUF_INIT;
    struct program_version *v = &out->version;
    *out = (struct installed_program){0};
    if (run_installed(EXEC(own.argv[0], "--version"), &text, &out->problem)) return;
    if (program_version_parse(buf_str(&text), v, &out->problem)) {
        error_wrap(&out->problem, E_INVALID, "%s", own.argv[0]);
        return;
    }
    v->knows_upgrades =
        !run_installed(EXEC(own.argv[0], "version", "--log-format"), &format, NULL) &&
        str_to_u64(text_trim(buf_str(&format)), &v->log_format);
    if (!v->knows_upgrades && program_version_compare(v->package, "0.3.0~") >= 0)
        v->log_format = LEGACY_LOG_FORMAT;
}

bool installed_program_has_changed(uint64_t *seen)
{
    if (!own.argv) return false;
    const struct stat now = stat_installed();
    pthread_mutex_lock(&own.lock);
    bool has_changed =
        *seen != own.changes || !is_same_file(&now, &own.examined) ||
        (own.installed.problem.code && clock_now_ms() - own.examined_ms >= PROGRAM_RETRY_MS);
    *seen = own.changes;
    pthread_mutex_unlock(&own.lock);
    return has_changed;
}

/* A file that is replaced during the examination differs from `now`, so it is examined again. */
void installed_program_find(struct installed_program *out)
{
    *out = (struct installed_program){.version = own_version()};
    if (!own.argv) return;
    const struct stat now = stat_installed();
    pthread_mutex_lock(&own.lock);
    bool is_known = is_same_file(&now, &own.examined) && !own.installed.problem.code;
    *out = own.installed;
    pthread_mutex_unlock(&own.lock);
    if (is_known) return;
    examine_installed(out);
    pthread_mutex_lock(&own.lock);
    own.examined = now;
    own.examined_ms = clock_now_ms();
    own.changes += strcmp(installed_program_name(out), installed_program_name(&own.installed)) != 0;
    own.installed = *out;
    pthread_mutex_unlock(&own.lock);
}

void installed_program_check_visible(struct installed_program *p)
{
    struct statx st;
    if (own.argv && !p->problem.code && !statx(AT_FDCWD, own.argv[0], 0, 0, &st) &&
        st.stx_attributes & STATX_ATTR_MOUNT_ROOT)
        error_set(&p->problem, E_UNSUPPORTED,
                  "%s is mounted into the sandbox, so a new file there stays unseen. Install "
                  "Logship under /usr or /opt, or upgrade by hand",
                  own.argv[0]);
}

const char *installed_program_name(const struct installed_program *p)
{
    return p->problem.code ? INSTALLED_BROKEN : p->version.name;
}

/* A program without --check still refuses an unknown option that comes before --help. */
int installed_program_check(const struct installed_program *p, struct error *err)
{
    if (!own.argv) return error_set(err, E_UNSUPPORTED, "this process cannot restart itself");
    if (p->problem.code) return error_set(err, p->problem.code, "%s", p->problem.text);
    mem_auto const char **argv = mem_zalloc((own.argc + 2) * sizeof *argv);
    memcpy(argv, own.argv, own.argc * sizeof *argv);
    argv[own.argc] = p->version.knows_upgrades ? "--check" : "--help";
    return run_installed(argv, NULL, err);
}
