#include "node/host/dial.h"

#include "base/clock.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

enum { FULL_QUEUE_MS = 5 };

struct patience patience_of(unsigned timeout_ms, int cancel)
{
    return (struct patience){timeout_ms ? clock_now_ms() + timeout_ms : 0,
                             cancel > 0 ? cancel : -1};
}

int dial_wait(const struct patience *p, int fd, short events, int most_ms, short *ready,
              struct error *err)
{
    struct pollfd fds[2] = {{fd, events, 0}, {p->cancel, POLLIN, 0}};
    uint64_t now = p->end_ms ? clock_now_ms() : 0;
    if (p->end_ms && now >= p->end_ms) return error_set(err, E_TIMEOUT, "no answer in time");
    uint64_t left = p->end_ms ? p->end_ms - now : UINT64_MAX;
    if (most_ms >= 0 && (uint64_t)most_ms < left) left = (uint64_t)most_ms;
    int n = poll(fds, 2, left > INT_MAX ? INT_MAX : (int)left);
    if (n < 0 && errno != EINTR) return error_set(err, E_IO, "poll: %s", strerror(errno));
    if (n > 0 && fds[1].revents) return error_set(err, E_GONE, "the call was cancelled");
    *ready = n > 0 ? fds[0].revents : 0;
    return 0;
}

union dial_address {
    struct sockaddr any;
    struct sockaddr_un local;
    struct sockaddr_storage net;
};

static int net_address(const char *text, union dial_address *out, socklen_t *len, struct error *err)
{
    const char *colon = strrchr(text, ':');
    size_t n = colon ? (size_t)(colon - text) : 0;
    bool brackets = n > 2 && text[0] == '[' && text[n - 1] == ']';
    char host[64];
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM,
                             .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV};
    struct addrinfo *found = NULL;
    if (n && n < sizeof host) {
        snprintf(host, sizeof host, "%.*s", (int)(brackets ? n - 2 : n), text + brackets);
        if (getaddrinfo(host, colon + 1, &hints, &found)) found = NULL;
    }
    if (!found) return error_set(err, E_INVALID, "\"%s\" is not an address like 10.1.2.3:80", text);
    memcpy(out, found->ai_addr, found->ai_addrlen);
    *len = found->ai_addrlen;
    freeaddrinfo(found);
    return 0;
}

static int address_read(const char *text, union dial_address *out, socklen_t *len,
                        struct error *err)
{
    *out = (union dial_address){0};
    if (text[0] != '/') return net_address(text, out, len, err);
    size_t n = strlen(text);
    if (n >= sizeof out->local.sun_path)
        return error_set(err, E_INVALID, "%s: a socket path may have at most %zu bytes", text,
                         sizeof out->local.sun_path - 1);
    out->local.sun_family = AF_UNIX;
    memcpy(out->local.sun_path, text, n);
    *len = sizeof out->local;
    return 0;
}

static int socket_connect(int fd, const union dial_address *to, socklen_t len,
                          const struct patience *p, struct error *err)
{
    int failure = connect(fd, &to->any, len) < 0 ? errno : 0;
    short ready = 0;
    while (failure == EAGAIN) {
        /* EAGAIN means that the backlog of a Unix socket is full, so retry after a short pause. */
        int rc = dial_wait(p, -1, 0, FULL_QUEUE_MS, &ready, err);
        if (rc < 0) return rc;
        failure = connect(fd, &to->any, len) < 0 ? errno : 0;
    }
    if (failure == EINPROGRESS || failure == EINTR) {
        for (ready = 0; !ready;) {
            int rc = dial_wait(p, fd, POLLOUT, -1, &ready, err);
            if (rc < 0) return rc;
        }
        socklen_t size = sizeof failure;
        getsockopt(fd, SOL_SOCKET, SO_ERROR, &failure, &size);
    }
    return failure ? error_set(err, E_CLOSED, "%s", strerror(failure)) : 0;
}

static int dial_directly(const char *address, const struct patience *p, int *out, struct error *err)
{
    union dial_address to;
    socklen_t len = 0;
    int rc = address_read(address, &to, &len, err);
    if (rc < 0) return rc;
    int fd = socket(to.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) return error_set(err, E_IO, "socket: %s", strerror(errno));
    if (to.any.sa_family != AF_UNIX)
        setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    rc = socket_connect(fd, &to, len, p, err);
    if (rc < 0) {
        close(fd);
        return rc;
    }
    *out = fd;
    return 0;
}

/* A plugin creates its socket in a container, where the path may be much shorter than on the host. */
int dial(const char *address, const struct patience *p, int *out, struct error *err)
{
    char alias[sizeof((struct sockaddr_un *)0)->sun_path];
    bool too_long = address[0] == '/' && strlen(address) >= sizeof alias;
    int file = too_long ? open(address, O_PATH | O_CLOEXEC) : -1;
    if (file < 0) return dial_directly(address, p, out, err);
    snprintf(alias, sizeof alias, "/proc/self/fd/%d", file);
    int rc = dial_directly(alias, p, out, err);
    close(file);
    return rc;
}
