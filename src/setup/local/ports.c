#include "setup/local/ports.h"

#include "base/files.h"
#include "base/mem.h"
#include "base/str.h"
#include "client/polling.h"
#include "net/conn/outgoing_ports.h"
#include "node/host/interface.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

/* A port is tried repeatedly, because a killed master may not have exited yet. */
enum { PORT_WAIT_MS = 1000, PAUSE_MS = 50 };

int ports_try_bind(struct ip ip, unsigned port, int *listener)
{
    struct sockaddr_storage at = ip_to_socket(ip, (uint16_t)port);
    int fd = socket(at.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0), yes = 1;
    if (fd < 0) return errno;
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    int number = bind(fd, (struct sockaddr *)&at, sizeof at) || (listener && listen(fd, SOMAXCONN))
                     ? errno
                     : 0;
    if (listener && !number)
        *listener = fd;
    else
        close(fd);
    return number;
}

bool ports_is_bound(struct ip ip, unsigned port)
{
    return ports_try_bind(ip, port, NULL) == EADDRINUSE;
}

static bool port_is_free(unsigned port)
{
    return !ports_is_bound((struct ip){.size = 4, .bytes = {127, 0, 0, 1}}, port);
}

unsigned ports_find_free(unsigned seed)
{
    enum { FIRST = 20010, BLOCKS = 40, BLOCK = 300, IN_BLOCK = 8, STEP = 10 };
    unsigned port = 0;
    for (unsigned n = seed; n < seed + BLOCKS; n++) {
        port = FIRST + n % BLOCKS * BLOCK + n / BLOCKS % IN_BLOCK * STEP;
        if (port_is_free(port) && port_is_free(port + 100) && port_is_free(port + 200)) break;
    }
    return port;
}

struct port_owner {
    const char *address;
    char *dir;
};

/* Finds the directory of the master that was started with this address on its command line. */
static bool find_owner(void *ctx, pid_t pid, struct str command_line)
{
    struct port_owner *o = ctx;
    struct str word, dir = {0};
    bool master = false, has = false, next_is_dir = false;
    while (str_split(&command_line, '\0', &word)) {
        if (next_is_dir) dir = word;
        next_is_dir = str_is(word, "--dir");
        master |= str_is(word, "master");
        has |= str_is(word, o->address);
    }
    if (master && has && dir.n && !process_is_in_other_network(pid))
        o->dir = mem_strndup(dir.p, dir.n);
    return !o->dir;
}

/* Shortens a master's directory to its parent if that is the directory of a cluster started by `logship up`. */
static void cut_to_cluster(char *dir)
{
    char *end = strrchr(dir, '/');
    if (!end) return;
    mem_auto char *settings = mem_printf("%.*s/cluster", (int)(end - dir), dir);
    if (files_exists(settings)) *end = '\0';
}

static int port_check(const char *address, const char *purpose, struct error *err)
{
    unsigned port = (unsigned)strtoul(strrchr(address, ':') + 1, NULL, 10);
    for (struct polling p = polling_start(PORT_WAIT_MS, PAUSE_MS); polling_next(&p);)
        if (port_is_free(port)) return 0;
    struct port_owner found = {.address = address};
    processes_each_command(find_owner, &found);
    mem_auto char *owner = found.dir;
    if (owner) cut_to_cluster(owner);
    mem_auto char *whose =
        owner ? mem_printf("the Logship cluster in %s", owner)
              : mem_printf("another program ('ss -ltnp sport = %u' shows it)", port);
    return error_set(err, E_CONFLICT,
                     "port %u (%s) is in use by %s; nothing was started. Stop it, or give another "
                     "--api-port. The masters use consecutive ports starting at --api-port, "
                     "--api-port + 100 and --api-port + 200",
                     port, purpose, whose);
}

int ports_check(const struct cluster_dir *d, const struct processes *running, struct error *err)
{
    int rc = 0;
    for (unsigned k = 1; !rc && k <= d->settings.masters; k++) {
        if (!cluster_has_master(d, k) || processes_find(running, cluster_master_name(d, k)))
            continue;
        rc = port_check(cluster_api_address(d, k), "the API", err);
        if (!rc)
            rc = port_check(cluster_peer_address(d, k), "between masters: the API port + 100", err);
        if (!rc)
            rc = port_check(cluster_node_port_address(d, k), "for nodes: the API port + 200", err);
    }
    return rc;
}

bool ports_are_ephemeral(const struct cluster_dir *d, unsigned *first, unsigned *last)
{
    if (!outgoing_ports(first, last)) return false;
    unsigned low = (unsigned)d->settings.api_port, high = low + 200 + (unsigned)d->settings.masters;
    return high > *first && low <= *last;
}
