#include "node/host/listeners.h"

#include "base/files.h"
#include "base/mem.h"
#include "base/text_file.h"
#include "net/conn/conn.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <sys/stat.h>
#include <uv.h>

enum holder { HOLDER_ABSENT, HOLDER_LISTENS, HOLDER_HIDDEN };

/* Returns whether a table such as /proc/net/tcp has this socket in the state LISTEN. Port 0 stands for any port. */
static bool table_lists(struct str table, ino_t socket, unsigned long port)
{
    enum { LOCAL = 1, STATE = 3, INODE = 9 };
    for (struct str line, word; text_line(&table, &line);) {
        struct str fields[INODE + 1] = {0};
        uint64_t inode;
        for (size_t n = 0; n <= INODE && str_split(&line, ' ', &word);)
            if (word.n) fields[n++] = word;
        if (!str_is(fields[STATE], "0A") || !str_to_u64(fields[INODE], &inode) || inode != socket)
            continue;
        const char *colon = memchr(fields[LOCAL].p, ':', fields[LOCAL].n);
        return !port || (colon && strtoul(colon + 1, NULL, 16) == port);
    }
    return false;
}

static enum holder holder_examine(DIR *descriptors, const struct stat *lock, unsigned long port)
{
    buf_auto struct buf table = BUF_INIT;
    bool holds = false, listens = false;
    if (files_read_all("/proc/net/tcp", &table, NULL)) return HOLDER_HIDDEN;
    if (files_exists("/proc/net/tcp6") && files_read_all("/proc/net/tcp6", &table, NULL))
        return HOLDER_HIDDEN;
    for (struct dirent *entry; !(holds && listens) && (entry = readdir(descriptors));) {
        struct stat st;
        if (fstatat(dirfd(descriptors), entry->d_name, &st, 0)) {
            if (errno == EACCES) return HOLDER_HIDDEN;
            continue;
        }
        holds |= st.st_dev == lock->st_dev && st.st_ino == lock->st_ino;
        if (!listens && S_ISSOCK(st.st_mode))
            listens = table_lists(buf_str(&table), st.st_ino, port);
    }
    return holds && listens ? HOLDER_LISTENS : HOLDER_ABSENT;
}

/* The lock itself is not tried, because a process that starts at that moment would fail to get it. */
static enum holder holder_find(const char *lock_file, unsigned long port)
{
    buf_auto struct buf text = BUF_INIT;
    struct stat lock;
    uint64_t pid;
    if (stat(lock_file, &lock) || files_read_all(lock_file, &text, NULL))
        return errno == ENOENT || errno == ENOTDIR ? HOLDER_ABSENT : HOLDER_HIDDEN;
    /* The PID is missing if the disk was full when the process started. */
    if (!str_to_u64(text_trim(buf_str(&text)), &pid) || !pid || pid > INT_MAX) return HOLDER_HIDDEN;
    if (kill((pid_t)pid, 0) && errno == ESRCH) return HOLDER_ABSENT;
    mem_auto char *path = mem_printf("/proc/%d/fd", (int)pid);
    DIR *descriptors = opendir(path);
    if (!descriptors) return HOLDER_HIDDEN;
    const enum holder found = holder_examine(descriptors, &lock, port);
    closedir(descriptors);
    return found;
}

bool listeners_holder_may_serve(const char *lock_file)
{
    return holder_find(lock_file, 0) != HOLDER_ABSENT;
}

int listeners_try(const char *address, const char *lock_file, struct error *err)
{
    uv_loop_t loop;
    struct conn_listener *listener;
    int status = uv_loop_init(&loop);
    if (status) return error_set(err, E_IO, "listen on %s: %s", address, uv_strerror(status));
    struct error why = {0};
    int rc = conn_listen(&listener,
                         &(struct conn_listener_options){.loop = &loop, .address = address}, &why);
    if (!rc) conn_listener_close(listener, NULL, NULL);
    uv_run(&loop, UV_RUN_DEFAULT);
    uv_loop_close(&loop);
    /* Inside a master's sandbox, the holder's sockets are hidden. It is then assumed to be the user of the port. */
    if (!rc || (rc == E_EXISTS && holder_find(lock_file, strtoul(strrchr(address, ':') + 1, NULL,
                                                                 10)) != HOLDER_ABSENT))
        return 0;
    return error_set(err, rc, "%s", why.text);
}
