#include "kube/validation/rules/rules_internal.h"

#include "base/map.h"
#include "base/mem.h"

static void service_ports(struct checker *c, struct mp spec)
{
    struct mp ports = mp_get(spec, "ports"), type = mp_get(spec, "type");
    bool headless = mp_is(mp_get(spec, "clusterIP"), "None");
    if (check_empty(ports) && !headless && !mp_is(type, "ExternalName"))
        check_required(c, "ports", NULL);
    unsigned i = 0;
    for (struct mp_iter it = mp_items(ports); mp_iter_next(&it); i++) {
        mem_auto char *name = mem_printf("ports[%u].name", i);
        if (ports.count > 1 && check_empty(mp_get(it.value, "name"))) check_required(c, name, NULL);
        mem_auto char *node_port = mem_printf("ports[%u].nodePort", i);
        if (mp_is(type, "ClusterIP") && !check_empty(mp_get(it.value, "nodePort")))
            check_forbidden(c, node_port, "may not be used when `type` is 'ClusterIP'");
    }
}

/* The pair of node port and protocol must be unique. */
static void service_node_port_pairs(struct checker *c, struct mp ports)
{
    struct map seen = {0};
    unsigned i = 0;
    char *key;
    for (struct mp_iter it = mp_items(ports); mp_iter_next(&it); i++) {
        struct mp node_port = mp_get(it.value, "nodePort");
        struct str protocol = mp_str(mp_get(it.value, "protocol"));
        if (check_empty(node_port)) continue;
        key = mem_printf("%.*s/%lld", STR_ARGS(protocol), (long long)mp_i64(node_port, 0));
        if (!map_get(&seen, key, strlen(key))) {
            map_put(&seen, key, strlen(key), key);
            continue;
        }
        mem_free(key);
        mem_auto char *at = mem_printf("ports[%u].nodePort", i);
        check_add(c, "FieldValueDuplicate", at, "Duplicate value: %s",
                  check_format_value(c, node_port));
    }
    for (size_t k = 0; (key = map_next(&seen, &k));) mem_free(key);
    map_free(&seen);
}

/* The pair of port and protocol must be unique. */
static void service_port_pairs(struct checker *c, struct mp ports)
{
    struct map seen = {0};
    unsigned i = 0;
    char *key;
    for (struct mp_iter it = mp_items(ports); mp_iter_next(&it); i++) {
        struct str protocol = mp_str(mp_get(it.value, "protocol"));
        long long port = (long long)mp_i64(mp_get(it.value, "port"), 0);
        key = mem_printf("%.*s/%lld", STR_ARGS(protocol), port);
        if (!map_get(&seen, key, strlen(key))) {
            map_put(&seen, key, strlen(key), key);
            continue;
        }
        mem_free(key);
        mem_auto char *at = mem_printf("ports[%u]", i);
        check_add(c, "FieldValueDuplicate", at,
                  "Duplicate value: {\"Name\":\"\",\"Protocol\":\"%.*s\",\"AppProtocol\":null,"
                  "\"Port\":%lld,\"TargetPort\":0,\"NodePort\":0}",
                  STR_ARGS(protocol), port);
    }
    for (size_t k = 0; (key = map_next(&seen, &k));) mem_free(key);
    map_free(&seen);
}

static void service_headless(struct checker *c, const struct check_scope *at)
{
    struct mp type = check_get(at, "type");
    bool outside = mp_is(type, "NodePort") || mp_is(type, "LoadBalancer");
    if (!outside || !mp_is(check_get(at, "clusterIP"), "None")) return;
    mem_auto char *why = mem_printf("may not be set to 'None' for %.*s services",
                                    (int)mp_str(type).n, mp_str(type).p);
    check_invalid_str(c, "clusterIPs[0]", STR("None"), why);
}

/* Only a Service that is reachable from outside the cluster may set externalTrafficPolicy. */
static void service_traffic_policy(struct checker *c, const struct check_scope *at)
{
    static const char *const policies[] = {"Cluster", "Local", NULL};
    struct mp type = check_get(at, "type"), policy = check_get(at, "externalTrafficPolicy");
    bool outside = mp_is(type, "LoadBalancer") || mp_is(type, "NodePort") ||
                   (mp_is(type, "ClusterIP") && !check_empty(check_get(at, "externalIPs")));
    if (check_empty(policy)) return;
    if (!outside)
        check_invalid(c, "externalTrafficPolicy", policy,
                      "may only be set for externally-accessible services");
    else if (!check_among(mp_str(policy), policies))
        check_unsupported(c, "externalTrafficPolicy", mp_str(policy), policies);
}

static void service_health_port(struct checker *c, const struct check_scope *at)
{
    struct mp port = check_get(at, "healthCheckNodePort");
    struct mp had = mp_get(at->old, "healthCheckNodePort");
    bool local = mp_is(check_get(at, "type"), "LoadBalancer") &&
                 mp_is(check_get(at, "externalTrafficPolicy"), "Local");
    const char *wrong = NULL;
    if (check_empty(port)) return;
    if (!local)
        wrong =
            "may only be set when `type` is 'LoadBalancer' and `externalTrafficPolicy` is 'Local'";
    else if (mp_i64(port, 0) < 0 || mp_i64(port, 0) > UINT16_MAX)
        wrong = "must be between 1 and 65535, inclusive";
    else if (!check_empty(had) && !mp_same(had, port))
        wrong = "cannot change healthCheckNodePort on loadBalancer service with "
                "externalTraffic=Local during update";
    if (wrong) check_invalid(c, "healthCheckNodePort", port, wrong);
}

/* Two different annotations enable topology-aware routing. If both are set, they must have the same value. */
check_fn check_service;
void check_service(struct checker *c, const struct check_scope *at)
{
    struct mp annotations = mp_get(check_get(at, "metadata"), "annotations");
    struct mp mode = mp_get(annotations, "service.kubernetes.io/topology-mode");
    struct mp hints = mp_get(annotations, "service.kubernetes.io/topology-aware-hints");
    if (mode.type != MP_END && hints.type != MP_END && !mp_same(mode, hints))
        check_invalid(c, "metadata.annotations[service.kubernetes.io/topology-mode]", mode,
                      "must match annotations[service.kubernetes.io/topology-aware-hints] when "
                      "both are specified");
}

check_fn check_service_spec;
void check_service_spec(struct checker *c, const struct check_scope *at)
{
    struct str name = mp_str(check_get(at, "externalName"));
    service_ports(c, at->object);
    service_port_pairs(c, check_get(at, "ports"));
    service_node_port_pairs(c, check_get(at, "ports"));
    check_service_addresses(c, at);
    service_traffic_policy(c, at);
    service_health_port(c, at);
    service_headless(c, at);
    if (!mp_is(check_get(at, "type"), "ExternalName")) return;
    if (str_ends(name, ".")) name.n--; /* A fully qualified DNS name may end with a dot. */
    const char *wrong = name_check_dns_subdomain(name);
    if (!name.n)
        check_required(c, "externalName", NULL);
    else if (wrong)
        check_invalid_str(c, "externalName", name, wrong);
}
