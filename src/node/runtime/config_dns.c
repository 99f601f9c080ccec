/* Builds a pod's resolv.conf from its dnsPolicy and dnsConfig. */
#include "node/host/resolv_conf.h"
#include "node/runtime/config_internal.h"

#include "proto/scalar/address.h"

/* These are the limits of resolvers. glibc queries only three servers, and a longer search domain aborts the
 * program. */
enum { SERVERS_MAX = 3, SEARCHES_MAX = 32, SEARCHES_LENGTH_MAX = 2048, DOMAIN_MAX = 253 };

static bool is_listed(char *const *texts, size_t count, struct str text)
{
    for (size_t i = 0; i < count; i++)
        if (str_is(text, texts[i])) return true;
    return false;
}

static void add_server(struct arena *arena, Cri__DNSConfig *dns, struct str server)
{
    if (!is_listed(dns->servers, dns->n_servers, server))
        CONFIG_ADD(arena, dns, servers, arena_text(arena, server));
}

static void add_search(struct arena *arena, Cri__DNSConfig *dns, struct str domain)
{
    if (domain.n && !is_listed(dns->searches, dns->n_searches, domain))
        CONFIG_ADD(arena, dns, searches, arena_text(arena, domain));
}

/* Sets an option such as "ndots:5", replacing any option with the same name. */
static void set_option(struct arena *arena, Cri__DNSConfig *dns, struct str option)
{
    struct str rest = option, name = {0}, other;
    str_split(&rest, ':', &name);
    for (size_t i = 0; i < dns->n_options; i++) {
        rest = str_of(dns->options[i]);
        if (!str_split(&rest, ':', &other) || !str_eq(name, other)) continue;
        dns->options[i] = arena_text(arena, option);
        return;
    }
    CONFIG_ADD(arena, dns, options, arena_text(arena, option));
}

static void read_line(struct arena *arena, Cri__DNSConfig *dns, struct str line)
{
    struct str key, word;
    if (!resolv_conf_word(&line, &key) || key.p[0] == '#' || key.p[0] == ';') return;
    if (str_is(key, "nameserver") && resolv_conf_word(&line, &word)) add_server(arena, dns, word);
    /* Only the last search line takes effect. */
    if (str_is(key, "search")) dns->n_searches = 0;
    while (str_is(key, "search") && resolv_conf_word(&line, &word)) {
        if (word.p[word.n - 1] == '.') word.n--;
        add_search(arena, dns, word);
    }
    while (str_is(key, "options") && resolv_conf_word(&line, &word)) set_option(arena, dns, word);
}

static void read_machine(struct arena *arena, Cri__DNSConfig *dns, const char *resolv_conf)
{
    struct str rest = str_of(resolv_conf), line;
    while (str_split(&rest, '\n', &line)) read_line(arena, dns, line);
}

static void warn(struct buf *warning, const char *text)
{
    buf_printf(warning, "%s%s", warning->len ? "; " : "", text);
}

/* A pod with its own network namespace cannot reach a DNS server on the machine's loopback address. If no other
 * server remains, the pod gets the node's own, `forwarder`, which can reach them. */
static void replace_loopback(struct arena *arena, Cri__DNSConfig *dns, const char *forwarder,
                             struct buf *warning)
{
    size_t kept = 0;
    for (size_t i = 0; i < dns->n_servers; i++) {
        struct ip ip = {0};
        bool loopback = ip_parse(str_of(dns->servers[i]), &ip) && ip_is_loopback(ip);
        if (!loopback) dns->servers[kept++] = dns->servers[i];
    }
    if (!kept && dns->n_servers && forwarder)
        dns->servers[kept++] = arena_text(arena, str_of(forwarder));
    else if (kept < dns->n_servers)
        warn(warning, "nameservers on the node's loopback address cannot be reached from pods and "
                      "have been omitted; name other ones with the node's --resolv-conf");
    dns->n_servers = kept;
}

/* The cluster's DNS server replaces the machine's, because it resolves Services and forwards all other queries. */
static void use_cluster(const struct sandbox_plan *plan, struct arena *arena, Cri__DNSConfig *dns)
{
    const char *domain = plan->node->cluster_domain;
    struct buf buf_auto text = BUF_INIT;
    char **machine = dns->searches;
    size_t count = dns->n_searches;
    if (!domain) domain = CLUSTER_DOMAIN;
    dns->n_servers = dns->n_searches = dns->n_options = 0;
    dns->searches = NULL;
    add_server(arena, dns, str_of(plan->node->cluster_dns));
    buf_printf(&text, "%.*s.svc.%s", STR_ARGS(plan->pod->ns), domain);
    add_search(arena, dns, buf_str(&text));
    add_search(arena, dns, str_of(text.data + plan->pod->ns.n + 1));
    add_search(arena, dns, str_of(domain));
    for (size_t i = 0; i < count; i++) add_search(arena, dns, str_of(machine[i]));
    set_option(arena, dns, STR("ndots:5"));
}

static void add_own(struct arena *arena, Cri__DNSConfig *dns, struct mp own)
{
    mp_each(it, mp_get(own, "nameservers")) add_server(arena, dns, mp_str(it.value));
    mp_each(it, mp_get(own, "searches")) add_search(arena, dns, mp_str(it.value));
    mp_each(it, mp_get(own, "options")) {
        struct str name = mp_str(mp_get(it.value, "name")),
                   value = mp_str(mp_get(it.value, "value"));
        struct buf buf_auto text = BUF_INIT;
        buf_append(&text, name.p, name.n);
        if (value.n) buf_printf(&text, ":%.*s", STR_ARGS(value));
        set_option(arena, dns, buf_str(&text));
    }
}

static void put_list(struct buf *out, char *const *texts, size_t count)
{
    for (size_t i = 0; i < count; i++) buf_printf(out, "%s%s", i ? " " : "", texts[i]);
}

static void cut_to_limits(Cri__DNSConfig *dns, struct buf *warning)
{
    size_t kept = 0, length = 0;
    if (dns->n_servers > SERVERS_MAX) {
        dns->n_servers = SERVERS_MAX;
        warn(warning, "Nameserver limits were exceeded, some nameservers have been omitted, the "
                      "applied nameserver line is: ");
        put_list(warning, dns->servers, dns->n_servers);
    }
    for (size_t i = 0; i < dns->n_searches && i < SEARCHES_MAX; i++) {
        size_t n = strlen(dns->searches[i]);
        if (n > DOMAIN_MAX) continue;
        if (length + n > SEARCHES_LENGTH_MAX) break;
        length += n + 1;
        dns->searches[kept++] = dns->searches[i];
    }
    if (kept == dns->n_searches) return;
    dns->n_searches = kept;
    warn(warning, "Search Line limits were exceeded, some search paths have been omitted, the "
                  "applied search line is: ");
    put_list(warning, dns->searches, kept);
}

Cri__DNSConfig *config_dns(const struct sandbox_plan *plan, struct arena *arena,
                           struct buf *warning)
{
    struct mp spec = mp_get(plan->pod->body, "spec"), policy = mp_get(spec, "dnsPolicy");
    bool host_network = mp_bool(mp_get(spec, "hostNetwork"), false);
    bool cluster = mp_is(policy, "ClusterFirstWithHostNet") ||
                   (!host_network && !mp_is(policy, "Default") && !mp_is(policy, "None"));
    Cri__DNSConfig *dns = CONFIG_NEW(arena, Cri__DNSConfig, CRI__DNSCONFIG__INIT);
    if (!mp_is(policy, "None")) read_machine(arena, dns, plan->node->resolv_conf);
    if (cluster && plan->node->cluster_dns) {
        use_cluster(plan, arena, dns);
    } else if (!host_network) {
        replace_loopback(arena, dns, plan->node->cluster_dns, warning);
    }
    add_own(arena, dns, mp_get(spec, "dnsConfig"));
    cut_to_limits(dns, warning);
    return dns;
}
