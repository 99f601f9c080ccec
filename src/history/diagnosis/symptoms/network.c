/* Checks that NetworkPolicies still allow the connections from workloads to the Services that they name. */
#include "history/diagnosis/symptoms/finders.h"
#include "proto/object/object_fields.h"
#include "proto/scalar/address.h"

#include <stdio.h>

struct endpoint {
    struct mp pod; /* A pod or a pod template. MP_END stands for a pod without labels or ports. */
    struct str ns;
    struct timeline *workload; /* Its pods have the addresses. It may be NULL. */
};

static bool range_holds(struct mp cidr, struct ip ip)
{
    struct ip_range range;
    return ip_range_parse(mp_str(cidr), &range) && ip_range_contains(range, ip);
}

/* A block may hold any pod whose address is unknown. */
static bool block_holds(struct mp block, struct endpoint e)
{
    const struct object *pod =
        e.workload && e.workload->first_pod ? e.workload->first_pod->present : NULL;
    struct ip ip;
    if (!pod || !ip_parse(mp_str(status_path(pod->status, "podIP")), &ip)) return true;
    mp_path_each(it, block, "except")
        if (range_holds(it.value, ip)) return false;
    return range_holds(mp_get(block, "cidr"), ip);
}

static bool peer_matches(struct window *w, struct mp peer, struct str policy_ns,
                         struct endpoint other, uint64_t revision)
{
    struct mp pods = mp_get(peer, "podSelector"), namespaces = mp_get(peer, "namespaceSelector");
    const struct object *ns =
        timeline_at(w, window_timeline(w, kind_namespace, ALL_NAMESPACES, other.ns), revision);
    if (mp_get(peer, "ipBlock").type == MP_MAP) return block_holds(mp_get(peer, "ipBlock"), other);
    if (!other.ns.n) return false;
    if (pods.type == MP_MAP && !selector_selects(pods, other.pod)) return false;
    if (namespaces.type != MP_MAP) return str_eq(policy_ns, other.ns);
    return selector_selects(namespaces, object_root(ns));
}

/* Returns whether the rule's ports include one to which these ports of a Service send requests. */
static bool ports_match(struct mp ports, struct mp service_ports, struct mp server)
{
    mp_each(own, service_ports) {
        struct mp target = mp_get(own.value, "targetPort"), name = target;
        pod_each_port(p, server) {
            if (!port_is_target(p.value, target)) continue;
            name = mp_get(p.value, "name");
            target = mp_get(p.value, "containerPort");
        }
        int64_t number = mp_i64(target, value_int(own.value, "port", 0));
        mp_each(it, ports) {
            struct mp port = mp_get(it.value, "port");
            int64_t first = mp_i64(port, -1), last = value_int(it.value, "endPort", first);
            struct str protocol = value_str(it.value, "protocol"),
                       used = value_str(own.value, "protocol");
            if (protocol.n && used.n && !str_eq(protocol, used)) continue;
            if (port.type == MP_END || mp_same(port, name)) return true;
            if (number >= first && number <= last) return true;
        }
    }
    return !service_ports.count || !ports.count;
}

static bool side_allows(struct window *w, bool inward, struct endpoint own, struct endpoint other,
                        struct mp service_ports, uint64_t revision)
{
    struct mp server = inward ? own.pod : other.pod;
    bool isolated = false;
    window_each(t, w, kind_networkpolicy, own.ns) {
        struct mp spec = timeline_field(w, t, revision, "spec"), pods = mp_get(spec, "podSelector");
        if (!mp_list_has(mp_get(spec, "policyTypes"), inward ? STR("Ingress") : STR("Egress")) ||
            (pods.type == MP_MAP && !selector_selects(pods, own.pod)))
            continue;
        isolated = true;
        mp_path_each(it, spec, inward ? "ingress" : "egress") {
            struct mp peers = mp_get(it.value, inward ? "from" : "to");
            bool admits = peers.type != MP_ARRAY || !peers.count;
            for (struct mp_iter p = mp_items(peers); !admits && mp_iter_next(&p);)
                admits = peer_matches(w, p.value, own.ns, other, revision);
            if (admits && ports_match(mp_get(it.value, "ports"), service_ports, server))
                return true;
        }
    }
    return !isolated;
}

static bool policies_allow(struct window *w, struct endpoint client, struct endpoint server,
                           struct mp ports, uint64_t revision)
{
    return side_allows(w, true, server, client, ports, revision) &&
           side_allows(w, false, client, server, ports, revision);
}

/* Returns 1 if the client can reach a workload behind the Service, 0 if policies block all, and -1 if there is none. */
static int can_reach_ports(struct window *w, struct endpoint client, struct timeline *t,
                           struct mp ports, uint64_t revision)
{
    const struct object *service = timeline_at(w, t, revision);
    int result = -1;
    window_each_server(s, w, t, revision) {
        const struct endpoint server = {s->pod, t->ns, s->workload};
        if (policies_allow(w, client, server,
                           ports.count ? ports : object_field(service, "spec.ports"), revision))
            return 1;
        result = 0;
    }
    return result;
}

static int can_reach(struct window *w, struct endpoint client, struct timeline *t,
                     uint64_t revision)
{
    return can_reach_ports(w, client, t, (struct mp){0}, revision);
}

static bool connection_fails(struct symptom *out, struct timeline *subject, const char *text)
{
    out->reason = SYMPTOM_NETWORK;
    out->subject = subject;
    out->text = text;
    out->evidence = "the NetworkPolicies allowed the connection until this change";
    return true;
}

/* An endpoint without a namespace is the outside. Nothing says whether the pods need it. */
static bool loses_outside(struct window *w, struct endpoint old, struct endpoint new,
                          uint64_t before, uint64_t after, struct symptom *out)
{
    out->minor = true;
    return side_allows(w, false, old, (struct endpoint){0}, (struct mp){0}, before) &&
           !side_allows(w, false, new, (struct endpoint){0}, (struct mp){0}, after) &&
           connection_fails(out, new.workload, "can no longer reach addresses outside the cluster");
}

static bool check_client(struct symptoms *all, struct timeline *t, uint64_t before, uint64_t after,
                         struct symptom *out)
{
    struct window *w = all->window;
    struct endpoint old = {timeline_template(w, t, before), t->ns, t},
                    new = {timeline_template(w, t, after), t->ns, t};
    struct timelines named = all->logged;
    if (old.pod.type != MP_MAP || new.pod.type != MP_MAP) return false;
    if (!named.count) workload_add_services(w, t, after, false, &named);
    timelines_add(&out->affected, t);
    for (unsigned i = 0; i < named.count; i++) {
        if (service_selects(timeline_at(w, named.items[i], after), new.pod) ||
            can_reach(w, new, named.items[i], after) != 0 ||
            can_reach(w, old, named.items[i], before) != 1)
            continue;
        out->named = t;
        return connection_fails(out, named.items[i], "can no longer be reached by the pods of");
    }
    return !all->logged.count && loses_outside(w, old, new, before, after, out);
}

/* This symptom is minor, because blocking clients is the purpose of a policy. A pod without labels represents the
 * unknown clients. */
static bool check_server(struct symptoms *all, struct timeline *t, uint64_t before, uint64_t after,
                         struct symptom *out)
{
    const struct endpoint clients[] = {{.ns = t->ns}, {.ns = STR("kube-system")}};
    out->minor = true;
    for (size_t i = 0; i < COUNT_OF(clients); i++)
        if (can_reach(all->window, clients[i], t, after) == 0 &&
            can_reach(all->window, clients[i], t, before) == 1)
            return connection_fails(out, t, "accepts fewer clients than before");
    return false;
}

void find_blocked_connections(struct symptoms *all, struct timeline *t)
{
    struct window *w = all->window;
    struct timelines named = {0};
    bool is_client = kind_has_pods(t->kind) && timeline_workload(w, t) == t;
    bool fails = t == all->focus;
    for (size_t i = 0; is_client && i < all->count && !fails; i++)
        fails = all->items[i]->subject == t;
    if (is_client && fails) workload_add_services(w, t, w->end.revision, true, &named);
    if (!window_first(w, kind_networkpolicy, ALL_NAMESPACES)) return;
    if (is_client) check_changes(all, t, reason_rows[SYMPTOM_NETWORK].kinds, check_client);
    if (t->kind == kind_service) check_changes(all, t, "networkpolicies", check_server);
}

/* --- a pair of states --- */

/* Returns whether the text has the port after the Service's name or, unless `is_strict`, anywhere. */
static bool text_names_port(struct str text, struct str service, struct mp port, bool is_strict)
{
    char number[24];
    snprintf(number, sizeof number, ":%d", (int)value_int(port, "port", 0));
    for (struct str word; is_strict && text_next_word(&text, "-.:", &word);)
        if (str_ends(word, number) && text_names(word, service)) return true;
    return !is_strict && text_names(text, str_of(number + 1));
}

/* Returns whether the port of one version of a Service is in the other. Of a number with two protocols, the client may
 * need either. */
static bool port_is_shared(const struct object *own, const struct object *other, struct mp port)
{
    mp_path_each(it, object_root(own), "spec.ports")
        if (mp_same(mp_get(it.value, "port"), mp_get(port, "port")) &&
            service_find_port(other, it.value).type)
            return true;
    return mp_is(object_field(other, "spec.type"), "ExternalName");
}

/* Returns like can_reach, or NO_PORT. The client needs each port that it writes after the Service's name. If there is
 * none, it needs any port that its text has, or else any of the earlier ports, as the default of its protocol. */
enum { NO_PORT = -2 };
static int can_use(struct window *w, struct endpoint client, struct str text, struct timeline *t,
                   uint64_t revision, struct mp *lost)
{
    enum { STRICT, ANYWHERE, EARLIER, LEVELS };
    const struct object *service = timeline_at(w, t, revision),
                        *old = t->first ? t->first : service;
    bool has_policies = window_first(w, kind_networkpolicy, ALL_NAMESPACES) &&
                        !mp_bool(mp_path(client.pod, "spec.hostNetwork"), false);
    bool is_headless = mp_is(object_field(service, "spec.clusterIP"), "None"), is_found = false;
    int result = NO_PORT;
    for (int level = STRICT; level < LEVELS && !is_found; level++) {
        mp_path_each(it, object_root(old), "spec.ports") {
            if (level != EARLIER && !text_names_port(text, t->name, it.value, level == STRICT))
                continue;
            if (is_headless || port_is_shared(old, service, it.value)) continue;
            *lost = it.value;
            if (level == STRICT) return NO_PORT;
            is_found = true;
        }
        mp_path_each(it, object_root(service), "spec.ports") {
            bool is_old = port_is_shared(service, old, it.value),
                 has_new_protocol =
                     !is_old && service_has_port(old, value_int(it.value, "port", 0));
            if (level == EARLIER ? !is_old
                                 : has_new_protocol ||
                                       !text_names_port(text, t->name, it.value, level == STRICT))
                continue;
            doc_auto struct doc *port = record_doc(FIELD_ARRAY(NULL, FIELD_VALUE(NULL, it.value)));
            int own = has_policies ? can_reach_ports(w, client, t, doc_root(port), revision) : 1;
            if (level == STRICT && !own) return 0;
            if (own > result) result = own;
            is_found = true;
        }
    }
    return is_found ? result : 1;
}

/* A cluster without the Service kube-dns is assumed to have the usual pods for DNS, with addresses like the client's.
 * A rule for just the DNS port may lead to any address, such as that of a cache on the node. */
static bool can_resolve(struct window *w, struct endpoint client, uint64_t revision)
{
    doc_auto struct doc *usual =
        RECORD_DOC(FIELD_MAP("metadata", FIELD_MAP("labels", FIELD_TEXT("k8s-app", "kube-dns"))),
                   FIELD_ARRAY("dns", RECORD(FIELD_INT("port", 53), FIELD_TEXT("protocol", "UDP"))),
                   FIELD_ARRAY("other", RECORD(FIELD_INT("port", 1))));
    const struct endpoint server = {doc_root(usual), STR("kube-system"), client.workload},
                          outside = {0};
    struct mp dns = doc_path(usual, "dns");
    return mp_is(mp_path(client.pod, "spec.dnsPolicy"), "None") ||
           policies_allow(w, client, server, dns, revision) ||
           (side_allows(w, false, client, outside, dns, revision) &&
            !side_allows(w, false, client, outside, doc_path(usual, "other"), revision)) ||
           can_reach_ports(w, client, window_timeline(w, kind_service, server.ns, STR("kube-dns")),
                           dns, revision) == 1;
}

void compare_connections(struct symptoms *all, struct timeline *workload)
{
    struct window *w = all->window;
    const struct endpoint old = {timeline_template(w, workload, PAIR_BEFORE), workload->ns,
                                 workload},
                          new = {timeline_template(w, workload, PAIR_AFTER), workload->ns,
                                 workload};
    buf_auto struct buf text = BUF_INIT, earlier = BUF_INIT;
    struct timelines named = {0};
    bool needs_names = false;
    pod_put_text(w, new.pod, workload->ns, PAIR_AFTER, false, &text);
    pod_put_text(w, old.pod, workload->ns, PAIR_BEFORE, false, &earlier);
    text_add_services(w, buf_str(&text), workload->ns, false, &named);
    for (struct timeline **t = named.items; t < named.items + named.count; t++) {
        struct symptom s = {SYMPTOM_ROUTE, *t, .named = workload,
                            .text = "is deleted, but still named by"};
        if (service_selects((*t)->present, new.pod)) continue;
        needs_names = true;
        if (timeline_at(w, *t, PAIR_AFTER)) {
            struct mp lost = {0}, unused;
            int now = can_use(w, new, buf_str(&text), *t, PAIR_AFTER, &lost);
            if (now == 1 || now == -1 ||
                (workload->first && !can_use(w, old, buf_str(&earlier), *t, PAIR_BEFORE, &unused)))
                continue;
            s.text = window_printf(w, "loses its port %d/%.*s, which is used by",
                                   (int)value_int(lost, "port", 0), STR_ARGS(port_protocol(lost)));
            if (now)
                s.fields = PORT_FIELDS;
            else
                connection_fails(&s, *t, "cannot be reached by the pods of");
            window_each_server(server, w, *t, PAIR_AFTER)
                timelines_add(&s.affected, server->workload);
        }
        /* The symptom is minor if the connection cannot have been in use. */
        const struct object *endpoints =
            window_timeline(w, kind_endpoints, (*t)->ns, (*t)->name)->first;
        s.minor = !workload->first || (endpoints && !endpoints_count_ready(endpoints->body));
        symptoms_add(all, &s);
    }
    if (!workload->first || !window_first(w, kind_networkpolicy, ALL_NAMESPACES) ||
        mp_bool(mp_path(new.pod, "spec.hostNetwork"), false))
        return;
    struct symptom s = {SYMPTOM_NETWORK, workload,
                        .minor = !needs_names && !text_has(buf_str(&text), "://")};
    if (!can_resolve(w, new, PAIR_AFTER) && can_resolve(w, old, PAIR_BEFORE))
        s.text = "can no longer reach the cluster's DNS";
    else if (!loses_outside(w, old, new, PAIR_BEFORE, PAIR_AFTER, &s))
        return;
    symptoms_add(all, &s);
}

/* The clients of which a Service must keep at least one. A proxy is recognized by its name or namespace. */
enum audience { AUDIENCE_OUTSIDE, AUDIENCE_PROXIES, AUDIENCE_ANY, AUDIENCES };
#define PROXY_NAMES                                                                                \
    "ingress|gateway|ingressgateway|apigateway|eastwestgateway|kgateway|traefik|envoy|contour|"    \
    "haproxy|kong"

static bool audience_connects(struct symptoms *all, enum audience audience,
                              struct timeline *service, struct timeline *workload,
                              uint64_t revision)
{
    struct window *w = all->window;
    const struct endpoint server = {timeline_template(w, workload, revision), workload->ns,
                                    workload};
    struct mp spec = timeline_field(w, service, revision, "spec"), ports = mp_get(spec, "ports"),
              pod;
    if (side_allows(w, true, server, (struct endpoint){0}, ports, revision) &&
        (audience != AUDIENCE_PROXIES || revision == PAIR_AFTER))
        return true;
    if (audience == AUDIENCE_OUTSIDE) return false;
    /* Whoever could reach the previous Service can probably reach this one too. */
    struct timeline *last =
        audience == AUDIENCE_ANY && all->last_client != workload ? all->last_client : NULL;
    if (last && timeline_at(w, last, revision) &&
        side_allows(w, true, server,
                    (struct endpoint){timeline_template(w, last, revision), last->ns, last}, ports,
                    revision))
        return true;
    window_each(ns, w, kind_namespace, ALL_NAMESPACES)
        window_each_workload(t, pod, w, ns->name, revision) {
            bool belongs = audience == AUDIENCE_PROXIES
                               ? text_has(t->name, PROXY_NAMES) || text_has(t->ns, PROXY_NAMES)
                               : t != workload || mp_is(mp_get(spec, "clusterIP"), "None");
            if (!belongs ||
                !side_allows(w, true, server, (struct endpoint){pod, t->ns, t}, ports, revision))
                continue;
            all->last_client = t;
            return true;
        }
    return false;
}

void compare_clients(struct symptoms *all, struct timeline *service)
{
    static const char *const names[] = {"outside the cluster", "any ingress controller",
                                        "any existing workload"};
    struct window *w = all->window;
    struct symptom s = {.subject = service};
    bool applies[] = {
        text_has(mp_str(object_field(service->present, "spec.type")), "NodePort|LoadBalancer"),
        false, true};
    if (!service->first || !window_first(w, kind_networkpolicy, service->ns)) return;
    window_each(t, w, kind_ingress, service->ns) {
        struct timelines backends = {0};
        value_add_references(w, timeline_field(w, t, PAIR_AFTER, "spec"), t->ns, &backends);
        applies[AUDIENCE_PROXIES] |= timelines_have(&backends, service);
    }
    window_each_server(server, w, service, PAIR_AFTER) {
        struct timeline *t = server->workload;
        if (!t->first) continue;
        timelines_add(&s.affected, t);
        for (enum audience a = 0; a < AUDIENCES && !s.text; a++)
            if (applies[a] && !audience_connects(all, a, service, t, PAIR_AFTER) &&
                audience_connects(all, a, service, t, PAIR_BEFORE))
                connection_fails(
                    &s, service,
                    window_printf(w, "no longer accepts connections from %s", names[a]));
    }
    if (s.text || check_server(all, service, PAIR_BEFORE, PAIR_AFTER, &s)) symptoms_add(all, &s);
}
