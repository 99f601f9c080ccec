#include "node/network/dns/dns_sockets.h"

#include "node/host/interface.h"

#include <errno.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

/* Returns the socket, or a negative error code. */
static int socket_bind(struct ip ip, uint16_t port, int type, struct error *err)
{
    struct sockaddr_storage address = ip_to_socket(ip, port);
    char text[IP_TEXT];
    int fd = socket(address.ss_family, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0), on = 1;
    if (fd >= 0) {
        setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
        setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &on, sizeof on);
        /* This option also applies to IPv6. */
        setsockopt(fd, IPPROTO_IP, IP_FREEBIND, &on, sizeof on);
        if (!bind(fd, (struct sockaddr *)&address, sizeof address) &&
            (type == SOCK_DGRAM || !listen(fd, DNS_BACKLOG)))
            return fd;
    }
    const char *reason = strerror(errno);
    if (fd >= 0) close(fd);
    return error_set(err, E_IO, "DNS: port %u of %s: %s", port, ip_text(ip, text), reason);
}

int dns_sockets_open(struct dns_sockets *out, const struct ip addresses[2], uint16_t port,
                     struct error *err)
{
    *out = (struct dns_sockets){0};
    for (unsigned i = 0; i < 2; i++) {
        if (!addresses[i].size) continue;
        int udp = socket_bind(addresses[i], port, SOCK_DGRAM, err);
        int tcp = udp < 0 ? udp : socket_bind(addresses[i], port, SOCK_STREAM, err);
        if (tcp < 0) {
            if (udp >= 0) close(udp);
            dns_sockets_close(out);
            return tcp;
        }
        out->pairs[out->count++] = (struct dns_socket_pair){.udp = udp, .tcp = tcp};
    }
    return 0;
}

void dns_sockets_close(struct dns_sockets *s)
{
    for (unsigned i = 0; i < s->count; i++) {
        close(s->pairs[i].udp);
        close(s->pairs[i].tcp);
    }
    s->count = 0;
}
