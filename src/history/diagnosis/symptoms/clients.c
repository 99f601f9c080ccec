/* Checks the client's end of its connections in a pair of states: its addresses and its DNS settings. */
#include "history/diagnosis/symptoms/symptom.h"
#include "history/diagnosis/window/addresses.h"
#include "proto/scalar/address.h"

#include <ctype.h>

enum { ADDRESSES_MAX = 256 };

struct client {
    struct window *window;
    struct timeline *workload;
    uint64_t revision;
    struct mp pod;
    struct buf text;
    struct named_address addresses[ADDRESSES_MAX];
    unsigned count;
};

static void client_read(struct client *c)
{
    c->pod = timeline_template(c->window, c->workload, c->revision);
    pod_put_settings(c->window, c->pod, c->workload->ns, c->revision, &c->text);
    struct address_search search = addresses_in(buf_str(&c->text));
    while (c->count < ADDRESSES_MAX && addresses_next(&search, &c->addresses[c->count])) c->count++;
}

/* --- addresses --- */

/* Returns the Service that the cluster's DNS would look up for the host, even if it is missing. Returns NULL for a
 * host outside the cluster. */
static struct timeline *client_resolve(const struct client *c, struct str host)
{
    struct window *w = c->window;
    struct timelines known = {0};
    char *lower = arena_text(w->arena, host);
    for (char *at = lower; *at; at++) *at = (char)tolower((unsigned char)*at);
    host = str_of(lower);
    struct str labels[4] = {0}, rest = host, ns = c->workload->ns;
    unsigned count = 0;
    uint64_t number;
    if (str_is(host, "localhost") || str_to_u64(host, &number) ||
        mp_has_text(mp_path(c->pod, "spec.hostAliases"), host))
        return NULL;
    while (count < COUNT_OF(labels) && str_split(&rest, '.', &labels[count])) count++;
    for (unsigned i = 2; i < count; i++)
        if (str_is(labels[i], "svc"))
            return window_timeline(w, kind_service, labels[i - 1], labels[i - 2]);
    if (count == 1) return window_timeline(w, kind_service, ns, host);
    text_add_services(w, host, ns, false, &known);
    if (known.count && count <= 3) return known.items[0];
    return count == 2 && window_timeline(w, kind_namespace, ALL_NAMESPACES, labels[1])->present
               ? window_timeline(w, kind_service, labels[1], labels[0])
               : NULL;
}

static bool client_reaches(const struct client *c, const struct named_address *a)
{
    struct timeline *t = client_resolve(c, a->host);
    const struct object *service = t ? timeline_at(c->window, t, c->revision) : NULL;
    return service && (!a->port || service_has_port(service, a->port) ||
                       mp_is(object_field(service, "spec.clusterIP"), "None"));
}

static bool client_has(const struct client *c, const struct named_address *a)
{
    for (const struct named_address *own = c->addresses; own < c->addresses + c->count; own++)
        if (own->port == a->port && str_eq(own->host, a->host) && str_eq(own->setting, a->setting))
            return true;
    return false;
}

static bool client_is_behind(const struct client *c, const struct timeline *service)
{
    return service_selects(service->present, c->pod);
}

/* Returns the working address whose place the new one takes, or NULL. A program that names its own Service probably
 * only announces it. */
static const struct named_address *client_find_replaced(const struct client *before,
                                                        const struct client *after,
                                                        const struct named_address *a)
{
    for (const struct named_address *old = before->addresses;
         old < before->addresses + before->count; old++)
        if (str_eq(old->setting, a->setting) && !client_has(after, old) &&
            client_reaches(before, old) &&
            !client_is_behind(before, client_resolve(before, old->host)))
            return old;
    return NULL;
}

static const char *address_text(struct window *w, const struct named_address *a)
{
    return window_printf(w, "%.*s%s%.0u", STR_ARGS(a->host), a->port ? ":" : "", a->port);
}

/* Returns what is wrong with an address that leads to no Service, but has replaced one that did, or NULL. */
static const char *client_doubt(const struct client *c, const struct named_address *old,
                                const struct named_address *a)
{
    struct ip ip;
    struct str was = old->host, is = a->host, was_name, is_name;
    bool is_alone = mp_path(c->pod, "spec.containers").count == 1 &&
                    !mp_path(c->pod, "spec.initContainers").count &&
                    !mp_bool(mp_path(c->pod, "spec.hostNetwork"), false);
    if (str_is(a->host, "localhost") || (ip_parse(a->host, &ip) && ip_is_loopback(ip)))
        return is_alone ? "connects to itself instead of" : NULL;
    str_split(&was, '.', &was_name);
    str_split(&is, '.', &is_name);
    return str_eq(was_name, is_name) && is.n && !memchr(is.p, '.', is.n)
               ? "names an unknown namespace for"
               : NULL;
}

static void client_check_address(struct symptoms *all, const struct client *before,
                                 const struct client *after, const struct named_address *a)
{
    struct window *w = all->window;
    /* A proxy's file may define a name of its own for its servers. */
    if (client_has(before, a) || client_reaches(after, a) ||
        text_names(buf_str(&after->text),
                   str_of(window_printf(w, "upstream %.*s", STR_ARGS(a->host)))))
        return;
    const struct named_address *old = client_find_replaced(before, after, a);
    struct symptom s = {SYMPTOM_ROUTE, after->workload, .named = client_resolve(after, a->host),
                        .fields = "env|args|command|data"};
    /* A bare word in the place of a URL or of HOST:PORT may be a value such as "none", and a further search domain may
     * resolve a short name. */
    s.minor = !old || !s.named || (old->port && !a->port && !memchr(a->host.p, '.', a->host.n)) ||
              (!s.named->present && mp_path(after->pod, "spec.dnsConfig.searches").count);
    if (!s.named) {
        if (!old || !(s.text = client_doubt(after, old, a))) return;
        s.named = client_resolve(before, old->host);
    } else if (timeline_at(w, s.named, PAIR_AFTER)) {
        s.text = "connects to a port that is missing from";
        if (!old && (!a->is_certain || client_is_behind(after, s.named))) return;
    } else {
        s.text = "connects to the missing";
        /* A deleted Service has a symptom of its own, and a short word that was never an address may be anything. */
        if (s.named->first || (!old && !text_has(a->host, ".svc"))) return;
    }
    s.message = str_of(window_printf(w, "%.*s%s%s%s%s", STR_ARGS(a->setting),
                                     a->setting.n ? " is " : "", address_text(w, a),
                                     old ? ", and was " : "", old ? address_text(w, old) : ""));
    symptoms_add(all, &s);
}

/* --- DNS settings --- */

enum resolver { RESOLVES_NONE, RESOLVES_UNKNOWN, RESOLVES_FULL_NAMES, RESOLVES_ALL };

/* A cache on the node forwards to the cluster's DNS, and has a link-local address. */
static enum resolver client_nameserver(const struct client *c, struct mp server)
{
    struct ip_range link_local;
    struct ip ip;
    bool is_dns_known = false;
    window_each(t, c->window, kind_service, ALL_NAMESPACES) {
        const struct object *service = timeline_at(c->window, t, c->revision);
        if (mp_list_has(object_field(service, "spec.clusterIPs"), mp_str(server)))
            return RESOLVES_ALL;
        is_dns_known |= service && str_is(t->ns, "kube-system");
    }
    if (ip_parse(mp_str(server), &ip) && ip_range_parse(STR("169.254.0.0/16"), &link_local) &&
        ip_range_contains(link_local, ip))
        return RESOLVES_ALL;
    return is_dns_known || !str_starts(mp_str(server), "10.") ? RESOLVES_NONE : RESOLVES_UNKNOWN;
}

/* The rules are those of getPodDNSType in the kubelet's pkg/kubelet/network/dns. */
static enum resolver client_resolver(const struct client *c, const char **why)
{
    struct mp spec = mp_get(c->pod, "spec"), policy = mp_get(spec, "dnsPolicy");
    *why = "its dnsPolicy is Default, which uses the DNS of the node";
    if (mp_is(policy, "Default")) return RESOLVES_NONE;
    *why = "with hostNetwork, only the policy ClusterFirstWithHostNet uses it";
    if (!mp_is(policy, "None"))
        return mp_bool(mp_get(spec, "hostNetwork"), false) &&
                       !mp_is(policy, "ClusterFirstWithHostNet")
                   ? RESOLVES_NONE
                   : RESOLVES_ALL;
    *why = "its dnsPolicy is None, and its first server is another one";
    enum resolver server = client_nameserver(c, mp_at(mp_path(spec, "dnsConfig.nameservers"), 0));
    if (server != RESOLVES_ALL) return server;
    *why = "its dnsPolicy is None, and it has no search domain for its namespace";
    return mp_has_text(mp_path(spec, "dnsConfig.searches"),
                       str_of(window_printf(c->window, "%.*s.svc.", STR_ARGS(c->workload->ns))))
               ? RESOLVES_ALL
               : RESOLVES_FULL_NAMES;
}

/* Returns a Service that the client names in a form that it can no longer resolve, or NULL. */
static struct timeline *client_find_unresolved(const struct client *c, enum resolver resolver)
{
    struct ip ip;
    for (const struct named_address *a = c->addresses; a < c->addresses + c->count; a++) {
        bool is_resolved = ip_parse(a->host, &ip) ||
                           (resolver == RESOLVES_FULL_NAMES && text_after(a->host, ".svc.").n);
        if (!is_resolved && client_reaches(c, a)) return client_resolve(c, a->host);
    }
    /* A variable of any name may hold nothing but the name of a Service. */
    pod_each_container(container, mp_get(c->pod, "spec"))
        mp_path_each(it, container.value, "env")
            window_each_named(t, c->window, value_str(it.value, "value"))
                if (t->kind == kind_service && str_eq(t->ns, c->workload->ns) && t->present &&
                    !client_is_behind(c, t))
                    return t;
    return NULL;
}

static void client_check_resolver(struct symptoms *all, const struct client *before,
                                  const struct client *after)
{
    const char *why;
    enum resolver was = before->pod.type ? client_resolver(before, &why) : RESOLVES_ALL,
                  is = client_resolver(after, &why);
    struct symptom s = {SYMPTOM_NETWORK, after->workload, .message = str_of(why),
                        .fields = "dnsPolicy|hostNetwork|dnsConfig"};
    if (is >= was || was < RESOLVES_FULL_NAMES) return;
    s.named = client_find_unresolved(after, is);
    if (!s.named && (!before->pod.type || is == RESOLVES_FULL_NAMES)) return;
    s.text = s.named ? "cannot resolve the name of" : "no longer uses the cluster's DNS";
    s.minor = !s.named || !before->pod.type || is == RESOLVES_UNKNOWN;
    symptoms_add(all, &s);
}

void compare_addresses(struct symptoms *all, struct timeline *workload)
{
    struct client before = {all->window, workload, .revision = PAIR_BEFORE},
                  after = {all->window, workload, .revision = PAIR_AFTER};
    client_read(&before);
    client_read(&after);
    for (unsigned i = 0; i < after.count; i++)
        client_check_address(all, &before, &after, &after.addresses[i]);
    client_check_resolver(all, &before, &after);
    buf_free(&before.text);
    buf_free(&after.text);
}
