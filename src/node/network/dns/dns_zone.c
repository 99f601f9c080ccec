#include "node/network/dns/dns_zone.h"

#include "base/mem.h"
#include "node/network/dns/dns_hosts.h"

#include <ctype.h>
#include <netinet/in.h>

struct dns_zone {
    struct view_listener listener;
    struct view *view;
    /* Maps a struct ip to its struct dns_host, for the endpoints of headless Services. */
    struct map reverse;
    struct dns_name domain;
};

/* The query that is being answered, and the response that is being built for it. */
struct zone_question {
    struct dns_zone *zone;
    const struct dns_question *q;
    struct dns_answer *a;
    struct dns_name *alias;
};

/* The result of a lookup. ALIASED means that the caller must go on to resolve a CNAME. */
enum outcome { FOUND, NO_NAME, ALIASED };

static void zone_on_service(struct view_listener *l, struct view_service *s)
{
    dns_hosts_update(s, &container_of(l, struct dns_zone, listener)->reverse);
}

struct dns_zone *dns_zone_new(struct view *view)
{
    struct dns_zone *z = mem_new(struct dns_zone);
    z->view = view;
    z->listener.service = zone_on_service;
    dns_name_from(STR(DNS_DOMAIN), &z->domain);
    view_listen(view, &z->listener);
    return z;
}

void dns_zone_free(struct dns_zone *z)
{
    struct view_service *s;
    if (!z) return;
    for (size_t i = 0; (s = view_next_service(z->view, &i));) dns_hosts_drop(s, &z->reverse);
    list_remove(&z->listener.link);
    map_free(&z->reverse);
    mem_free(z);
}

static bool wants(const struct zone_question *k, uint16_t type)
{
    return k->q->type == type || k->q->type == DNS_ANY;
}

static bool wants_ip(const struct zone_question *k, struct ip ip)
{
    return ip.size && wants(k, ip.size == 4 ? DNS_A : DNS_AAAA);
}

static void service_name(const struct view_service *s, struct dns_name *out)
{
    *out = (struct dns_name){.size = 1};
    dns_name_add(out, str_of(s->name));
    dns_name_add(out, istr_str(s->ns));
    dns_name_add(out, STR("svc." DNS_DOMAIN));
}

static void host_name(const struct dns_host *h, struct dns_name *out)
{
    struct dns_name service;
    service_name(h->service, &service);
    *out = (struct dns_name){.size = 1};
    dns_name_add(out, str_of(h->name));
    if (out->size + service.size > DNS_NAME_MAX) return;
    memcpy(out->bytes + out->size - 1, service.bytes, service.size);
    out->size = (uint8_t)(out->size + service.size - 1);
}

/* --- services --- */

static enum outcome answer_alias(struct zone_question *k, const struct view_service *s)
{
    if (!dns_name_from(str_of(s->spec.external_name), k->alias) || k->alias->size < 2)
        return NO_NAME;
    dns_answer_put(k->a, DNS_ANSWER, NULL, DNS_CNAME, DNS_TTL_S, k->alias->bytes, k->alias->size);
    return wants(k, DNS_CNAME) ? FOUND : ALIASED;
}

/* The endpoints are rotated from one response to the next, because many clients use only the first. */
static enum outcome answer_headless(struct zone_question *k, struct view_service *s)
{
    struct dns_hosts *h = dns_hosts_of(s);
    unsigned first = h->count ? h->turn++ % h->count : 0;
    for (unsigned i = 0; i < h->count; i++) {
        const struct dns_host *host = &h->items[(first + i) % h->count];
        if (!wants_ip(k, host->ip)) continue;
        if (!dns_answer_put_ip(k->a, DNS_ANSWER, NULL, DNS_TTL_S, host->ip)) break;
    }
    return h->count ? FOUND : NO_NAME;
}

/* Appends an SRV record. Every record has weight 100, which is what CoreDNS uses for a single endpoint. */
static bool put_target(struct zone_question *k, uint16_t port, const struct dns_name *target)
{
    enum { FIXED = 6, WEIGHT = 100 };
    uint8_t data[FIXED + DNS_NAME_MAX] = {0, 0, 0, WEIGHT, (uint8_t)(port >> 8), (uint8_t)port};
    memcpy(data + FIXED, target->bytes, target->size);
    return dns_answer_put(k->a, DNS_ANSWER, NULL, DNS_SRV, DNS_TTL_S, data, FIXED + target->size);
}

static bool port_matches(const struct view_port *p, struct str name, struct str protocol)
{
    if (!name.p) return true;
    const char *own = p->protocol == IPPROTO_UDP    ? "udp"
                      : p->protocol == IPPROTO_SCTP ? "sctp"
                                                    : "tcp";
    return *p->name && str_is(name, p->name) && str_is(protocol, own);
}

static bool answer_ports(struct zone_question *k, const struct view_service *s, struct str name,
                         struct str protocol)
{
    struct dns_name target;
    bool found = false;
    service_name(s, &target);
    for (unsigned i = 0; i < s->port_count; i++) {
        if (!port_matches(&s->ports[i], name, protocol)) continue;
        found = true;
        if (wants(k, DNS_SRV)) put_target(k, s->ports[i].port, &target);
    }
    for (int i = 0; i < 2 && found && wants(k, DNS_SRV); i++)
        if (s->spec.cluster_ips[i].size)
            dns_answer_put_ip(k->a, DNS_ADDITIONAL, &target, DNS_TTL_S, s->spec.cluster_ips[i]);
    return found;
}

/* Appends an SRV record with this port for each ready endpoint of the slice. With `additional`, it appends the
 * endpoints' address records instead. Returns false once the response is full. */
static bool slice_ports(struct zone_question *k, struct view_service *s,
                        const struct view_slice *slice, const struct view_port *port,
                        bool additional)
{
    struct dns_hosts *hosts = dns_hosts_of(s);
    struct dns_name target;
    for (unsigned i = 0; i < slice->endpoint_count; i++) {
        const struct view_endpoint *e = &slice->endpoints[i];
        if (!(e->flags & ENDPOINT_READY)) continue;
        char label[DNS_HOST_LABEL];
        dns_host_label(e, label);
        struct dns_host *h = dns_hosts_find(hosts, str_of(label));
        if (!h) continue;
        host_name(h, &target);
        bool fits = additional ? dns_answer_put_ip(k->a, DNS_ADDITIONAL, &target, DNS_TTL_S, e->ip)
                               : put_target(k, port->port, &target);
        if (!fits) return false;
    }
    return true;
}

static bool answer_headless_ports(struct zone_question *k, struct view_service *s, struct str name,
                                  struct str protocol)
{
    bool found = false;
    for (int additional = 0; additional < 2; additional++) list_each(it, &s->slices)
        {
            const struct view_slice *slice = container_of(it, struct view_slice, link);
            for (unsigned i = 0; i < slice->port_count; i++) {
                if (!port_matches(&slice->ports[i], name, protocol)) continue;
                found = true;
                if (!wants(k, DNS_SRV)) return true;
                if (!slice_ports(k, s, slice, &slice->ports[i], additional)) return true;
            }
        }
    return found;
}

static enum outcome answer_service(struct zone_question *k, struct view_service *s)
{
    if (s->type == SERVICE_EXTERNAL_NAME) return answer_alias(k, s);
    if (k->q->type == DNS_SRV) {
        const struct str any = {0};
        if (s->type == SERVICE_HEADLESS)
            return answer_headless_ports(k, s, any, any) ? FOUND : NO_NAME;
        answer_ports(k, s, any, any);
        return FOUND;
    }
    if (s->type == SERVICE_HEADLESS) return answer_headless(k, s);
    for (int i = 0; i < 2; i++)
        if (wants_ip(k, s->spec.cluster_ips[i]))
            dns_answer_put_ip(k->a, DNS_ANSWER, NULL, DNS_TTL_S, s->spec.cluster_ips[i]);
    return FOUND;
}

static enum outcome answer_host(struct zone_question *k, struct view_service *s, struct str label)
{
    struct dns_host *h = dns_hosts_find(dns_hosts_of(s), label);
    if (!h) return NO_NAME;
    for (; h; h = h->same_name)
        if (wants_ip(k, h->ip)) dns_answer_put_ip(k->a, DNS_ANSWER, NULL, DNS_TTL_S, h->ip);
    return FOUND;
}

/* Answers a name under "svc". `labels` are the labels that precede "svc". */
static enum outcome answer_svc(struct zone_question *k, const struct str *labels, unsigned n)
{
    if (n == 0) return FOUND;
    if (n == 1) return view_find_namespace(k->zone->view, labels[0]) ? FOUND : NO_NAME;
    struct view_service *s = view_find_service(k->zone->view, labels[n - 1], labels[n - 2]);
    if (!s) return NO_NAME;
    if (n == 2) return answer_service(k, s);
    if (s->type == SERVICE_EXTERNAL_NAME || n > 4) return NO_NAME;
    if (n == 3) return labels[0].p[0] == '_' ? FOUND : answer_host(k, s, labels[0]);
    if (labels[0].p[0] != '_' || labels[1].p[0] != '_') return NO_NAME;
    struct str port = {labels[0].p + 1, labels[0].n - 1};
    struct str protocol = {labels[1].p + 1, labels[1].n - 1};
    bool found = s->type == SERVICE_HEADLESS ? answer_headless_ports(k, s, port, protocol)
                                             : answer_ports(k, s, port, protocol);
    return found ? FOUND : NO_NAME;
}

/* --- pods --- */

/* Parses an address from a label such as "10-1-2-3" or "fd00--5". */
static bool ip_from_label(struct str label, struct ip *out)
{
    char text[IP_TEXT];
    if (label.n >= sizeof text) return false;
    for (int v6 = 0; v6 < 2; v6++) {
        for (size_t i = 0; i < label.n; i++)
            text[i] = label.p[i] == '-' ? (v6 ? ':' : '.') : label.p[i];
        if (ip_parse((struct str){text, label.n}, out)) return true;
    }
    return false;
}

static enum outcome answer_pod(struct zone_question *k, const struct str *labels, unsigned n)
{
    struct ip ip;
    if (n == 0) return FOUND;
    if (n > 2 || !view_find_namespace(k->zone->view, labels[n - 1])) return NO_NAME;
    if (n == 1) return FOUND;
    if (!ip_from_label(labels[0], &ip)) return NO_NAME;
    if (wants_ip(k, ip)) dns_answer_put_ip(k->a, DNS_ANSWER, NULL, DNS_TTL_S, ip);
    return FOUND;
}

/* --- the whole zone --- */

static void put_authority(struct dns_answer *a, enum dns_section section,
                          const struct dns_name *domain)
{
    static const uint8_t times[20] = {0, 0, 0, 1, 0,    0,    0x1c, 0x20, 0, 0,
                                      7, 8, 0, 1, 0x51, 0x80, 0,    0,    0, DNS_TTL_S};
    struct dns_name server, mail;
    uint8_t data[2 * DNS_NAME_MAX + sizeof times];
    dns_name_from(STR("ns.dns." DNS_DOMAIN), &server);
    dns_name_from(STR("hostmaster." DNS_DOMAIN), &mail);
    memcpy(data, server.bytes, server.size);
    memcpy(data + server.size, mail.bytes, mail.size);
    memcpy(data + server.size + mail.size, times, sizeof times);
    dns_answer_put(a, section, domain, DNS_SOA, DNS_TTL_S, data,
                   (size_t)server.size + mail.size + sizeof times);
}

static enum outcome answer_version(struct zone_question *k)
{
    static const char text[] = "\5"
                               "1.1.0";
    if (wants(k, DNS_TXT))
        dns_answer_put(k->a, DNS_ANSWER, NULL, DNS_TXT, DNS_TTL_S, text, sizeof text - 1);
    return FOUND;
}

static enum outcome answer_name(struct zone_question *k, const struct str *labels, unsigned n)
{
    if (n == 0) {
        if (wants(k, DNS_SOA)) put_authority(k->a, DNS_ANSWER, NULL);
        return FOUND;
    }
    if (str_is(labels[n - 1], "svc")) return answer_svc(k, labels, n - 1);
    if (str_is(labels[n - 1], "pod")) return answer_pod(k, labels, n - 1);
    return n == 1 && str_is(labels[0], "dns-version") ? answer_version(k) : NO_NAME;
}

/* --- reverse lookups --- */

/* Parses the address from a name such as "4.3.2.1.in-addr.arpa", or from 32 hexadecimal digits followed by
 * "ip6.arpa". */
static bool ip_from_reverse(const struct str *labels, unsigned n, struct ip *out)
{
    *out = (struct ip){0};
    if (n == 6 && str_is(labels[4], "in-addr") && str_is(labels[5], "arpa")) {
        out->size = 4;
        for (unsigned i = 0; i < 4; i++) {
            uint64_t v;
            if (!str_to_u64(labels[3 - i], &v) || v > 255) return false;
            out->bytes[i] = (uint8_t)v;
        }
        return true;
    }
    if (n != 34 || !str_is(labels[32], "ip6") || !str_is(labels[33], "arpa")) return false;
    out->size = 16;
    for (unsigned i = 0; i < 32; i++) {
        int c = (unsigned char)labels[31 - i].p[0];
        if (labels[31 - i].n != 1 || !isxdigit(c)) return false;
        int digit = isdigit(c) ? c - '0' : tolower(c) - 'a' + 10;
        out->bytes[i / 2] = (uint8_t)(out->bytes[i / 2] << 4 | digit);
    }
    return true;
}

static bool name_of_ip(const struct dns_zone *z, struct ip ip, struct dns_name *out)
{
    const struct view_service *s = view_find_cluster_ip(z->view, ip);
    const struct dns_host *h = s ? NULL : map_get(&z->reverse, &ip, sizeof ip);
    if (s) service_name(s, out);
    if (h) host_name(h, out);
    return s || h;
}

/* --- questions --- */

static enum dns_zone_result ask_reverse(struct zone_question *k, const struct str *labels,
                                        unsigned n, struct str message, bool over_tcp,
                                        struct buf *out)
{
    struct dns_name name;
    struct ip ip;
    if (!ip_from_reverse(labels, n, &ip) || !name_of_ip(k->zone, ip, &name)) return ZONE_FOREIGN;
    dns_answer_begin(k->a, k->q, message, over_tcp, out);
    if (wants(k, DNS_PTR))
        dns_answer_put(k->a, DNS_ANSWER, NULL, DNS_PTR, DNS_TTL_S, name.bytes, name.size);
    dns_answer_end(k->a, DNS_OK, true);
    return ZONE_ANSWERED;
}

enum dns_zone_result dns_zone_resolve(struct dns_zone *z, const struct dns_question *q,
                                      struct str message, bool over_tcp, struct buf *out,
                                      struct dns_answer *a, struct dns_name *alias)
{
    struct str labels[DNS_LABELS_MAX], domain[DNS_LABELS_MAX];
    unsigned n = dns_name_labels(&q->name, labels), own = dns_name_labels(&z->domain, domain);
    struct zone_question k = {z, q, a, alias};
    bool ours = n >= own;
    for (unsigned i = 0; ours && i < own; i++) ours = str_eq(labels[n - own + i], domain[i]);
    if (!ours) return ask_reverse(&k, labels, n, message, over_tcp, out);
    dns_answer_begin(a, q, message, over_tcp, out);
    enum outcome outcome = answer_name(&k, labels, n - own);
    if (outcome == ALIASED) return ZONE_ALIAS;
    if (!a->counts[DNS_ANSWER] && !a->truncated) put_authority(a, DNS_AUTHORITY, &z->domain);
    dns_answer_end(a, outcome == NO_NAME ? DNS_NO_SUCH_NAME : DNS_OK, true);
    return ZONE_ANSWERED;
}
