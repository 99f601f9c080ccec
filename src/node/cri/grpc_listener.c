#include "node/cri/grpc_listener.h"

#include "base/list.h"

#include <unistd.h>

enum { GRPC_PEERS_MAX = 128 };

struct grpc_listener {
    uv_pipe_t pipe;
    struct grpc_service service;
    struct list peers; /* The connection that has been silent for the longest comes first. */
    unsigned peer_count;
    char chunk[16 * 1024];
};

struct grpc_peer {
    uv_pipe_t pipe;
    struct list link;
    struct grpc_listener *listener;
    struct grpc_responder *responder;
    uv_write_t write;
    struct buf out;
    bool last; /* The connection is closed once `out` has been written. */
};

static void peer_on_closed(uv_handle_t *handle)
{
    struct grpc_peer *p = handle->data;
    grpc_responder_free(p->responder);
    buf_free(&p->out);
    mem_free(p);
}

static void peer_close(struct grpc_peer *p)
{
    list_remove(&p->link);
    p->listener->peer_count--;
    uv_close((uv_handle_t *)&p->pipe, peer_on_closed);
}

static void peer_on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *out)
{
    (void)suggested;
    struct grpc_listener *l = ((struct grpc_peer *)handle->data)->listener;
    *out = uv_buf_init(l->chunk, sizeof l->chunk);
}

static void peer_on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *chunk);

static void peer_on_written(uv_write_t *write, int status)
{
    struct grpc_peer *p = write->handle->data;
    if (uv_is_closing((uv_handle_t *)&p->pipe)) return;
    buf_clear(&p->out);
    if (status < 0 || p->last || uv_read_start(write->handle, peer_on_alloc, peer_on_read) < 0)
        peer_close(p);
}

static void peer_on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *chunk)
{
    struct grpc_peer *p = stream->data;
    p->last =
        n < 0 || !grpc_responder_input(p->responder, (struct str){chunk->base, (size_t)n}, &p->out);
    list_remove(&p->link);
    list_push(&p->listener->peers, &p->link);
    if (p->out.len) {
        /* Reading pauses during a write, so that a client that does not read cannot fill the memory. */
        const uv_buf_t bytes = uv_buf_init(p->out.data, (unsigned)p->out.len);
        uv_read_stop(stream);
        if (uv_write(&p->write, stream, &bytes, 1, peer_on_written) < 0) peer_close(p);
    } else if (p->last) {
        peer_close(p);
    }
}

static void listener_on_connection(uv_stream_t *server, int status)
{
    struct grpc_listener *l = server->data;
    if (status < 0) return;
    /* A client that leaks connections must not lock the others out. */
    if (l->peer_count == GRPC_PEERS_MAX)
        peer_close(container_of(l->peers.next, struct grpc_peer, link));
    struct grpc_peer *p = mem_new(struct grpc_peer);
    uv_stream_t *stream = (uv_stream_t *)&p->pipe;
    uv_pipe_init(server->loop, &p->pipe, 0);
    p->pipe.data = p;
    p->listener = l;
    p->responder = grpc_responder_new(l->service);
    list_push(&l->peers, &p->link);
    l->peer_count++;
    if (uv_accept(server, stream) < 0 || uv_read_start(stream, peer_on_alloc, peer_on_read) < 0)
        peer_close(p);
}

int grpc_listener_open(uv_loop_t *loop, int fd, struct grpc_service service,
                       struct grpc_listener **out, struct error *err)
{
    struct grpc_listener *l = mem_new(struct grpc_listener);
    l->service = service;
    list_init(&l->peers);
    uv_pipe_init(loop, &l->pipe, 0);
    l->pipe.data = l;
    int rc = uv_pipe_open(&l->pipe, fd);
    if (rc < 0) close(fd);
    if (rc == 0) rc = uv_listen((uv_stream_t *)&l->pipe, GRPC_PEERS_MAX, listener_on_connection);
    if (rc < 0) {
        grpc_listener_close(l);
        return error_set(err, E_IO, "cannot listen: %s", uv_strerror(rc));
    }
    *out = l;
    return 0;
}

static void listener_on_closed(uv_handle_t *handle)
{
    mem_free(handle->data);
}

void grpc_listener_close(struct grpc_listener *l)
{
    if (!l) return;
    list_each_safe(it, &l->peers) peer_close(container_of(it, struct grpc_peer, link));
    uv_close((uv_handle_t *)&l->pipe, listener_on_closed);
}
