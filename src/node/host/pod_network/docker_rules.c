#include "node/host/pod_network/docker_rules.h"

#include "base/mem.h"
#include "base/text_file.h"
#include "base/trace.h"
#include "node/host/exec.h"
#include "node/host/paths.h"

enum { IPTABLES_MS = 5000 };

/* --- the rules --- */

/* Returns the bridge that a rule such as "-A FORWARD -o docker0 -j DOCKER" names, or an empty string. */
static struct str docker_bridge_of(struct str line)
{
    struct str words[6] = {0};
    for (size_t i = 0; i < COUNT_OF(words); i++)
        if (!str_split(&line, ' ', &words[i])) return (struct str){0};
    bool matches = str_is(words[0], "-A") && str_is(words[2], "-o") && str_is(words[4], "-j") &&
                   str_is(words[5], "DOCKER");
    return matches ? words[3] : (struct str){0};
}

/* Appends the rules exactly as `iptables -S` prints them, so that they can be compared with its output. The mark is on
 * the first packet of a connection that this node passes on to a Service's endpoint elsewhere. */
static void put_wanted(struct str rules, const char *chain, struct ip_range pods, struct buf *out)
{
    char range[IP_RANGE_TEXT];
    for (struct str line; text_line(&rules, &line);) {
        struct str bridge = docker_bridge_of(line);
        if (bridge.n) buf_printf(out, "-A %s -o %.*s -j RETURN\n", chain, STR_ARGS(bridge));
    }
    ip_range_text(pods, range);
    buf_printf(out, "-A %s -s %s -j ACCEPT\n", chain, range);
    buf_printf(out, "-A %s -d %s -j ACCEPT\n", chain, range);
    buf_printf(out, "-A %s -m mark --mark 0x4000/0x4000 -j ACCEPT\n", chain);
    buf_printf(out, "-A %s -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT\n", chain);
}

static unsigned count_lines(struct str rules, const char *text)
{
    unsigned count = 0;
    for (struct str line; text_line(&rules, &line);) count += str_is(line, text);
    return count;
}

/* Docker never sets the policy of INPUT, so a machine that drops there has an administrator's firewall. */
static bool docker_owns_policy(struct str rules)
{
    return count_lines(rules, "-P FORWARD DROP") && count_lines(rules, "-N DOCKER-USER") &&
           !count_lines(rules, "-P INPUT DROP") && !count_lines(rules, "-N ufw-user-forward") &&
           !count_lines(rules, "-N ufw6-user-forward");
}

void docker_rules_change(struct str rules, const char *device, const struct ip_range *pods,
                         struct buf *out)
{
    mem_auto char *chain = mem_printf(DOCKER_RULES_CHAIN "%s", device);
    mem_auto char *declaration = mem_printf("-N %s", chain), *own = mem_printf("-A %s ", chain);
    mem_auto char *jump = mem_printf("-A FORWARD -j %s", chain);
    struct buf buf_auto wanted = BUF_INIT, present = BUF_INIT;
    unsigned jumps = count_lines(rules, jump);
    bool needed = pods && docker_owns_policy(rules);
    if (needed) put_wanted(rules, chain, *pods, &wanted);
    for (struct str rest = rules, line; text_line(&rest, &line);)
        if (str_starts(line, own)) buf_printf(&present, "%.*s\n", STR_ARGS(line));
    if (needed ? jumps && str_eq(buf_str(&wanted), buf_str(&present))
               : !count_lines(rules, declaration))
        return;
    /* Declaring a chain creates or empties it. */
    buf_printf(out, "*filter\n:%s - [0:0]\n%.*s", chain, STR_ARGS(buf_str(&wanted)));
    if (needed && !jumps) buf_printf(out, "%s\n", jump);
    for (; !needed && jumps; jumps--) buf_printf(out, "-D FORWARD -j %s\n", chain);
    if (!needed) buf_printf(out, "-X %s\n", chain);
    buf_puts(out, "COMMIT\n");
}

/* --- the kernel --- */

char *iptables_find(enum iptables_backend backend, uint8_t ip_size)
{
    bool six = ip_size == 16;
    struct buf buf_auto tables = BUF_INIT;
    if (backend == IPTABLES_NFT) return exec_find(six ? "ip6tables-nft" : "iptables-nft");
    /* Listing a legacy table would create it. */
    if (path_read(six ? "/proc/net/ip6_tables_names" : "/proc/net/ip_tables_names", &tables, NULL))
        return NULL;
    if (!count_lines(buf_str(&tables), "filter")) return NULL;
    char *program = exec_find(six ? "ip6tables-legacy" : "iptables-legacy");
    return program ? program : exec_find(six ? "ip6tables" : "iptables");
}

static int rules_apply(enum iptables_backend backend, uint8_t ip_size, const char *device,
                       const struct ip_range *pods, struct error *err)
{
    struct buf buf_auto rules = BUF_INIT, change = BUF_INIT;
    struct exec_options options = {.timeout_ms = IPTABLES_MS};
    mem_auto char *program = iptables_find(backend, ip_size);
    if (!program) return 0;
    int rc = exec_run(EXEC(program, "-w", "-S"), &options, &rules, err);
    if (rc < 0) return rc;
    docker_rules_change(buf_str(&rules), device, pods, &change);
    if (!change.len) return 0;
    mem_auto char *restore = mem_printf("%s-restore", program);
    options.input = change.data;
    options.input_len = change.len;
    rc = exec_run(EXEC(restore, "-w", "--noflush"), &options, NULL, err);
    if (rc == 0 && pods)
        trace_info("network", "the %s chain " DOCKER_RULES_CHAIN "%s was adapted to Docker's rules",
                   program, device);
    if (rc < 0 && !pods)
        trace_warn("network", "the chain " DOCKER_RULES_CHAIN "%s remains: %s", device, err->text);
    return rc;
}

int docker_rules_update(enum iptables_backend backend, const char *device, struct ip_range pods,
                        struct error *err)
{
    return rules_apply(backend, pods.first.size, device, &pods, err);
}

void docker_rules_remove(const char *device)
{
    struct error err;
    for (enum iptables_backend backend = IPTABLES_NFT; backend <= IPTABLES_LEGACY; backend++) {
        (void)rules_apply(backend, 4, device, NULL, &err);
        (void)rules_apply(backend, 16, device, NULL, &err);
    }
}
