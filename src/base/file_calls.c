#include "base/file_calls.h"

#include "base/broker_protocol.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/statvfs.h>
#include <sys/un.h>
#include <unistd.h>

/* --- the broker --- */

static struct sockaddr_un broker_address = {.sun_family = AF_UNIX};
static bool (*broker_serves)(const char *path);
static thread_local char broker_refusal[160];

void file_calls_use_broker(const char *socket_path, bool (*is_brokered)(const char *path))
{
    snprintf(broker_address.sun_path, sizeof broker_address.sun_path, "%s", socket_path);
    broker_serves = is_brokered;
}

bool file_is_brokered(const char *path)
{
    return broker_serves && broker_serves(path);
}

const char *file_calls_explain(int number)
{
    if (!broker_serves) return NULL;
    if (number == BROKER_UNREACHABLE)
        return "the file broker does not respond; restart logship-master";
    return number == BROKER_REFUSED && *broker_refusal ? broker_refusal : NULL;
}

/* One call to the broker. The caller sets the fields up to `body`. */
struct broker_exchange {
    enum broker_call call;
    const char *path;
    unsigned mode;
    bool is_durable;
    struct str body;

    struct broker_reply reply;
    struct buf names;
    int fd;
};

static int exchange_on(int connection, struct broker_exchange *x)
{
    const struct broker_request request = {.version = BROKER_VERSION,
                                           .call = x->call,
                                           .mode = x->mode,
                                           .is_durable = x->is_durable,
                                           .path_bytes = (uint32_t)strlen(x->path),
                                           .body_bytes = (uint32_t)x->body.n};
    int rc;
    if (!*x->path) return ENOENT;
    if (strlen(x->path) >= PATH_MAX) return ENAMETOOLONG;
    if (x->body.n > BROKER_BODY_MAX) return EFBIG;
    while ((rc = connect(connection, (struct sockaddr *)&broker_address, sizeof broker_address)) &&
           errno == EINTR) {
    }
    bool has_reply = !rc && broker_send(connection, &request, sizeof request) &&
                     broker_send(connection, x->path, request.path_bytes) &&
                     broker_send(connection, x->body.p, x->body.n) &&
                     broker_receive_reply(connection, &x->reply, &x->fd) &&
                     broker_receive_body(connection, x->reply.body_bytes, &x->names);
    return has_reply ? x->reply.error : BROKER_UNREACHABLE;
}

/* Returns the descriptor of the reply, or else 0. Only after a successful BROKER_LIST must the caller free `names`. */
static int broker_ask(struct broker_exchange *x)
{
    int connection = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (connection < 0) return -1;
    x->fd = -1;
    int error = exchange_on(connection, x);
    close(connection);
    if (error == BROKER_REFUSED)
        snprintf(broker_refusal, sizeof broker_refusal, "%s", x->names.data);
    if (error || x->call != BROKER_LIST) buf_free(&x->names);
    if (!error) return x->fd >= 0 ? x->fd : 0;
    if (x->fd >= 0) close(x->fd);
    errno = error;
    return -1;
}
#define BROKER_ASK(what, where, ...)                                                               \
    broker_ask(&(struct broker_exchange){.call = (what), .path = (where), __VA_ARGS__})

/* --- the calls --- */

int file_stat(const char *path, struct stat *out)
{
    if (!file_is_brokered(path)) return stat(path, out);
    struct broker_exchange x = {.call = BROKER_STAT, .path = path};
    if (broker_ask(&x) < 0) return -1;
    *out = x.reply.status;
    return 0;
}

int file_open_to_read(const char *path)
{
    return file_is_brokered(path) ? BROKER_ASK(BROKER_READ, path)
                                  : open(path, O_RDONLY | O_CLOEXEC);
}

int file_open_to_append(const char *path)
{
    return file_is_brokered(path) ? BROKER_ASK(BROKER_APPEND, path)
                                  : open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
}

int file_rotate(const char *path, const char *rotated)
{
    return file_is_brokered(path) ? BROKER_ASK(BROKER_ROTATE, path, .body = str_of(rotated))
                                  : rename(path, rotated);
}

int file_unlink(const char *path)
{
    return file_is_brokered(path) ? BROKER_ASK(BROKER_REMOVE, path) : unlink(path);
}

int file_mkdir(const char *path, unsigned mode)
{
    return file_is_brokered(path) ? BROKER_ASK(BROKER_MAKE_DIR, path, .mode = mode)
                                  : mkdir(path, mode);
}

int file_rmdir(const char *path)
{
    return file_is_brokered(path) ? BROKER_ASK(BROKER_REMOVE_DIR, path) : rmdir(path);
}

int file_sync_dir(const char *path)
{
    if (file_is_brokered(path)) return BROKER_ASK(BROKER_SYNC_DIR, path);
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) return -1;
    int rc = fsync(fd), number = errno;
    close(fd);
    errno = number;
    return rc;
}

static int list_brokered(const char *path, void (*each)(void *ctx, const char *name), void *ctx)
{
    struct broker_exchange x = {.call = each ? BROKER_LIST : BROKER_OPEN_DIR, .path = path};
    if (broker_ask(&x) < 0) return -1;
    for (size_t at = 0; each && at < x.names.len; at += strlen(x.names.data + at) + 1)
        each(ctx, x.names.data + at);
    buf_free(&x.names);
    return 0;
}

int file_list(const char *path, void (*each)(void *ctx, const char *name), void *ctx)
{
    if (file_is_brokered(path)) return list_brokered(path, each, ctx);
    DIR *dir = opendir(path);
    if (!dir) return -1;
    const struct dirent *entry;
    while (errno = 0, each && (entry = readdir(dir)))
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
            each(ctx, entry->d_name);
    int number = errno;
    closedir(dir);
    errno = number;
    return number ? -1 : 0;
}

int file_space(const char *path, uint64_t *free_bytes, uint64_t *total_bytes)
{
    struct broker_exchange x = {.call = BROKER_SPACE, .path = path};
    struct statvfs disk;
    bool is_brokered = file_is_brokered(path);
    if (is_brokered ? broker_ask(&x) : statvfs(path, &disk)) return -1;
    *free_bytes = is_brokered ? x.reply.free_bytes : (uint64_t)disk.f_bavail * disk.f_frsize;
    *total_bytes = is_brokered ? x.reply.total_bytes : (uint64_t)disk.f_blocks * disk.f_frsize;
    return 0;
}

int file_replace_brokered(const char *path, struct str content, unsigned mode, bool is_durable)
{
    return BROKER_ASK(BROKER_REPLACE, path, .mode = mode, .is_durable = is_durable,
                      .body = content);
}
