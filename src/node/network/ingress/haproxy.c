#include "node/network/ingress/haproxy.h"

#include "base/clock.h"
#include "base/mem.h"
#include "node/host/exec.h"
#include "node/host/interface.h"
#include "node/host/paths.h"
#include "node/network/ingress/certificates.h"
#include "node/network/ingress/haproxy_config.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

enum { START_MS = 10 * 1000, WAIT_MS = 10, TRIES = START_MS / WAIT_MS };

static char *proxy_dir(const char *device)
{
    return mem_printf("/run/logship/%s-ingress", device);
}

/* --- ports --- */

/* HAProxy does not start if another program has one of its ports. Its own sockets allow a second one. */
static bool port_is_usable(struct ip ip, uint16_t port)
{
    struct sockaddr_storage at = ip_to_socket(ip, port);
    int fd = socket(at.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0), on = 1;
    if (fd < 0) return true;
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &on, sizeof on);
    bool usable = !bind(fd, (struct sockaddr *)&at, sizeof at) || errno != EADDRINUSE;
    close(fd);
    return usable;
}

/* Adds the port, unless it cannot be served now; *busy names those that others use. */
static void add_port(const struct network_self *self, const struct certificate_lists *lists,
                     struct route_port p, struct route_port *ports, unsigned *count,
                     struct buf *busy)
{
    bool usable = true;
    if (p.tls && !certificate_list_of(lists, p.port)) return;
    for (int i = 0; i < 2; i++)
        usable = usable && (!self->ips[i].size || port_is_usable(self->ips[i], p.port));
    if (usable)
        ports[(*count)++] = p;
    else
        buf_printf(busy, " %u", p.port);
}

/* --- files --- */

static int files_put(const struct network_self *self, const char *dir, const struct routes *r,
                     const struct certificate_lists *lists, struct buf *busy, bool *changed,
                     struct error *err)
{
    const struct {
        const char *name;
        const struct buf *bytes;
    } maps[] = {{"exact.map", &r->exact},
                {"prefix.map", &r->prefix},
                {"hosts.map", &r->hosts},
                {"path-exact.map", &r->path_exact},
                {"path-prefix.map", &r->path_prefix}};
    struct buf buf_auto configuration = BUF_INIT;
    struct route_port *ports = mem_alloc((r->port_count + 2) * sizeof *ports);
    unsigned count = 0;
    int rc = 0;
    add_port(self, lists, (struct route_port){80, false}, ports, &count, busy);
    add_port(self, lists, (struct route_port){443, true}, ports, &count, busy);
    for (unsigned i = 0; i < r->port_count; i++)
        add_port(self, lists, r->ports[i], ports, &count, busy);
    haproxy_config_write(self, dir, ports, count, r, &configuration);
    mem_free(ports);
    for (unsigned i = 0; !rc && i < lists->count; i++) {
        char name[40];
        snprintf(name, sizeof name, "certificates-%u.list", lists->items[i].port);
        rc = proxy_file_put(dir, name, &lists->items[i].lines, changed, err);
    }
    for (unsigned i = 0; !rc && i < COUNT_OF(maps); i++)
        rc = proxy_file_put(dir, maps[i].name, maps[i].bytes, changed, err);
    return rc ? rc : proxy_file_put(dir, "haproxy.cfg", &configuration, changed, err);
}

/* --- the process --- */

static pid_t pid_in(const char *dir, const char *file)
{
    mem_auto char *path = mem_printf("%s/%s", dir, file);
    struct buf buf_auto text = BUF_INIT, name = BUF_INIT;
    if (path_read(path, &text, NULL) || !text.len) return 0;
    long pid = strtol(text.data, NULL, 10);
    mem_auto char *comm = mem_printf("/proc/%ld/comm", pid);
    bool ours = pid > 1 && path_read(comm, &name, NULL) == 0 && name.len &&
                strncmp(name.data, "haproxy", strlen("haproxy")) == 0;
    return ours ? (pid_t)pid : 0;
}

/* Its own file is missing while it loads a configuration: proxy_reload leaves another one. */
static pid_t proxy_pid(const char *dir)
{
    pid_t pid = pid_in(dir, "reloaded-pid");
    return pid ? pid : pid_in(dir, "pid");
}

/* It writes its pid a little later than it makes the file, or never if it dies meanwhile. */
static bool proxy_starts(const char *dir)
{
    mem_auto char *path = mem_printf("%s/pid", dir);
    struct stat file;
    return stat(path, &file) == 0 && !file.st_size &&
           clock_wall_s() - file.st_mtime <= START_MS / 1000;
}

static int proxy_reload(const char *dir, pid_t pid, struct error *err)
{
    mem_auto char *path = mem_printf("%s/reloaded-pid", dir), *text = mem_printf("%d\n", (int)pid);
    int rc = path_replace(path, str_of(text), 0600, err);
    if (!rc) kill(pid, SIGUSR2);
    return rc;
}

static int proxy_run(const char *program, const char *dir, bool only_check, struct error *err)
{
    mem_auto char *config = mem_printf("%s/haproxy.cfg", dir);
    mem_auto char *pid = mem_printf("%s/pid", dir);
    const struct exec_options options = {.timeout_ms = START_MS};
    return exec_run(only_check ? EXEC(program, "-c", "-q", "-f", config)
                               : EXEC(program, "-W", "-D", "-q", "-f", config, "-p", pid),
                    &options, NULL, err);
}

static int proxy_load(const char *dir, bool changed, struct error *err)
{
    mem_auto char *program = exec_find("haproxy");
    pid_t pid = proxy_pid(dir);
    if (pid && !changed) return 0;
    if (!program)
        return error_set(err, E_NOTFOUND,
                         "haproxy is not installed; on Debian: apt-get install haproxy");
    int rc = proxy_run(program, dir, true, err);
    if (rc) return rc;
    if (pid) return proxy_reload(dir, pid, err);
    rc = proxy_run(program, dir, false, err);
    /* Until its pid is known it would be started twice. */
    for (int i = 0; !rc && i < TRIES && !proxy_pid(dir); i++) poll(NULL, 0, WAIT_MS);
    return rc;
}

/* The next attempt finds a changed configuration, so that it is loaded, or refused again. */
static void config_forget(const char *dir)
{
    mem_auto char *config = mem_printf("%s/haproxy.cfg", dir);
    unlink(config);
}

int haproxy_serve(const struct network_self *self, struct node_api *api, const struct routes *r,
                  struct buf *left_out, struct error *err)
{
    mem_auto char *dir = proxy_dir(self->device);
    struct certificate_lists lists = {0};
    struct buf buf_auto busy = BUF_INIT;
    bool changed = false;
    int rc = path_make_dir(dir, 0700, err);
    if (!rc) rc = certificates_put(dir, api, r, &changed, &lists, err);
    if (!rc) rc = files_put(self, dir, r, &lists, &busy, &changed, err);
    if (!rc) rc = proxy_load(dir, changed, err);
    if (rc) config_forget(dir);
    if (!rc) certificates_tidy(dir, &lists);
    if (!rc && busy.len)
        rc = error_set(err, E_BUSY, "other programs of this node use port%s", busy.data);
    if (left_out) buf_append(left_out, lists.left_out.data, lists.left_out.len);
    certificate_lists_free(&lists);
    return rc;
}

void haproxy_stop(const char *device)
{
    mem_auto char *dir = proxy_dir(device);
    pid_t pid;
    /* While HAProxy loads a new configuration, it misses the signal. */
    for (int i = 0; i < TRIES && ((pid = proxy_pid(dir)) || proxy_starts(dir)); i++) {
        if (pid) kill(pid, SIGTERM);
        poll(NULL, 0, WAIT_MS);
    }
    path_remove_tree(dir);
}
