/* The socket I/O of gRPC calls. It connects, and then sends and receives until the response is complete, the deadline
 * passes or the call is canceled. */
#include "node/cri/grpc.h"

#include "node/cri/grpc_session.h"
#include "node/host/dial.h"

#include <errno.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

enum { CHUNK = 32 * 1024 };

/* Passes received bytes to the session. Returns false if the connection has closed. */
static bool socket_receive(int fd, struct grpc_session *s)
{
    char chunk[CHUNK];
    ssize_t n = recv(fd, chunk, sizeof chunk, 0);
    if (n <= 0) return n < 0 && (errno == EAGAIN || errno == EINTR);
    grpc_session_input(s, (struct str){chunk, (size_t)n});
    return true;
}

/* Collects small frames, because each write wakes the server. */
static void output_collect(struct grpc_session *s, struct buf *out)
{
    for (struct str frame; out->len < CHUNK && (frame = grpc_session_output(s)).n;)
        buf_append(out, frame.p, frame.n);
}

/* Runs the I/O of a call. Returns 0 when the session is done or the server has disconnected. */
static int grpc_exchange(int fd, struct grpc_session *s, const struct patience *p,
                         struct error *err)
{
    buf_auto struct buf out = BUF_INIT;
    while (!grpc_session_is_done(s)) {
        output_collect(s, &out);
        short ready = 0;
        int rc = dial_wait(p, fd, (short)(POLLIN | (out.len ? POLLOUT : 0)), -1, &ready, err);
        if (rc < 0) return rc;
        if (out.len && (ready & POLLOUT)) {
            ssize_t n = send(fd, out.data, out.len, MSG_NOSIGNAL);
            if (n > 0) buf_consume(&out, (size_t)n);
        }
        /* A response may still be readable even though the server has already closed the connection. */
        if ((ready & (POLLIN | POLLHUP | POLLERR)) && !socket_receive(fd, s)) return 0;
    }
    return 0;
}

int grpc_call(const struct grpc_request *request, struct buf *answer, struct error *err)
{
    struct patience patience = patience_of(request->timeout_ms, request->cancel);
    if (request->message.n > GRPC_MESSAGE_MAX)
        return error_set(err, E_TOOBIG, "the request is larger than 16 MiB");
    int fd = -1;
    int rc = dial(request->address, &patience, &fd, err);
    if (rc < 0) return error_wrap(err, rc, "cannot connect to %s", request->address);
    struct grpc_session *s = grpc_session_new(request);
    rc = grpc_exchange(fd, s, &patience, err);
    if (rc == 0) rc = grpc_session_result(s, answer, err);
    if (request->status && grpc_session_status(s) >= 0) *request->status = grpc_session_status(s);
    grpc_session_free(s);
    close(fd);
    return rc;
}
