#include "node/host/pod_network/network_wipe.h"

#include "base/mem.h"
#include "base/text_file.h"
#include "base/trace.h"
#include "node/host/exec.h"
#include "node/host/pod_network/pod_device.h"

#include <dirent.h>
#include <time.h>

enum { UID_LENGTH = 36, PORTS_GONE_MS = 2000 };

/* Returns the text between `before` and `after` in the line, or an empty string if either is missing. */
static struct str text_between(struct str line, const char *before, const char *after)
{
    const char *from = line.n ? memmem(line.p, line.n, before, strlen(before)) : NULL;
    if (!from) return (struct str){0};
    from += strlen(before);
    size_t left = (size_t)(line.p + line.n - from);
    const char *to = memmem(from, left, after, strlen(after));
    return to ? (struct str){from, (size_t)(to - from)} : (struct str){0};
}

static bool text_is_in(const struct buf *b, const char *text)
{
    return b->len && memmem(b->data, b->len, text, strlen(text));
}

/* Returns whether a rule belongs to one of the owners. The CNI plugins `bridge` and `portmap` write the network's name
 * and the container's ID into the rule's comment. */
static bool rule_is_of(struct str line, const struct map *owners)
{
    struct str id = text_between(line, "id: \\\"", "\\\"");
    struct str name = text_between(line, "name: \\\"", "\\\"");
    return (id.n && map_get(owners, id.p, id.n)) || (name.n && map_get(owners, name.p, name.n));
}

static void put_chain_removal(struct str chain, struct buf *out)
{
    int n = (int)chain.n;
    mem_auto char *removal = mem_printf("-F %.*s\n-X %.*s\n", n, chain.p, n, chain.p);
    if (!text_is_in(out, removal)) buf_puts(out, removal);
}

/* Each container has its own chains, which are removed with all of their rules. A plugin that was killed midway may
 * have left a chain without the rule that jumps to it, so chains are also recognized by their contents. */
void network_rules_removal(struct str rules, const struct map *owners, struct buf *out)
{
    buf_auto struct buf gone = BUF_INIT, chains = BUF_INIT;
    struct str line, chain;
    while (rules.p && str_split(&rules, '\n', &line)) {
        if (!str_starts(line, "-A ") || !rule_is_of(line, owners)) continue;
        struct str rest = {line.p + 3, line.n - 3};
        bool own_chain = str_starts(rest, "CNI-") && !str_starts(rest, "CNI-HOSTPORT-");
        if (own_chain) {
            str_split(&rest, ' ', &chain);
            put_chain_removal(chain, &chains);
            continue;
        }
        buf_printf(&gone, "-D %.*s\n", STR_ARGS(rest));
        const char *jump = memmem(line.p, line.n, "-j CNI-", 7);
        if (!jump) continue;
        put_chain_removal((struct str){jump + 3, (size_t)(line.p + line.n - (jump + 3))}, &chains);
    }
    if (!gone.len && !chains.len) return;
    buf_puts(out, "*nat\n");
    if (gone.len) buf_append(out, gone.data, gone.len);
    if (chains.len) buf_append(out, chains.data, chains.len);
    buf_puts(out, "COMMIT\n");
}

void network_ports_removal(struct str rules, struct buf *out)
{
    buf_auto struct buf chains = BUF_INIT;
    size_t start = out->len;
    struct str line;
    while (rules.p && str_split(&rules, '\n', &line)) {
        bool own = str_starts(line, "-A CNI-HOSTPORT-");
        if (str_starts(line, "-A CNI-HOSTPORT-DNAT ")) {
            /* A pod still uses the shared chains, so nothing is removed. */
            out->len = start;
            return;
        }
        if (str_starts(line, "-N CNI-HOSTPORT-"))
            buf_printf(&chains, "-X %.*s\n", (int)line.n - 3, line.p + 3);
        if (!memmem(line.p, line.n, "-j CNI-HOSTPORT-", 16) && !own) continue;
        if (out->len == start) buf_puts(out, "*nat\n");
        buf_printf(out, "-D %.*s\n", (int)line.n - 3, line.p + 3);
    }
    if (out->len == start) return;
    buf_append(out, chains.data, chains.len);
    buf_puts(out, "COMMIT\n");
}

/* Collects pod UIDs from the ends of directory names, which are pods/UID and logs/NAMESPACE_NAME_UID. */
static void uids_collect(const char *dir, const char *below, struct map *uids)
{
    mem_auto char *path = mem_printf("%s/%s", dir, below);
    DIR *d = opendir(path);
    struct dirent *entry;
    while (d && (entry = readdir(d))) {
        size_t n = strlen(entry->d_name);
        if (n < UID_LENGTH) continue;
        char *uid = mem_strdup(entry->d_name + n - UID_LENGTH);
        mem_free(map_put(uids, uid, UID_LENGTH, uid));
    }
    if (d) closedir(d);
}

void node_uids_collect(const char *dir, struct map *uids)
{
    uids_collect(dir, "pods", uids);
    uids_collect(dir, "logs", uids);
}

typedef void removal_fn(struct str rules, const struct map *owners, struct buf *out);

static void ports_removal(struct str rules, const struct map *owners, struct buf *out)
{
    (void)owners;
    network_ports_removal(rules, out);
}

static void masquerade_removal(struct str rules, const struct map *owners, struct buf *out)
{
    struct buf buf_auto others = BUF_INIT;
    struct str line;
    while (rules.p && str_split(&rules, '\n', &line))
        if (line.n && !memmem(line.p, line.n, "HOSTPORT", 8))
            buf_printf(&others, "%.*s\n", STR_ARGS(line));
    network_rules_removal(buf_str(&others), owners, out);
}

static void family_rules_remove(const char *iptables, removal_fn *removal, const struct map *owners)
{
    mem_auto char *restore = mem_printf("%s-restore", iptables);
    buf_auto struct buf rules = BUF_INIT, input = BUF_INIT;
    struct error err = {0};
    if (exec_run(EXEC(iptables, "-w", "-t", "nat", "-S"), NULL, &rules, &err) < 0) return;
    removal(buf_str(&rules), owners, &input);
    if (!input.len) return;
    struct exec_options options = {.input = input.data, .input_len = input.len};
    if (exec_run(EXEC(restore, "-w", "--noflush"), &options, NULL, &err) < 0)
        trace_warn("node", "cannot remove the pods' iptables rules: %s", err.text);
}

static void rules_remove(removal_fn *removal, const struct map *owners)
{
    family_rules_remove("iptables", removal, owners);
    family_rules_remove("ip6tables", removal, owners);
}

/* Returns whether the output of `nft list table` has only the built-in chains of iptables, with no rules and with the
 * policy "accept". iptables creates such a table again when it needs one. */
static bool nat_table_is_unused(struct str listing)
{
    for (struct str line; text_line(&listing, &line);) {
        bool is_frame = !line.n || str_is(line, "}") || str_starts(line, "table ") ||
                        str_is(line, "chain PREROUTING {") || str_is(line, "chain INPUT {") ||
                        str_is(line, "chain OUTPUT {") || str_is(line, "chain POSTROUTING {");
        if (!is_frame && !(str_starts(line, "type nat ") && str_ends(line, "policy accept;")))
            return false;
    }
    return true;
}

void network_remove_host_port_chains(void)
{
    static const char *const families[] = {"ip", "ip6"};
    rules_remove(ports_removal, NULL);
    for (size_t i = 0; i < COUNT_OF(families); i++) {
        buf_auto struct buf listing = BUF_INIT;
        if (exec_run(EXEC("nft", "list", "table", families[i], "nat"), NULL, &listing, NULL) == 0 &&
            nat_table_is_unused(buf_str(&listing)))
            (void)exec_run(EXEC("nft", "delete", "table", families[i], "nat"), NULL, NULL, NULL);
    }
}

/* Waits briefly until the bridge has no ports. Older versions attached pods to the bridge itself, and the kernel
 * removes a pod's link only some time after its network namespace. */
static bool bridge_is_unused(const char *name)
{
    for (int waited_ms = 0; waited_ms < PORTS_GONE_MS; waited_ms += 10) {
        struct buf buf_auto ports = BUF_INIT;
        if (exec_run(EXEC("ip", "-o", "link", "show", "master", name), NULL, &ports, NULL) < 0)
            return false;
        if (!ports.len) return true;
        nanosleep(&(struct timespec){0, 10000000}, NULL);
    }
    return false; /* Pods of another cluster are using the bridge. */
}

/* Collects the names of the node's default networks. The `host-local` plugin stores the addresses of a network in a
 * directory named after the network, which is also the name of the bridge. Networks that users configured have other
 * names and are skipped, because they may be shared with others. */
static void networks_collect(const char *dir, struct map *names)
{
    mem_auto char *networks = mem_printf("%s/cni", dir);
    DIR *d = opendir(networks);
    struct dirent *entry;
    while (d && (entry = readdir(d))) {
        if (strncmp(entry->d_name, "ls", 2) != 0) continue;
        char *name = mem_strdup(entry->d_name);
        mem_free(map_put(names, name, strlen(name), name));
    }
    if (d) closedir(d);
}

void network_stop_masquerading(const char *name)
{
    struct map owners = {0};
    map_put(&owners, name, strlen(name), &owners);
    rules_remove(masquerade_removal, &owners);
    map_free(&owners);
}

static void names_free(struct map *names)
{
    char *name;
    for (size_t i = 0; (name = map_next(names, &i));) mem_free(name);
    map_free(names);
}

void network_wipe(const char *dir)
{
    struct map owners = {0}, networks = {0};
    node_uids_collect(dir, &owners);
    networks_collect(dir, &owners);
    networks_collect(dir, &networks);
    if (owners.count) rules_remove(network_rules_removal, &owners);
    if (networks.count) rules_remove(ports_removal, NULL);
    char *name;
    for (size_t i = 0; (name = map_next(&networks, &i));)
        if (bridge_is_unused(name)) pod_device_remove(dir, name);
    names_free(&networks);
    names_free(&owners);
}
