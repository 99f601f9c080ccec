#include "master/broker/broker.h"

#include "base/file_calls.h"
#include "base/files.h"
#include "base/mem.h"
#include "base/trace.h"
#include "master/audit/audit_path.h"
#include "master/broker/broker_place.h"
#include "master/broker/broker_rules.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

struct served_call {
    struct broker_request request;
    struct buf path, body;
    struct str grants;
    enum broker_class class;
    struct broker_place place;

    struct broker_reply reply;
    struct buf reply_body;
    int reply_fd;
};

/* The functions that serve calls return 0 or an errno. */

static int call_refuse(struct served_call *c, const char *reason)
{
    if (!reason) return 0;
    trace_warn("broker", "refused access to %s: %s", c->path.data, reason);
    buf_clear(&c->reply_body);
    buf_puts(&c->reply_body, reason);
    return BROKER_REFUSED;
}

static int errno_of(int result)
{
    return result < 0 ? errno : 0;
}

/* Returns a path that reaches an entry through a directory's descriptor, for the functions that take a path. */
static char *path_through(int dir, const char *name)
{
    return mem_printf("/proc/self/fd/%d/%s", dir, name);
}

static int check_new_place(struct served_call *c, const char *(*check)(const char *real_path))
{
    mem_auto char *through = path_through(c->place.dir, "."), *dir = realpath(through, NULL);
    if (!dir) return errno;
    mem_auto char *real = mem_printf("%s/%s", dir[1] ? dir : "", c->place.name);
    return call_refuse(c, check(real));
}

/* --- files --- */

/* Opens the file as c->reply_fd. Only a file that the options name may be a pipe or a device. */
static int call_open(struct served_call *c, int flags)
{
    struct stat st;
    bool is_named = broker_class_is_named(c->class);
    c->reply_fd =
        openat(c->place.dir, c->place.name,
               flags | O_NOFOLLOW | O_NOCTTY | O_CLOEXEC | (is_named ? 0 : O_NONBLOCK), 0600);
    if (c->reply_fd < 0 || fstat(c->reply_fd, &st)) return errno;
    /* With the descriptor of a directory, the master could leave its mount namespace. */
    if (S_ISDIR(st.st_mode)) return EISDIR;
    if (!is_named && !S_ISREG(st.st_mode)) return call_refuse(c, "it is not a regular file");
    if (c->class == BROKER_AUDIT_LOG && !audit_path_holds_events(c->reply_fd))
        return call_refuse(c, "it exists and is not an audit log");
    return 0;
}

static void call_close(struct served_call *c)
{
    if (c->reply_fd >= 0) close(c->reply_fd);
    c->reply_fd = -1;
}

static int check_audit_log(struct served_call *c)
{
    int rc = c->class == BROKER_AUDIT_LOG ? call_open(c, O_RDONLY) : 0;
    call_close(c);
    return rc;
}

static int serve_stat(struct served_call *c)
{
    if (fstatat(c->place.dir, c->place.name, &c->reply.status, AT_SYMLINK_NOFOLLOW)) return errno;
    if (c->class != BROKER_FOREIGN || S_ISDIR(c->reply.status.st_mode)) return 0;
    c->reply.status = (struct stat){0};
    return call_refuse(c, BROKER_NOT_NAMED);
}

static int serve_read(struct served_call *c)
{
    return call_open(c, O_RDONLY);
}

static int serve_append(struct served_call *c)
{
    if (c->class == BROKER_NAMED_AUDIT_LOG) return call_open(c, O_WRONLY | O_APPEND | O_CREAT);
    int rc = call_open(c, O_RDWR | O_APPEND);
    if (rc != ENOENT) return rc;
    rc = check_new_place(c, broker_check_new_place);
    return rc ? rc : call_open(c, O_RDWR | O_APPEND | O_CREAT);
}

static int serve_replace(struct served_call *c)
{
    mem_auto char *path = path_through(c->place.dir, c->place.name);
    unsigned mode = 0600 | (c->request.mode & 0044);
    int rc = c->class == BROKER_PROBE ? check_new_place(c, broker_check_probe_place) : 0;
    if (rc) return rc;
    if (!files_replace(path, c->body.data, c->body.len, mode, c->request.is_durable, NULL))
        return 0;
    return errno ? errno : EIO;
}

/* The broker creates the next file itself, because the master may not do so in every directory. */
static int serve_rotate(struct served_call *c)
{
    struct stat st;
    const char *slash = strrchr(c->body.data, '/'), *rotated = slash ? slash + 1 : c->body.data;
    int dir = c->place.dir, rc = check_audit_log(c);
    if (rc) return rc;
    if (!fstatat(dir, rotated, &st, AT_SYMLINK_NOFOLLOW)) return EEXIST;
    if (renameat(dir, c->place.name, dir, rotated)) return errno;
    rc = call_open(c, O_RDWR | O_APPEND | O_CREAT);
    call_close(c);
    if (rc) (void)renameat(dir, rotated, dir, c->place.name);
    return rc;
}

static int serve_remove(struct served_call *c)
{
    int rc = check_audit_log(c);
    return rc ? rc : errno_of(unlinkat(c->place.dir, c->place.name, 0));
}

/* --- directories --- */

static int serve_make_dir(struct served_call *c)
{
    struct stat st;
    if (!fstatat(c->place.dir, c->place.name, &st, AT_SYMLINK_NOFOLLOW)) return EEXIST;
    bool is_known = c->class == BROKER_BACKUP_FOLDER || c->class == BROKER_BACKUP_FILE ||
                    broker_leads_to_named_log(c->grants, c->path.data);
    int rc = is_known ? 0 : check_new_place(c, broker_check_new_place);
    return rc ? rc
              : errno_of(mkdirat(c->place.dir, c->place.name, 0700 | (c->request.mode & 0055)));
}

static int serve_remove_dir(struct served_call *c)
{
    return errno_of(unlinkat(c->place.dir, c->place.name, AT_REMOVEDIR));
}

static void list_visible(void *call, const char *name)
{
    struct served_call *c = call;
    mem_auto char *path =
        mem_printf("%s%s%s", c->path.data, str_ends(buf_str(&c->path), "/") ? "" : "/", name);
    if (broker_classify(c->grants, path) != BROKER_FOREIGN)
        buf_append(&c->reply_body, name, strlen(name) + 1);
}

static int serve_directory(struct served_call *c)
{
    int dir = openat(c->place.dir, c->place.name, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (dir < 0) return errno;
    mem_auto char *path = path_through(dir, ".");
    const uint32_t call = c->request.call;
    int rc = errno_of(call == BROKER_SYNC_DIR ? file_sync_dir(path)
                      : call == BROKER_SPACE
                          ? file_space(path, &c->reply.free_bytes, &c->reply.total_bytes)
                          : file_list(path, call == BROKER_LIST ? list_visible : NULL, c));
    close(dir);
    return rc;
}

/* --- connections --- */

static const struct {
    int (*serve)(struct served_call *c);
    /* Whether a link in the last component is followed: for every path, or only for those that the options name. */
    bool follows, follows_named;
} served_calls[BROKER_CALL_COUNT] = {
    [BROKER_STAT] = {.serve = serve_stat, .follows = true},
    [BROKER_READ] = {.serve = serve_read, .follows_named = true},
    [BROKER_APPEND] = {.serve = serve_append, .follows_named = true},
    [BROKER_REPLACE] = {.serve = serve_replace},
    [BROKER_ROTATE] = {.serve = serve_rotate},
    [BROKER_REMOVE] = {.serve = serve_remove},
    [BROKER_MAKE_DIR] = {.serve = serve_make_dir},
    [BROKER_REMOVE_DIR] = {.serve = serve_remove_dir},
    [BROKER_SYNC_DIR] = {.serve = serve_directory, .follows = true},
    [BROKER_OPEN_DIR] = {.serve = serve_directory, .follows = true},
    [BROKER_LIST] = {.serve = serve_directory, .follows = true},
    [BROKER_SPACE] = {.serve = serve_directory, .follows = true},
};

static int call_serve(struct served_call *c, uid_t master)
{
    const enum broker_call call = c->request.call;
    if (c->request.version != BROKER_VERSION || c->request.call >= BROKER_CALL_COUNT)
        return call_refuse(c, "the file broker has another version; restart logship-master");
    if (!c->path.len || strlen(c->path.data) != c->path.len) return EINVAL;
    c->class = broker_classify(c->grants, c->path.data);
    int rc = call_refuse(c, broker_check_call(c->class, call, c->path.data, buf_str(&c->body)));
    if (rc) return rc;
    struct broker_lookup lookup = {.master = master, .is_named = broker_class_is_named(c->class)};
    lookup.follows_last =
        served_calls[call].follows || (lookup.is_named && served_calls[call].follows_named);
    rc = broker_place_open(c->path.data, &lookup, &c->place);
    if (rc == BROKER_REFUSED)
        return call_refuse(c, "its path has a symbolic link that the master could have made");
    if (rc) return rc;
    rc = served_calls[call].serve(c);
    close(c->place.dir);
    return rc;
}

void broker_answer(int connection, uid_t master, struct str grants)
{
    struct served_call c = {.grants = grants, .reply_fd = -1};
    if (broker_receive(connection, &c.request, sizeof c.request) &&
        c.request.path_bytes < PATH_MAX &&
        broker_receive_body(connection, c.request.path_bytes, &c.path) &&
        broker_receive_body(connection, c.request.body_bytes, &c.body)) {
        c.reply.error = call_serve(&c, master);
        if (c.reply.error) call_close(&c);
        c.reply.body_bytes = (uint32_t)c.reply_body.len;
        if (broker_send_reply(connection, &c.reply, c.reply_fd))
            broker_send(connection, c.reply_body.data, c.reply_body.len);
    }
    call_close(&c);
    buf_free(&c.path);
    buf_free(&c.body);
    buf_free(&c.reply_body);
}

struct broker_client {
    int connection;
    uid_t user;
    struct buf grants;
};

static void client_free(struct broker_client *client)
{
    close(client->connection);
    buf_free(&client->grants);
    mem_free(client);
}

static void *client_serve(void *arg)
{
    struct broker_client *client = arg;
    pthread_detach(pthread_self());
    broker_answer(client->connection, client->user, buf_str(&client->grants));
    client_free(client);
    return NULL;
}

/* Another user's connection is closed at once, so it can occupy nothing. */
static void client_start(int connection, const char *grants_file)
{
    struct broker_client *client = mem_new(struct broker_client);
    struct ucred peer = {0};
    socklen_t size = sizeof peer;
    pthread_t thread;
    bool is_known = !getsockopt(connection, SOL_SOCKET, SO_PEERCRED, &peer, &size);
    *client = (struct broker_client){.connection = connection, .user = peer.uid};
    if (!is_known || files_read_all(grants_file, &client->grants, NULL) ||
        !broker_grants_have_user(buf_str(&client->grants), peer.uid) ||
        pthread_create(&thread, NULL, client_serve, client))
        client_free(client);
}

int broker_run(int listener, const char *grants_file, struct error *err)
{
    for (;;) {
        int connection = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
        if (connection >= 0)
            client_start(connection, grants_file);
        else if (errno != EINTR && errno != ECONNABORTED)
            return files_errno(err, "accept", "a connection");
    }
}
