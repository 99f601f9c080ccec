#include "node/network/dns/dns_servers.h"

#include "base/files.h"
#include "node/host/resolv_conf.h"
#include "node/network/dns/dns_message.h"

static bool is_among(struct ip ip, const struct ip *list, unsigned count)
{
    for (unsigned i = 0; i < count; i++)
        if (ip_equal(ip, list[i])) return true;
    return false;
}

unsigned dns_servers_read(struct str resolv_conf, const struct ip own[2],
                          struct ip servers[DNS_SERVERS_MAX], unsigned count)
{
    struct str line, word;
    unsigned limit = count + DNS_SERVERS_PER_FILE;
    while (count < limit && count < DNS_SERVERS_MAX && str_split(&resolv_conf, '\n', &line)) {
        struct ip ip;
        if (!resolv_conf_word(&line, &word) || !str_is(word, "nameserver") ||
            !resolv_conf_word(&line, &word) || !ip_parse(word, &ip))
            continue;
        if (!is_among(ip, own, 2) && !is_among(ip, servers, count)) servers[count++] = ip;
    }
    return count;
}

bool dns_servers_are_on_loopback(const struct ip *servers, unsigned count)
{
    for (unsigned i = 0; i < count; i++)
        if (!ip_is_loopback(servers[i])) return false;
    return true;
}

static unsigned servers_from(const char *file, const struct ip own[2],
                             struct ip servers[DNS_SERVERS_MAX], unsigned count)
{
    char text[8192];
    size_t n = 0;
    struct error err = {0};
    if (files_read(file, text, sizeof text, &n, &err)) return count;
    return dns_servers_read((struct str){text, n}, own, servers, count);
}

void dns_servers_find(const char *resolv_conf, const struct ip own[2],
                      struct ip servers[DNS_SERVERS_MAX])
{
    memset(servers, 0, DNS_SERVERS_MAX * sizeof *servers);
    unsigned count = servers_from(resolv_conf ? resolv_conf : RESOLV_CONF, own, servers, 0);
    if (!resolv_conf && dns_servers_are_on_loopback(servers, count))
        (void)servers_from(RESOLV_CONF_UPSTREAM, own, servers, count);
}

bool dns_answer_is_loopback(struct str answer)
{
    struct dns_name name;
    struct dns_record r;
    size_t at = DNS_HEADER;
    if (answer.n < DNS_HEADER || !dns_name_read(answer, &at, &name)) return false;
    at += 4;
    for (unsigned i = dns_u16(answer, 6); i && dns_record_next(answer, &at, &r); i--) {
        struct ip ip = {.size = r.type == DNS_A ? 4 : r.type == DNS_AAAA ? 16 : 0};
        if (!ip.size || r.data_size != ip.size) continue;
        memcpy(ip.bytes, answer.p + r.data_at, ip.size);
        if (ip_is_loopback(ip)) return true;
    }
    return false;
}
