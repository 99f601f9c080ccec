#include "node/network/view_socket.h"

#include "base/mem.h"
#include "base/trace.h"
#include "node/host/dial.h"
#include "node/network/view_file.h"

#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

struct view_socket {
    uv_pipe_t listener;
    const struct view *view;
    struct list readers;
};

struct reader {
    struct list link;
    uv_pipe_t pipe;
    uv_write_t write;
    struct buf bytes;
};

static void reader_on_closed(uv_handle_t *handle)
{
    struct reader *r = container_of((uv_pipe_t *)handle, struct reader, pipe);
    buf_free(&r->bytes);
    mem_free(r);
}

static void reader_close(struct reader *r)
{
    if (uv_is_closing((uv_handle_t *)&r->pipe)) return;
    list_remove(&r->link);
    uv_close((uv_handle_t *)&r->pipe, reader_on_closed);
}

static void reader_on_written(uv_write_t *write, int status)
{
    (void)status;
    reader_close(container_of(write, struct reader, write));
}

static void socket_on_connection(uv_stream_t *listener, int status)
{
    struct view_socket *s = container_of((uv_pipe_t *)listener, struct view_socket, listener);
    struct reader *r = mem_new(struct reader);
    uv_pipe_init(listener->loop, &r->pipe, 0);
    list_push(&s->readers, &r->link);
    if (!status) status = uv_accept(listener, (uv_stream_t *)&r->pipe);
    if (!status) view_file_put(s->view, &r->bytes);
    uv_buf_t bytes = uv_buf_init(r->bytes.data, (unsigned)r->bytes.len);
    if (status || uv_write(&r->write, (uv_stream_t *)&r->pipe, &bytes, 1, reader_on_written))
        reader_close(r);
}

static void socket_on_closed(uv_handle_t *handle)
{
    mem_free(container_of((uv_pipe_t *)handle, struct view_socket, listener));
}

struct view_socket *view_socket_open(uv_loop_t *loop, const char *path, const struct view *view)
{
    struct view_socket *s = mem_new(struct view_socket);
    s->view = view;
    list_init(&s->readers);
    uv_pipe_init(loop, &s->listener, 0);
    unlink(path); /* Remove the socket that an earlier agent left behind. */
    int rc = uv_pipe_bind(&s->listener, path);
    if (!rc && chmod(path, 0600)) rc = -1;
    if (!rc) rc = uv_listen((uv_stream_t *)&s->listener, 8, socket_on_connection);
    if (!rc) return s;
    trace_warn("network", "cannot listen at %s, so 'logship node explain' may be out of date: %s",
               path, uv_strerror(rc));
    view_socket_close(s);
    return NULL;
}

void view_socket_close(struct view_socket *s)
{
    if (!s) return;
    list_each_safe(it, &s->readers) reader_close(container_of(it, struct reader, link));
    uv_close((uv_handle_t *)&s->listener, socket_on_closed);
}

/* --- the client --- */

enum { FETCH_MS = 10 * 1000, PIECE = 64 * 1024 };

static bool socket_read(const char *path, struct buf *out)
{
    struct patience patience = patience_of(FETCH_MS, 0);
    struct error err;
    short ready;
    ssize_t n = 1;
    int fd;
    if (dial(path, &patience, &fd, &err)) return false;
    while (n > 0 && !dial_wait(&patience, fd, POLLIN, -1, &ready, &err)) {
        n = read(fd, buf_reserve(out, PIECE), PIECE);
        if (n > 0) out->len += (size_t)n;
    }
    close(fd);
    return n == 0 && out->len;
}

bool view_fetch(const char *socket, const char *file, struct view *v)
{
    struct buf buf_auto bytes = BUF_INIT;
    if (socket_read(socket, &bytes)) {
        view_file_parse(buf_str(&bytes), socket, v);
        return true;
    }
    view_file_read(file, v);
    return false;
}
