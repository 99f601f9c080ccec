#include "node/network/explain_node.h"

#include "base/mem.h"
#include "node/host/pod_network/pod_device.h"
#include "node/network/packet_check/firewall.h"
#include "node/network/services/services.h"
#include "node/network/view/own_file.h"
#include "node/network/view_socket.h"

#include <inttypes.h>

/* Returns the name of the node that has this pod CIDR, or NULL. */
static istr node_with(struct view *v, struct ip_range range)
{
    struct view_node *n;
    for (size_t i = 0; (n = view_next_node(v, &i));)
        for (unsigned k = 0; k < n->range_count; k++)
            if (memcmp(&n->ranges[k], &range, sizeof range) == 0) return n->name;
    return NULL;
}

/* Loads the node's view of the network, or returns NULL if the view has no node with this pod CIDR. The view is loaded
 * twice, because view_new needs the node's name and the first pass has to find it. */
static struct view *fetch(const char *dir, struct ip_range range, bool *live)
{
    mem_auto char *socket = mem_printf("%s/socket", dir), *file = mem_printf("%s/view", dir);
    struct view *v = view_new(NULL);
    *live = view_fetch(socket, file, v);
    istr node = node_with(v, range);
    view_free(v);
    if (!node) return NULL;
    v = view_new(node);
    *live = view_fetch(socket, file, v);
    return v;
}

struct lookup {
    const struct nft_bytes *key;
    bool found;
};

static void compare(void *arg, const struct nft_element *e)
{
    struct lookup *l = arg;
    l->found |= e->key.n == l->key->n && memcmp(e->key.at, l->key->at, e->key.n) == 0;
}

/* Returns whether the kernel's frontend map in this nftables table contains the key. */
static bool table_has(struct nft *nft, const char *table, const struct frontend_key *key)
{
    struct nft_bytes bytes = {0};
    struct lookup l = {.key = &bytes};
    struct error err;
    nft_put_ip(&bytes, key->ip);
    nft_put_protocol(&bytes, key->protocol);
    nft_put_port(&bytes, key->port);
    const char *map = service_sets[set_of(MAP_INSIDE, key->ip.size)].name;
    return nft_read(nft, table, map, compare, &l, &err) == 0 && l.found;
}

static void put_kernel(const struct network_self *self, const struct frontend_key *key,
                       struct buf *out)
{
    struct buf buf_auto tables = BUF_INIT;
    struct error err = {0};
    struct nft *nft;
    mem_auto char *prefix = mem_printf("%s-services-", self->device);
    if (nft_open(&nft, &err)) {
        buf_printf(out, "the kernel's rules cannot be read: %s\n", err.text);
        return;
    }
    (void)nft_tables(nft, prefix, &tables, &err);
    struct str rest = {tables.data, tables.len}, name = {0};
    (void)str_split(&rest, ' ', &name);
    mem_auto char *table = mem_strndup(name.p ? name.p : "", name.n);
    if (!name.n)
        buf_puts(out,
                 "NOT IN FORCE: the kernel has no rules for Services; the agent's log says why\n");
    else if (table_has(nft, table, key))
        buf_printf(out, "in force: table inet %s has this address\n", table);
    else
        buf_printf(out,
                   "NOT IN FORCE: table inet %s does not have this address; the agent's log says "
                   "why\n",
                   table);
    nft_close(nft);
}

/* Names other programs whose firewall chains drop packets by default. Only the agent can determine whether they really
 * drop pod traffic (packet_check/packet_check.h). */
static void put_others(struct ip_range pods, struct buf *out)
{
    struct buf buf_auto names = BUF_INIT;
    struct dropping_program found[WAYS];
    struct error err;
    if (firewall_find(pods, found, &err) < 0)
        buf_printf(out, "the firewall's rules cannot be read: %s\n", err.text);
    for (enum way way = 0; way < WAYS; way++) {
        if (!found[way].program) continue;
        if (names.len) buf_puts(&names, " and ");
        dropping_program_put_name(&found[way], &names);
    }
    if (names.len)
        buf_printf(out,
                   "rules of %.*s drop packets by default. If that affects pods, this Node has the "
                   "condition PodPacketsDropped\n",
                   (int)names.len, names.data);
}

int explain_node(const char *node_dir, const struct explain_question *q, struct explain_answer *out,
                 struct error *err)
{
    mem_auto char *dir = mem_printf("%s/network", node_dir);
    char device[POD_DEVICE_NAME];
    struct network_self self = {.dir = dir, .device = device};
    struct own_file own;
    bool live;
    own_file_read(dir, &own);
    if (!own.range_count)
        return error_set(err, E_NOTFOUND,
                         "%s is not the directory of a node that uses the built-in pod network",
                         node_dir);
    pod_device_name(own.ranges[0], device);
    memcpy(self.ranges, own.ranges, sizeof self.ranges);
    self.ips[0] = own.address;
    self.providers = own.providers;
    const bool has_plugin = own.providers & PROVIDERS_EXTERNAL_PODS;
    if (has_plugin) memcpy(self.plugin_ranges, own.pods, sizeof self.plugin_ranges);
    struct view *v = fetch(dir, own.ranges[0], &live);
    if (!v)
        return error_set(err, E_NOTFOUND,
                         "this node has not received the network configuration yet: check that the "
                         "agent is running and can reach the masters");
    self.node = view_own_node(v);
    int rc = explain(v, &self, q, out, err);
    if (!rc && !live)
        buf_printf(&out->text,
                   "the agent is not running: this result is from revision %" PRIu64 "\n",
                   view_revision(v, VIEW_CLUSTER));
    if (!rc && out->is_service && !(own.providers & PROVIDERS_EXTERNAL_SERVICES))
        put_kernel(&self, &out->key, &out->text);
    if (!rc && !has_plugin) put_others(own.ranges[0], &out->text);
    view_free(v);
    return rc;
}
