#include "setup/machine/checks/network_probe.h"

#include "base/clock.h"
#include "base/mem.h"
#include "proto/node/join_token.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <unistd.h>

enum { CONNECT_MS = 3000, MTU_REPLY_MS = 1000 };

/* Starts connecting a non-blocking socket to host:port. Returns the socket, or -1 with the reason in *failure. */
static int connect_start(const char *address, int type, const char **failure)
{
    const char *port = strrchr(address, ':');
    struct addrinfo *found = NULL;
    int rc = getaddrinfo(istr_get(address_host(address)), port ? port + 1 : NULL,
                         &(struct addrinfo){.ai_socktype = type}, &found);
    if (rc) {
        *failure = gai_strerror(rc);
        return -1;
    }
    int fd = -1;
    for (const struct addrinfo *a = found; a && fd < 0; a = a->ai_next) {
        fd = socket(a->ai_family, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
        if (fd >= 0 && (!connect(fd, a->ai_addr, a->ai_addrlen) || errno == EINPROGRESS)) break;
        *failure = istr_of(strerror(errno));
        if (fd >= 0) close(fd);
        fd = -1;
    }
    freeaddrinfo(found);
    return fd;
}

/* Waits until one of the sockets has an event, closes that socket and stores its pending error in *number. Returns its
 * index, or -1 if the deadline has passed or no socket is left. */
static int next_result(struct pollfd *fds, size_t count, uint64_t end_ms, int *number)
{
    uint64_t now_ms = clock_now_ms();
    bool waits = false;
    for (size_t i = 0; i < count; i++) waits |= fds[i].fd >= 0;
    if (!waits || poll(fds, count, now_ms < end_ms ? (int)(end_ms - now_ms) : 0) <= 0) return -1;
    for (size_t i = 0; i < count; i++) {
        if (!fds[i].revents) continue;
        getsockopt(fds[i].fd, SOL_SOCKET, SO_ERROR, number, &(socklen_t){sizeof *number});
        close(fds[i].fd);
        fds[i].fd = -1;
        return (int)i;
    }
    return -1;
}

static void close_all(const struct pollfd *fds, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (fds[i].fd >= 0) close(fds[i].fd);
}

void network_probe_ports(struct port_probe *probes, size_t count)
{
    struct pollfd fds[PORT_PROBES_MAX];
    int number = 0;
    for (size_t i = 0; i < count; i++) {
        fds[i] =
            (struct pollfd){.fd = connect_start(probes[i].address, SOCK_STREAM, &probes[i].failure),
                            .events = POLLOUT};
        if (fds[i].fd >= 0) probes[i].failure = "no response";
    }
    uint64_t end_ms = clock_now_ms() + CONNECT_MS;
    for (int i; (i = next_result(fds, count, end_ms, &number)) >= 0;) {
        probes[i].failure = number ? istr_of(strerror(number)) : NULL;
        probes[i].is_refused = number == ECONNREFUSED;
    }
    close_all(fds, count);
}

/* Sends a UDP datagram that must not be fragmented and that fills an IP packet of `size` bytes. Returns the socket, or
 * -1. The datagram is sent twice, so that one lost packet does not look like a limit. */
static int send_sized(const char *address, unsigned size)
{
    enum { HEADERS_4 = 28, HEADERS_6 = 48 };
    const char *failure;
    int fd = connect_start(address, SOCK_DGRAM, &failure), family = 0;
    if (fd < 0) return -1;
    getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &family, &(socklen_t){sizeof family});
    bool four = family == AF_INET;
    int mode = four ? IP_PMTUDISC_PROBE : IPV6_PMTUDISC_PROBE;
    setsockopt(fd, four ? IPPROTO_IP : IPPROTO_IPV6, four ? IP_MTU_DISCOVER : IPV6_MTU_DISCOVER,
               &mode, sizeof mode);
    mem_auto char *zeros = mem_zalloc(size);
    size_t n = size - (four ? HEADERS_4 : HEADERS_6);
    /* A second send would consume an error that has already arrived. */
    if (send(fd, zeros, n, 0) > 0 && poll(&(struct pollfd){.fd = fd}, 1, 10) == 0)
        (void)send(fd, zeros, n, 0);
    return fd;
}

/* Nothing listens on the UDP port with the number of the API's, so the host answers each datagram that arrives with an
 * ICMP "port unreachable". This also finds a path that drops large packets silently. Hosts limit the rate of such
 * answers, which is why the largest sizes go first. */
unsigned network_probe_path_mtu(const char *address, unsigned most)
{
    static const unsigned common[] = {9000, 8900, 1500, 1492, 1480, 1460, 1450, 1440,
                                      1420, 1400, 1380, 1350, 1300, 1280, 1200, 576};
    unsigned sizes[COUNT_OF(common) + 1] = {most}, best = 0;
    struct pollfd fds[COUNT_OF(sizes)];
    size_t count = 1;
    int number = 0;
    if (most < common[COUNT_OF(common) - 1]) return 0;
    for (size_t i = 0; i < COUNT_OF(common); i++)
        if (common[i] < most) sizes[count++] = common[i];
    size_t sent = 0;
    while (sent < count && !best) {
        fds[sent] = (struct pollfd){.fd = send_sized(address, sizes[sent])};
        sent++;
        int i = next_result(fds, sent, 0, &number);
        if (i >= 0 && number == ECONNREFUSED) best = sizes[i];
    }
    uint64_t end_ms = clock_now_ms() + MTU_REPLY_MS;
    for (int i; best < most && (i = next_result(fds, sent, end_ms, &number)) >= 0;)
        if (number == ECONNREFUSED && sizes[i] > best) best = sizes[i];
    close_all(fds, sent);
    return best;
}
