/* A gRPC server for tests: answers every call on a unix socket or a loopback port as the test wants
 * it, on a thread of its own, one connection at a time. */
#pragma once

#include "base/buf.h"
#include "base/mem.h"

#include <netinet/in.h>
#include <nghttp2/nghttp2.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

struct grpc_server {
    /* What it answers: */
    const char *status, *text; /* grpc-status and grpc-message; status NULL: none */
    bool headers_only;         /* as servers send errors */
    struct buf body;           /* with its prefix of five bytes */
    size_t piece;              /* sends at most so many bytes at a time; 0: any number */
    size_t dies_after;         /* closes the connection after so many bytes; 0: never */
    bool silent;               /* answers nothing */
    const char *raw;           /* sends this text, and closes */
    /* Sets the body for the request whose headers are in `headers`; NULL: all get the same. */
    void (*choose)(struct grpc_server *s);
    /* What it was asked: */
    char headers[1024]; /* "name: value\n" each */
    struct buf request;
    bool left; /* the client closed the connection before the end of the answer */

    char address[108];
    int fd, stop[2];
    pthread_t thread;
    size_t given, sent;
};

static inline int grpc_server_header(nghttp2_session *http, const nghttp2_frame *frame,
                                     const uint8_t *name, size_t name_len, const uint8_t *value,
                                     size_t value_len, uint8_t flags, void *user)
{
    (void)http, (void)frame, (void)flags;
    struct grpc_server *s = user;
    size_t n = strlen(s->headers);
    snprintf(s->headers + n, sizeof s->headers - n, "%.*s: %.*s\n", (int)name_len,
             (const char *)name, (int)value_len, (const char *)value);
    return 0;
}

static inline int grpc_server_data(nghttp2_session *http, uint8_t flags, int32_t stream,
                                   const uint8_t *bytes, size_t n, void *user)
{
    (void)http, (void)flags, (void)stream;
    buf_append(&((struct grpc_server *)user)->request, bytes, n);
    return 0;
}

static inline nghttp2_nv grpc_server_nv(const char *name, const char *value)
{
    return (nghttp2_nv){(uint8_t *)name, (uint8_t *)value, strlen(name), strlen(value), 0};
}

static inline ssize_t grpc_server_give(nghttp2_session *http, int32_t stream, uint8_t *out,
                                       size_t space, uint32_t *flags, nghttp2_data_source *source,
                                       void *user)
{
    (void)source;
    struct grpc_server *s = user;
    size_t n = s->body.len - s->given < space ? s->body.len - s->given : space;
    if (n) memcpy(out, s->body.data + s->given, n);
    s->given += n;
    if (s->given < s->body.len) return (ssize_t)n;
    *flags |= NGHTTP2_DATA_FLAG_EOF;
    if (!s->status) return (ssize_t)n;
    *flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
    const nghttp2_nv trailers[] = {grpc_server_nv("grpc-status", s->status),
                                   grpc_server_nv("grpc-message", s->text ? s->text : "")};
    nghttp2_submit_trailer(http, stream, trailers, 2);
    return (ssize_t)n;
}

static inline int grpc_server_frame(nghttp2_session *http, const nghttp2_frame *frame, void *user)
{
    struct grpc_server *s = user;
    if (!(frame->hd.flags & NGHTTP2_FLAG_END_STREAM) || frame->hd.type > NGHTTP2_HEADERS ||
        s->silent)
        return 0;
    if (s->choose) {
        s->choose(s);
        s->headers[0] = '\0';
    }
    const nghttp2_nv headers[] = {grpc_server_nv(":status", "200"),
                                  grpc_server_nv("content-type", "application/grpc"),
                                  grpc_server_nv("grpc-status", s->status ? s->status : "0"),
                                  grpc_server_nv("grpc-message", s->text ? s->text : "")};
    nghttp2_data_provider body = {.read_callback = grpc_server_give};
    nghttp2_submit_response(http, frame->hd.stream_id, headers, s->headers_only ? 4 : 2,
                            s->headers_only ? NULL : &body);
    return 0;
}

/* False: the connection is over. */
static inline bool grpc_server_send(struct grpc_server *s, nghttp2_session *http, int fd)
{
    const uint8_t *bytes;
    ssize_t n;
    while ((n = nghttp2_session_mem_send(http, &bytes)) > 0) {
        for (ssize_t at = 0; at < n;) {
            size_t most = s->piece ? s->piece : (size_t)n;
            if (most > (size_t)(n - at)) most = (size_t)(n - at);
            if (s->dies_after && s->sent + most > s->dies_after) return false;
            ssize_t done = send(fd, bytes + at, most, MSG_NOSIGNAL);
            if (done < 0) return s->left = true, false;
            at += done;
            s->sent += (size_t)done;
        }
    }
    return true;
}

static inline void grpc_server_talk(struct grpc_server *s, int fd)
{
    nghttp2_session_callbacks *callbacks;
    nghttp2_session *http;
    nghttp2_session_callbacks_new(&callbacks);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, grpc_server_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, grpc_server_data);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, grpc_server_frame);
    nghttp2_session_server_new(&http, callbacks, s);
    nghttp2_session_callbacks_del(callbacks);
    nghttp2_submit_settings(http, 0, NULL, 0);
    s->given = s->sent = 0;
    while (grpc_server_send(s, http, fd)) {
        uint8_t chunk[16384];
        struct pollfd fds[2] = {{fd, POLLIN, 0}, {s->stop[0], POLLIN, 0}};
        poll(fds, 2, -1);
        ssize_t n = fds[0].revents ? recv(fd, chunk, sizeof chunk, 0) : 0;
        if (n <= 0) s->left = fds[0].revents != 0;
        if (n <= 0 || nghttp2_session_mem_recv(http, chunk, (size_t)n) < 0) break;
    }
    nghttp2_session_del(http);
}

static inline void *grpc_server_run(void *arg)
{
    struct grpc_server *s = arg;
    for (;;) {
        struct pollfd fds[2] = {{s->fd, POLLIN, 0}, {s->stop[0], POLLIN, 0}};
        poll(fds, 2, -1);
        if (fds[1].revents) return NULL;
        int fd = accept(s->fd, NULL, NULL);
        char asked[4096];
        if (s->raw && recv(fd, asked, sizeof asked, 0) > 0)
            (void)send(fd, s->raw, strlen(s->raw), MSG_NOSIGNAL);
        while (s->raw &&
               recv(fd, asked, sizeof asked, 0) > 0) { /* the client may still be writing */
        }
        if (!s->raw) grpc_server_talk(s, fd);
        close(fd);
    }
}

/* The message of the answer, with a prefix that fits. */
static inline void grpc_server_answer(struct grpc_server *s, const void *message, size_t n)
{
    const char prefix[5] = {0, (char)(n >> 24), (char)(n >> 16), (char)(n >> 8), (char)n};
    buf_clear(&s->body);
    buf_append(&s->body, prefix, 5);
    buf_append(&s->body, message, n);
}

static inline void grpc_server_start(struct grpc_server *s, bool tcp)
{
    union {
        struct sockaddr any;
        struct sockaddr_in in;
        struct sockaddr_un un;
    } at = {.in = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}}};
    socklen_t n = tcp ? sizeof at.in : sizeof at.un;
    snprintf(s->address, sizeof s->address, "/tmp/logship-grpc-%d", (int)getpid());
    if (!tcp) {
        unlink(s->address);
        at.un.sun_family = AF_UNIX;
        memcpy(at.un.sun_path, s->address, strlen(s->address) + 1);
    }
    s->fd = socket(at.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (bind(s->fd, &at.any, n) < 0 || listen(s->fd, 8) < 0 || pipe(s->stop) < 0) abort();
    getsockname(s->fd, &at.any, &n);
    if (tcp) snprintf(s->address, sizeof s->address, "127.0.0.1:%d", ntohs(at.in.sin_port));
    pthread_create(&s->thread, NULL, grpc_server_run, s);
}

static inline void grpc_server_end(struct grpc_server *s)
{
    close(s->stop[1]);
    pthread_join(s->thread, NULL);
    close(s->stop[0]);
    close(s->fd);
    if (s->address[0] == '/') unlink(s->address);
    buf_free(&s->body);
    buf_free(&s->request);
}
