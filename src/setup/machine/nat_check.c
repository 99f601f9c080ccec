#include "setup/machine/nat_check.h"

#include "base/mem.h"
#include "node/host/interface.h"

#include <errno.h>
#include <poll.h>
#include <sys/time.h>
#include <unistd.h>

enum { NAT_WAIT_S = 3 };

/* Returns the socket, or -1 if the port is in use, which is the case while the master runs. */
static int nat_listen(struct ip ip, uint16_t port)
{
    struct sockaddr_storage at = ip_to_socket(ip, port);
    int fd = socket(at.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0), yes = 1;
    if (fd < 0) return -1;
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    if (!bind(fd, (struct sockaddr *)&at, sizeof at) && !listen(fd, SOMAXCONN)) return fd;
    close(fd);
    return -1;
}

/* Returns why a connection to the public address does not arrive at the machine's own one, or NULL if it does. */
static const char *nat_try_port(struct ip own, struct ip public, uint16_t port)
{
    const struct timeval patience = {.tv_sec = NAT_WAIT_S};
    struct sockaddr_storage to = ip_to_socket(public, port);
    struct pollfd listener = {.fd = nat_listen(own, port), .events = POLLIN};
    int fd = socket(to.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const char *why = NULL;
    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience) ||
        connect(fd, (struct sockaddr *)&to, sizeof to))
        why = strerror(errno == EINPROGRESS ? ETIMEDOUT : errno);
    else if (listener.fd >= 0 && poll(&listener, 1, NAT_WAIT_S * 1000) != 1)
        why = "another machine answers";
    if (fd >= 0) close(fd);
    if (listener.fd >= 0) close(listener.fd);
    return why;
}

int nat_check(const struct machine *m, struct error *err)
{
    const unsigned ports[] = {m->api_port, MACHINE_PEER_PORT, MACHINE_NODE_PORT};
    struct ip own, public;
    if (!m->advertised || !ip_parse(str_of(m->address), &own) ||
        !ip_parse(str_of(m->advertised), &public))
        return 0;
    for (size_t i = 0; i < COUNT_OF(ports); i++) {
        const char *why = nat_try_port(own, public, (uint16_t)ports[i]);
        if (why)
            return error_set(
                err, E_INVALID,
                "port %u of --advertise-address %s does not lead from this machine back "
                "to %s: %s. Correct the address, or let the NAT and the firewall pass "
                "such connections (hairpinning)",
                ports[i], m->advertised, m->address, why);
    }
    return 0;
}
