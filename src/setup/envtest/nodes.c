#include "setup/envtest/nodes.h"

#include "actors/controllers/default_class.h"
#include "actors/objects/world/world.h"
#include "base/files.h"
#include "base/intern.h"
#include "base/mem.h"
#include "base/trace.h"
#include "node/node.h"

#include <sodium.h>
#include <unistd.h>
#include <uv.h>

#define NODE_PREFIX "node-"
/* A node's pods get addresses from its number times twice its capacity. With these values, they lie above envtest's
 * range for Services, 10.0.0.0/24. */
enum { FIRST_NODE = 1, PODS_PER_NODE = 250 };
enum { TOKEN_BYTES = 16 };

int envtest_reserve_port(unsigned *port, struct error *err)
{
    struct sockaddr_in at = {.sin_family = AF_INET,
                             .sin_port = htons((uint16_t)*port),
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof at;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), yes = 1;
    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) ||
        bind(fd, (struct sockaddr *)&at, size) || getsockname(fd, (struct sockaddr *)&at, &size)) {
        int rc = files_errno(err, "reserve", "a port");
        if (fd >= 0) close(fd);
        return rc;
    }
    *port = ntohs(at.sin_port);
    return 0;
}

int envtest_nodes_prepare(struct envtest_nodes *nodes, const char *dir, struct error *err)
{
    unsigned char bytes[TOKEN_BYTES];
    char token[2 * TOKEN_BYTES + 1];
    if (!nodes->count) return 0;
    randombytes_buf(bytes, sizeof bytes);
    sodium_bin2hex(token, sizeof token, bytes, sizeof bytes);
    nodes->token_file = istr_printf("%s/nodes.token", dir);
    int rc = files_replace(nodes->token_file, token, strlen(token), 0600, false, err);
    unsigned port = 0;
    if (!rc) rc = envtest_reserve_port(&port, err);
    if (!rc) nodes->address = istr_printf("127.0.0.1:%u", port);
    return rc;
}

static void nodes_main(void *arg)
{
    const struct envtest_nodes *nodes = arg;
    const char *const masters[] = {nodes->address, NULL};
    /* The nodes share a connection, because a TLS handshake for each would slow the start. */
    const struct simnodes_options options = {.count = nodes->count,
                                             .own_connections = 1,
                                             .prefix = NODE_PREFIX,
                                             .first = FIRST_NODE,
                                             .pods = PODS_PER_NODE,
                                             .masters = masters,
                                             .token_file = nodes->token_file,
                                             .ca_file = nodes->ca_file};
    struct error err = {0};
    if (!simnodes_run(&options, &err)) return;
    trace_error("node", "the simulated nodes cannot start: %s", err.text);
    _exit(1);
}

void envtest_nodes_start(struct envtest_nodes *nodes)
{
    uv_thread_t thread;
    int rc = nodes->count ? uv_thread_create(&thread, nodes_main, nodes) : 0;
    if (!rc) return;
    trace_error("node", "the simulated nodes cannot start: %s", uv_strerror(rc));
    _exit(1);
}

bool envtest_nodes_exist(const struct envtest_nodes *nodes, struct world *w)
{
    for (unsigned i = 0; i < nodes->count; i++) {
        mem_auto char *name = mem_printf(NODE_PREFIX "%u", FIRST_NODE + i);
        if (!world_get(w, kind_node, NULL, str_of(name))) return false;
    }
    return !nodes->count || default_class_was_created(w);
}
