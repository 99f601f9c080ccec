#include "node/network/packet_check/dropping_program.h"

#include <stdio.h>

struct packet_filters {
    bool docker, ufw, firewalld;
    char chain[160]; /* The first chain whose policy is to drop, such as "ip filter FORWARD". */
};

static struct str trimmed(struct str line)
{
    while (line.n && (*line.p == ' ' || *line.p == '\t')) line.p++, line.n--;
    return line;
}

/* Matches a line of the form "chain NAME {" or "table FAMILY NAME {", and sets *name to the text between the keyword
 * and the brace. */
static bool opens(struct str line, const char *what, struct str *name)
{
    size_t n = strlen(what);
    if (!str_starts(line, what) || !str_ends(line, " {") || line.n < n + 2) return false;
    *name = (struct str){line.p + n, line.n - n - 2};
    return true;
}

static bool holds(struct str line, const char *text)
{
    return memmem(line.p, line.n, text, strlen(text)) != NULL;
}

static struct packet_filters read_chains(struct str chains, enum way way)
{
    static const char *const hooks[] = {" hook forward ", " hook input "};
    struct packet_filters f = {0};
    struct str line, table = {0}, chain = {0};
    while (str_split(&chains, '\n', &line)) {
        line = trimmed(line);
        if (opens(line, "table ", &table)) {
            f.firewalld |= str_ends(table, " firewalld");
        } else if (opens(line, "chain ", &chain)) {
            /* Docker blocks only forwarded traffic. */
            f.docker |= way == WAY_FORWARD && str_is(chain, "DOCKER-USER");
            f.ufw |= str_starts(chain, "ufw-");
        } else if (!*f.chain && holds(line, hooks[way]) && holds(line, "policy drop")) {
            snprintf(f.chain, sizeof f.chain, "%.*s %.*s", STR_ARGS(table), STR_ARGS(chain));
        }
    }
    return f;
}

/* Appends a command that allows packets from the CIDR. For forwarded traffic, it adds a second command for packets to
 * the CIDR. */
static void put_pair(const char *command, const char *from, const char *to, const char *range,
                     const char *end, enum way way, struct buf *out)
{
    buf_printf(out, "%s %s %s%s", command, from, range, end);
    if (way == WAY_FORWARD) buf_printf(out, " && %s %s %s%s", command, to, range, end);
}

static void put_remedy(const struct packet_filters *f, enum way way, const char *range,
                       struct buf *out)
{
    char command[sizeof f->chain + 32];
    if (f->firewalld) {
        buf_printf(out,
                   "firewall-cmd --permanent --zone=trusted --add-source=%s && firewall-cmd "
                   "--reload",
                   range);
    } else if (f->ufw) {
        put_pair(way == WAY_FORWARD ? "ufw route allow" : "ufw allow", "from", "to", range, "", way,
                 out);
    } else if (f->docker) {
        put_pair("iptables -I DOCKER-USER", "-s", "-d", range, " -j ACCEPT", way, out);
    } else if (*f->chain) {
        snprintf(command, sizeof command, "nft insert rule %s", f->chain);
        put_pair(command, "ip saddr", "ip daddr", range, " accept", way, out);
    } else {
        put_pair(way == WAY_FORWARD ? "iptables-legacy -I FORWARD" : "iptables-legacy -I INPUT",
                 "-s", "-d", range, " -j ACCEPT", way, out);
    }
}

static void put_name(const struct packet_filters *f, struct buf *out)
{
    buf_puts(out, f->firewalld ? "firewalld"
                  : f->ufw     ? "ufw"
                  : f->docker  ? "Docker"
                               : "another program");
    if (*f->chain) buf_printf(out, " (chain %s)", f->chain);
}

bool dropping_program_put_name(struct str chains, enum way way, struct buf *out)
{
    struct packet_filters f = read_chains(chains, way);
    if (!f.firewalld && !*f.chain) return false;
    put_name(&f, out);
    return true;
}

bool dropping_program_put(struct str chains, bool legacy, enum way way, struct ip_range range,
                          struct buf *out)
{
    struct packet_filters f = read_chains(chains, way);
    char text[IP_RANGE_TEXT];
    if (!f.firewalld && !*f.chain && !legacy) return false;
    buf_printf(out, "%s are dropped by packet rules of ",
               way == WAY_INPUT ? "packets of pods to this node, such as DNS questions,"
                                : "packets between pods and others");
    put_name(&f, out);
    buf_puts(out, ". To let them pass: ");
    put_remedy(&f, way, ip_range_text(range, text), out);
    return true;
}
