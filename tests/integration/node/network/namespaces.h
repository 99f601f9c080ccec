/* A machine in network namespaces: a node, its pods, and an outsider in the node's network. Needs root.
 * A socket belongs to the namespace in which it was made, so one thread plays all of them. The calling
 * thread is in the node's namespace. */
#pragma once

#include "base/clock.h"
#include "base/mem.h"
#include "node/host/exec.h"
#include "proto/scalar/address.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <arpa/inet.h>
#include <cmocka.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <sched.h>
#include <sys/socket.h>
#include <unistd.h>

/* Pod n has 10.244.1.(n + 2) and fd00::(n + 2), the outsider 192.0.2.2. */
enum place { NODE, OUTSIDER, POD_A, POD_B, POD_C, PLACES };

struct machine {
    int places[PLACES]; /* network namespaces */
    int before;
};

static inline void commands_run(const char *program, const char *option, const char *text)
{
    struct error err = {0};
    struct exec_options options = {.input = text, .input_len = strlen(text)};
    if (exec_run(EXEC(program, option, "-"), &options, NULL, &err)) fail_msg("%s", err.text);
}

static inline void setting_write(const char *path, const char *value)
{
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    assert_true(fd >= 0 && write(fd, value, strlen(value)) > 0);
    close(fd);
}

static inline void place_enter(const struct machine *m, enum place place)
{
    assert_int_equal(setns(m->places[place], CLONE_NEWNET), 0);
}

static inline int namespace_new(void)
{
    assert_int_equal(unshare(CLONE_NEWNET), 0);
    commands_run("ip", "-batch", "link set lo up\n");
    return open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC);
}

/* A pod's end of the link has the whole address, and everything else is behind the node's end. */
static inline void pod_connect(struct machine *m, enum place pod)
{
    unsigned n = (unsigned)(pod - POD_A) + 2;
    mem_auto char *name = mem_printf("/proc/%d/fd/%d", getpid(), m->places[pod]);
    mem_auto char *outside = mem_printf("link add pod%u type veth peer name eth0 netns %s\n"
                                        "address add 10.244.1.1/32 dev pod%u\n"
                                        "link set pod%u up\n"
                                        "address add fe80::1/64 dev pod%u nodad\n"
                                        "route add 10.244.1.%u dev pod%u\n"
                                        "route add fd00::%u dev pod%u\n",
                                        n, name, n, n, n, n, n, n, n);
    mem_auto char *inside = mem_printf("address add 10.244.1.%u/32 dev eth0\n"
                                       "address add fd00::%u/128 dev eth0 nodad\n"
                                       "link set eth0 up\n"
                                       "route add 10.244.1.1 dev eth0\n"
                                       "route add default via 10.244.1.1\n"
                                       "route add default via fe80::1 dev eth0\n",
                                       n, n);
    commands_run("ip", "-batch", outside);
    place_enter(m, pod);
    commands_run("ip", "-batch", inside);
    place_enter(m, NODE);
}

/* False: not possible here. */
static inline bool machine_open(struct machine *m)
{
    if (geteuid()) return print_message("skipped: network namespaces need root\n"), false;
    m->before = open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC);
    if (unshare(CLONE_NEWNET) < 0)
        return print_message("skipped: no network namespaces: %s\n", strerror(errno)), false;
    for (int i = PLACES; i-- > 0;) m->places[i] = namespace_new(); /* the node's last */
    setting_write("/proc/sys/net/ipv4/ip_forward", "1");
    setting_write("/proc/sys/net/ipv6/conf/all/forwarding", "1");
    mem_auto char *text = mem_printf("link add services type bridge\n"
                                     "link set services up\n"
                                     "link add eth0 type veth peer name eth0 netns /proc/%d/fd/%d\n"
                                     "address add 192.0.2.1/24 dev eth0\n"
                                     "address add 2001:db8::1/64 dev eth0 nodad\n"
                                     "link set eth0 up\n"
                                     "route add 10.96.0.0/24 dev services src 192.0.2.1\n"
                                     "route add fd96::/112 dev services src 2001:db8::1\n",
                                     getpid(), m->places[OUTSIDER]);
    commands_run("ip", "-batch", text);
    place_enter(m, OUTSIDER);
    commands_run("ip", "-batch",
                 "address add 192.0.2.2/24 dev eth0\n"
                 "address add 2001:db8::2/64 dev eth0 nodad\n"
                 "link set eth0 up\n"
                 "route add default via 192.0.2.1\n"
                 "route add default via 2001:db8::1\n");
    place_enter(m, NODE);
    for (enum place pod = POD_A; pod < PLACES; pod++) pod_connect(m, pod);
    return true;
}

static inline void machine_close(struct machine *m)
{
    assert_int_equal(setns(m->before, CLONE_NEWNET), 0);
    for (unsigned i = 0; i < PLACES; i++) close(m->places[i]);
    close(m->before);
}

/* --- sockets --- */

static inline socklen_t socket_address(const char *ip, uint16_t port, struct sockaddr_storage *out)
{
    struct ip address = {0};
    struct sockaddr_in *four = (struct sockaddr_in *)out;
    struct sockaddr_in6 *six = (struct sockaddr_in6 *)out;
    assert_true(ip_parse(str_of(ip), &address));
    memset(out, 0, sizeof *out);
    if (address.size == 4) {
        four->sin_family = AF_INET;
        four->sin_port = htons(port);
        memcpy(&four->sin_addr, address.bytes, 4);
        return sizeof *four;
    }
    six->sin6_family = AF_INET6;
    six->sin6_port = htons(port);
    memcpy(&six->sin6_addr, address.bytes, 16);
    return sizeof *six;
}

static inline int socket_in(const struct machine *m, enum place place, int family, int type)
{
    place_enter(m, place);
    int fd = socket(family, type | SOCK_CLOEXEC, 0);
    place_enter(m, NODE);
    assert_true(fd >= 0);
    return fd;
}

/* Answers on all addresses, IPv4 and IPv6. */
static inline int server_open(const struct machine *m, enum place place, int type, uint16_t port)
{
    struct sockaddr_storage any;
    socklen_t n = socket_address("::", port, &any);
    int fd = socket_in(m, place, AF_INET6, type | SOCK_NONBLOCK), yes = 1;
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    assert_int_equal(bind(fd, (struct sockaddr *)&any, n), 0);
    if (type == SOCK_STREAM) assert_int_equal(listen(fd, 1000), 0);
    return fd;
}

/* A connected socket, or -errno. TCP waits a second at most. */
static inline int client_open(const struct machine *m, enum place place, int type, const char *ip,
                              uint16_t port)
{
    struct sockaddr_storage to;
    socklen_t n = socket_address(ip, port, &to);
    int fd = socket_in(m, place, to.ss_family, type);
    struct timeval limit = {.tv_sec = 1};
    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
    if (connect(fd, (struct sockaddr *)&to, n) == 0) return fd;
    int rc = errno == EINPROGRESS ? -ETIMEDOUT : -errno;
    close(fd);
    return rc;
}

static inline void peer_text(const struct sockaddr_in6 *peer, char out[IP_TEXT])
{
    struct ip ip = {.size = 16};
    memcpy(ip.bytes, &peer->sin6_addr, 16);
    if (IN6_IS_ADDR_V4MAPPED(&peer->sin6_addr)) {
        ip = (struct ip){.size = 4};
        memcpy(ip.bytes, &peer->sin6_addr.s6_addr[12], 4);
    }
    ip_text(ip, out);
}

/* Which of the servers has got a connection or a packet; -1: none within a second. `client` gets the
 * client's address as the server sees it. */
static inline int servers_reached(const int *servers, unsigned count, int type, char *client)
{
    struct pollfd fds[8];
    struct sockaddr_in6 peer;
    socklen_t n = sizeof peer;
    char byte;
    for (unsigned i = 0; i < count; i++) fds[i] = (struct pollfd){servers[i], POLLIN, 0};
    if (poll(fds, count, 1000) <= 0) return -1;
    for (unsigned i = 0; i < count; i++) {
        if (!fds[i].revents) continue;
        if (type == SOCK_STREAM)
            close(accept(servers[i], (struct sockaddr *)&peer, &n));
        else
            assert_true(recvfrom(servers[i], &byte, 1, 0, (struct sockaddr *)&peer, &n) >= 0);
        if (client) peer_text(&peer, client);
        return (int)i;
    }
    return -1;
}
