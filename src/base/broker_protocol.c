#include "base/broker_protocol.h"

#include <string.h>
#include <sys/socket.h>

union descriptor_control {
    struct cmsghdr header;
    char bytes[CMSG_SPACE(sizeof(int))];
};

bool broker_send(int socket, const void *bytes, size_t n)
{
    for (size_t at = 0; at < n;) {
        ssize_t sent = send(socket, (const char *)bytes + at, n - at, MSG_NOSIGNAL);
        if (sent < 0 && errno != EINTR) return false;
        if (sent > 0) at += (size_t)sent;
    }
    return true;
}

bool broker_receive(int socket, void *bytes, size_t n)
{
    for (size_t at = 0; at < n;) {
        ssize_t got = recv(socket, (char *)bytes + at, n - at, MSG_WAITALL);
        if (got == 0 || (got < 0 && errno != EINTR)) return false;
        if (got > 0) at += (size_t)got;
    }
    return true;
}

bool broker_receive_body(int socket, size_t n, struct buf *out)
{
    if (n > BROKER_BODY_MAX) return false;
    bool is_whole = broker_receive(socket, buf_reserve(out, n + 1), n);
    if (is_whole) out->len += n;
    out->data[out->len] = '\0';
    return is_whole;
}

/* The descriptor travels with the first byte of the reply. */
bool broker_send_reply(int socket, const struct broker_reply *reply, int fd)
{
    union descriptor_control control = {.bytes = {0}};
    struct msghdr message = {.msg_iov = &(struct iovec){(void *)reply, 1}, .msg_iovlen = 1};
    if (fd >= 0) {
        control.header = (struct cmsghdr){
            .cmsg_len = CMSG_LEN(sizeof fd), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
        memcpy(control.bytes + CMSG_LEN(0), &fd, sizeof fd);
        message.msg_control = &control;
        message.msg_controllen = sizeof control;
    }
    ssize_t sent;
    while ((sent = sendmsg(socket, &message, MSG_NOSIGNAL)) < 0 && errno == EINTR) {
    }
    return sent == 1 && broker_send(socket, (const char *)reply + 1, sizeof *reply - 1);
}

bool broker_receive_reply(int socket, struct broker_reply *reply, int *fd)
{
    union descriptor_control control = {.bytes = {0}};
    struct msghdr message = {.msg_iov = &(struct iovec){reply, 1},
                             .msg_iovlen = 1,
                             .msg_control = &control,
                             .msg_controllen = sizeof control};
    ssize_t got;
    *fd = -1;
    while ((got = recvmsg(socket, &message, MSG_CMSG_CLOEXEC)) < 0 && errno == EINTR) {
    }
    if (got != 1) return false;
    if (message.msg_controllen >= CMSG_LEN(sizeof *fd) && control.header.cmsg_type == SCM_RIGHTS)
        memcpy(fd, control.bytes + CMSG_LEN(0), sizeof *fd);
    if (!broker_receive(socket, (char *)reply + 1, sizeof *reply - 1)) return false;
    /* The kernel drops a descriptor for which this process has no room. */
    if (message.msg_flags & MSG_CTRUNC) reply->error = EMFILE;
    return true;
}
