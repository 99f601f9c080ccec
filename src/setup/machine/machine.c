#include "setup/machine/machine.h"

#include "base/files.h"
#include "base/mem.h"
#include "base/text_file.h"
#include "node/host/interface.h"
#include "proto/node/join_token.h"
#include "proto/scalar/names.h"
#include "setup/local/ports.h"
#include "setup/machine/machine_config.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <limits.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/time.h>
#include <unistd.h>

const char *machine_file(const struct machine *m, const char *name)
{
    return istr_printf("%s/%s", m->config_dir, name);
}

const char *machine_file_of(const struct machine *m, const struct service *s, const char *option,
                            const char *name)
{
    const char *given = options_file_get(&s->options, option);
    return given && *given ? istr_of(given) : machine_file(m, name);
}

const char *machine_node_certificate(const struct machine *m)
{
    return machine_file_of(m, &m->node, "--certificate", "node.pem");
}

static const char *absolute(const char *path)
{
    char here[PATH_MAX];
    if (*path == '/' || !getcwd(here, sizeof here)) return path;
    return istr_printf("%s/%s", here, path);
}

static int service_open(const struct machine *m, struct service *s, const char *verb,
                        const char *variable, struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    const char *file = machine_file(m, verb);
    *s = (struct service){.verb = verb, .options.variable = variable};
    int rc = text_file_read(file, &text, err);
    if (rc == E_DENIED) return error_wrap(err, rc, "this command needs root");
    if (rc) return rc == E_NOTFOUND ? 0 : rc;
    s->exists = true;
    rc = options_file_parse(&s->options, buf_str(&text), err);
    return rc ? error_wrap(err, rc, "%s", file) : 0;
}

static int find_name(struct machine *m, struct error *err)
{
    char host[HOST_NAME_MAX + 1] = "";
    const char *known = options_file_get(&m->node.options, "--name");
    if (known && m->name && strcmp(known, m->name) != 0)
        return error_set(err, E_CONFLICT,
                         "this machine's node is called %s and cannot be renamed; omit --name",
                         known);
    gethostname(host, sizeof host - 1);
    for (char *c = host; *c; c++) *c = (char)tolower((unsigned char)*c);
    if (!m->name) m->name = istr_of(known ? known : host);
    const char *why = name_check_dns_subdomain(str_of(m->name));
    /* A new name also becomes the value of the label kubernetes.io/hostname. */
    if (!why && !known) why = name_check_label_value(str_of(m->name));
    if (!why) return 0;
    return error_set(err, E_INVALID, "\"%s\" cannot be a node's name, so give another --name: %s",
                     m->name, why);
}

int machine_open(struct machine *m, struct error *err)
{
    m->config_dir = absolute(m->config_dir ? m->config_dir : MACHINE_CONFIG_DIR);
    m->data_dir = absolute(m->data_dir ? m->data_dir : MACHINE_DATA_DIR);
    m->address_is_given = m->address != NULL;
    int rc = service_open(m, &m->master, "master", "MASTER_OPTIONS", err);
    /* `logship reset --force` needs the node's options even if the master's are broken. */
    int node_rc = service_open(m, &m->node, "node", "NODE_OPTIONS", rc ? &(struct error){0} : err);
    int config_rc = machine_config_open(m, rc || node_rc ? &(struct error){0} : err);
    if (rc || node_rc || config_rc) return rc ? rc : node_rc ? node_rc : config_rc;
    const char *api = options_file_get(&m->master.options, "--api");
    const char *port = api ? strrchr(api, ':') : NULL;
    if (!m->api_port) m->api_port = port ? (unsigned)strtoul(port + 1, NULL, 10) : MACHINE_API_PORT;
    if (m->api_port > UINT16_MAX)
        return error_set(err, E_INVALID, "--api-port must be at most 65535");
    return find_name(m, err);
}

int machine_lock(const struct machine *m, struct error *err)
{
    int rc = files_make_dirs(m->config_dir, err);
    if (!rc) rc = files_make_dirs(m->data_dir, err);
    if (rc) return rc == E_DENIED ? error_wrap(err, rc, "this command needs root") : rc;
    return machine_lock_existing(m, err);
}

int machine_lock_existing(const struct machine *m, struct error *err)
{
    int fd = open(m->config_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) return files_errno(err, "open", m->config_dir);
    if (flock(fd, LOCK_EX | LOCK_NB) == 0) return 0;
    close(fd);
    return error_set(err, E_LOCKED, "another logship command is using %s; wait until it finishes",
                     m->config_dir);
}

int machine_check_port(const struct machine *m, unsigned port, struct error *err)
{
    int number = ports_try_bind(m->ip, port, NULL);
    if (!number) return 0;
    return error_set(err, E_LOCKED,
                     "the master cannot listen on port %u of %s: %s. 'ss -ltnp' shows which "
                     "program uses the port",
                     port, m->address, strerror(number));
}

/* Returns the source address that the kernel picks for reaching `other`. Connecting a datagram socket sends no
 * packets. */
static struct ip address_towards(const char *other)
{
    struct str host = address_host(other);
    mem_auto char *name = mem_strndup(host.p, host.n);
    struct addrinfo *found = NULL;
    struct sockaddr_storage own;
    socklen_t size = sizeof own;
    if (getaddrinfo(name, "6443", &(struct addrinfo){.ai_socktype = SOCK_DGRAM}, &found))
        return (struct ip){0};
    int fd = socket(found->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    bool known = fd >= 0 && !connect(fd, found->ai_addr, found->ai_addrlen) &&
                 !getsockname(fd, (struct sockaddr *)&own, &size);
    if (fd >= 0) close(fd);
    freeaddrinfo(found);
    return known ? ip_of_socket((struct sockaddr *)&own) : (struct ip){0};
}

static void find_default_interface(char name[IF_NAMESIZE])
{
    buf_auto struct buf routes = BUF_INIT;
    char to[16], mask[16];
    name[0] = '\0';
    if (files_read_all("/proc/net/route", &routes, NULL)) return;
    for (struct str rest = buf_str(&routes), line; text_line(&rest, &line);)
        if (line.n && sscanf(line.p, "%15s %15s %*s %*s %*s %*s %*s %15s", name, to, mask) == 3 &&
            strcmp(to, "00000000") == 0 && strcmp(mask, "00000000") == 0)
            return;
    name[0] = '\0';
}

/* Returns an address of the interface with the default route, or of any interface if there is no such route. Only
 * addresses that other machines could reach count, and IPv4 is preferred. */
static struct ip address_by_default(void)
{
    char name[IF_NAMESIZE];
    struct ifaddrs *all = NULL;
    struct ip best = {0};
    find_default_interface(name);
    if (getifaddrs(&all)) return best;
    for (const struct ifaddrs *a = all; a; a = a->ifa_next) {
        struct ip ip = ip_of_socket(a->ifa_addr);
        bool link_local = ip.size == 16 && ip.bytes[0] == 0xfe && (ip.bytes[1] & 0xc0) == 0x80;
        if (!ip.size || ip_is_loopback(ip) || link_local || !(a->ifa_flags & IFF_UP)) continue;
        if ((!*name || strcmp(name, a->ifa_name) == 0) && (!best.size || ip.size < best.size))
            best = ip;
    }
    freeifaddrs(all);
    return best;
}

static bool is_own_address(struct str text, struct ip *ip)
{
    static const uint8_t any[16];
    return ip_parse(text, ip) && memcmp(ip->bytes, any, sizeof any) != 0 &&
           !ports_try_bind(*ip, 0, NULL);
}

/* Without the option, a master keeps the address that it advertises. Giving the machine's own address ends that. */
static int find_advertised(struct machine *m, struct ip own, struct error *err)
{
    const char *given =
        m->advertised ? m->advertised : options_file_get(&m->master.options, "--advertise-address");
    char text[IP_TEXT];
    struct ip ip, any = {.size = own.size};
    if (!given) return 0;
    if (!ip_parse(str_of(given), &ip) || ip_equal(ip, any))
        return error_set(err, E_INVALID,
                         "--advertise-address must be an IP address, not %s. For a DNS name, use "
                         "--tls-san",
                         given);
    m->advertised = ip_equal(ip, own) ? NULL : istr_of(ip_text(ip, text));
    return 0;
}

int machine_find_address(struct machine *m, const char *other, struct error *err)
{
    const char *known = options_file_get(&m->master.options, "--node");
    char text[IP_TEXT];
    struct ip ip = {0};
    if (m->address && !is_own_address(str_of(m->address), &ip))
        return error_set(err, E_INVALID,
                         "--address %s is not an IP address of this machine. For a master behind "
                         "NAT, give it as --advertise-address",
                         m->address);
    if (!m->address && !(known && is_own_address(address_host(known), &ip)))
        ip = other ? address_towards(other) : address_by_default();
    if (!ip.size)
        return error_set(err, E_NOTFOUND, "cannot detect this machine's address; give --address");
    m->address = istr_of(ip_text(ip, text));
    m->ip = ip;
    return find_advertised(m, ip, err);
}

enum { NAT_WAIT_S = 3 };

/* Returns why a connection to the public address does not arrive at the machine's own one, or NULL if it does. */
static const char *nat_try_port(struct ip own, struct ip public, uint16_t port)
{
    const struct timeval patience = {.tv_sec = NAT_WAIT_S};
    struct sockaddr_storage to = ip_to_socket(public, port);
    struct pollfd listener = {.fd = -1, .events = POLLIN};
    ports_try_bind(own, port, &listener.fd); /* This fails while the master itself listens. */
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
    struct ip public;
    if (!m->advertised || !ip_parse(str_of(m->advertised), &public)) return 0;
    for (size_t i = 0; i < COUNT_OF(ports); i++) {
        const char *why = nat_try_port(m->ip, public, (uint16_t)ports[i]);
        if (why)
            return error_set(
                err, E_INVALID,
                "port %u of --advertise-address %s does not forward this machine's connections "
                "back to %s: %s. Correct the address, or let the NAT and the firewall pass "
                "such connections (hairpinning)",
                ports[i], m->advertised, m->address, why);
    }
    return 0;
}
