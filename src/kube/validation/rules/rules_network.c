/* Validation rules for Ingresses, IngressClasses and NetworkPolicies. */
#include "kube/validation/rules/rules_internal.h"

#include "base/mem.h"
#include "proto/scalar/address.h"

#include <stdio.h>

check_fn check_ingress;
void check_ingress(struct checker *c, const struct check_scope *at)
{
    if (check_empty(check_get(at, "rules")) && check_empty(check_get(at, "defaultBackend")))
        check_invalid(c, "", at->object, "either `defaultBackend` or `rules` must be specified");
}

/* The kubernetes.io/ingress.class annotation is the legacy way to name the class. If a new Ingress also sets
 * ingressClassName, the two must match. */
check_fn check_ingress_class;
void check_ingress_class(struct checker *c, const struct check_scope *at)
{
    struct mp annotations = mp_get(check_get(at, "metadata"), "annotations");
    struct mp annotated = mp_get(annotations, "kubernetes.io/ingress.class");
    struct mp class = mp_get(check_get(at, "spec"), "ingressClassName");
    if (check_is_update(c) || annotated.type == MP_END || class.type == MP_END) return;
    if (!mp_same(annotated, class))
        check_invalid(c, "annotations.kubernetes.io/ingress.class", annotated,
                      "must match `ingressClassName` when both are specified");
}

check_fn check_ingress_controller;
void check_ingress_controller(struct checker *c, const struct check_scope *at)
{
    enum { CONTROLLER_MAX = 250 };
    if (check_empty(at->value)) return;
    check_max_length(c, "controller", at->value.s.n, CONTROLLER_MAX);
    check_domain_path(c, "controller", at->value);
}

check_fn check_ingress_parameters;
void check_ingress_parameters(struct checker *c, const struct check_scope *at)
{
    struct mp scope = check_get(at, "scope");
    bool has_namespace = check_get(at, "namespace").type != MP_END;
    if (mp_is(scope, "Namespace") && !has_namespace)
        check_required(c, "namespace", "`parameters.scope` is set to 'Namespace'");
    if (mp_is(scope, "Cluster") && has_namespace)
        check_forbidden(c, "namespace", "`parameters.scope` is set to 'Cluster'");
}

static void ingress_host(struct checker *c, const char *sub, struct mp host)
{
    struct str text = mp_str(host);
    if (str_starts(text, "*.")) text = (struct str){text.p + 2, text.n - 2};
    const char *wrong = name_check_dns_subdomain(text);
    if (wrong) check_invalid(c, sub, host, wrong);
}

check_fn check_ingress_rule;
void check_ingress_rule(struct checker *c, const struct check_scope *at)
{
    struct mp host = check_get(at, "host");
    if (!name_check_ip(mp_str(host)))
        check_invalid(c, "host", host, "must be a DNS name, not an IP address");
    else if (!check_empty(host))
        ingress_host(c, "host", host);
}

check_fn check_ingress_tls;
void check_ingress_tls(struct checker *c, const struct check_scope *at)
{
    unsigned i = 0;
    for (struct mp_iter it = mp_items(check_get(at, "hosts")); mp_iter_next(&it); i++) {
        char sub[24];
        snprintf(sub, sizeof sub, "hosts[%u]", i);
        ingress_host(c, sub, it.value);
    }
    struct mp secret = check_get(at, "secretName");
    const char *wrong =
        c->beta || check_empty(secret) ? NULL : name_check_dns_subdomain(mp_str(secret));
    if (wrong) check_invalid(c, "secretName", secret, wrong);
}

/* Rejects paths that different proxies could interpret differently. */
static void ingress_strict_path(struct checker *c, struct str path)
{
    static const char *const parts[] = {"//", "/./", "/../", "%2f", "%2F"};
    static const char *const ends[] = {"/..", "/."};
    char why[48];
    for (size_t i = 0; i < COUNT_OF(parts); i++) {
        if (!path.n || !memmem(path.p, path.n, parts[i], strlen(parts[i]))) continue;
        snprintf(why, sizeof why, "must not contain '%s'", parts[i]);
        check_invalid_str(c, "path", path, why);
    }
    for (size_t i = 0; i < COUNT_OF(ends); i++) {
        size_t n = strlen(ends[i]);
        if (path.n < n || memcmp(path.p + path.n - n, ends[i], n) != 0) continue;
        snprintf(why, sizeof why, "cannot end with '%s'", ends[i]);
        check_invalid_str(c, "path", path, why);
    }
}

/* Returns whether `at` is inside an Ingress rule with a wildcard host that was written through a beta version. The beta
 * versions do not validate the paths of such rules. */
static bool ingress_is_unchecked(const struct checker *c, const struct check_scope *at)
{
    while (at && strcmp(at->type->name, "networking.v1.IngressRule") != 0) at = at->outer;
    struct str host = at && c->beta ? mp_str(check_get(at, "host")) : (struct str){0};
    return host.n && memchr(host.p, '*', host.n);
}

check_fn check_ingress_path;
void check_ingress_path(struct checker *c, const struct check_scope *at)
{
    if (ingress_is_unchecked(c, at)) return;
    static const char *const types[] = {"Exact", "ImplementationSpecific", "Prefix", NULL};
    struct mp type = check_get(at, "pathType"), path = check_get(at, "path");
    bool is_strict = mp_is(type, "Exact") || mp_is(type, "Prefix");
    if (type.type == MP_END)
        check_required(c, "pathType", "pathType must be specified");
    else if (!is_strict && !mp_is(type, "ImplementationSpecific"))
        check_unsupported(c, "pathType", mp_str(type), types);
    if ((is_strict || mp_str(path).n) && !str_starts(mp_str(path), "/"))
        check_invalid_str(c, "path", mp_str(path), "must be an absolute path");
    else if (is_strict)
        ingress_strict_path(c, mp_str(path));
}

check_fn check_ingress_backend;
void check_ingress_backend(struct checker *c, const struct check_scope *at)
{
    struct mp service = check_get(at, "service"), resource = check_get(at, "resource");
    if (ingress_is_unchecked(c, at)) return;
    if (service.type == MP_END && resource.type == MP_END) {
        check_invalid_str(c, "", STR(""), "resource or service backend is required");
        return;
    }
    if (service.type != MP_END && resource.type != MP_END) {
        check_invalid(c, "", at->object, "cannot set both resource and service backends");
        return;
    }
    if (service.type != MP_MAP) return;
    struct mp name = mp_get(service, "name"), port = mp_get(service, "port");
    const char *wrong = check_empty(name) ? NULL : name_check_dns_label(mp_str(name));
    if (check_empty(name)) check_required(c, "service.name", NULL);
    if (wrong) check_invalid(c, "service.name", name, wrong);
    struct mp named = mp_get(port, "name"), number = mp_get(port, "number");
    int64_t n = mp_i64(number, 0);
    wrong = check_empty(named) ? NULL : name_check_port_name(mp_str(named));
    if (check_empty(named) && n == 0)
        check_required(c, "", "port name or number is required");
    else if (!check_empty(named) && n != 0)
        check_invalid_str(c, "", STR(""), "cannot set both port name & port number");
    else if (wrong)
        check_invalid(c, "service.port.name", named, wrong);
    else if (check_empty(named) && (n < 1 || n > 65535))
        check_invalid(c, "service.port.number", number, "must be between 1 and 65535, inclusive");
}

/* --- network policies --- */

check_fn check_ip_block;
void check_ip_block(struct checker *c, const struct check_scope *at)
{
    struct mp cidr = check_get(at, "cidr");
    struct ip_range block, except;
    if (check_empty(cidr)) return;
    const char *wrong = name_check_cidr(mp_str(cidr));
    if (wrong) check_invalid(c, "cidr", cidr, wrong);
    if (!ip_range_parse(mp_str(cidr), &block)) return;
    unsigned i = 0;
    for (struct mp_iter it = mp_items(check_get(at, "except")); mp_iter_next(&it); i++) {
        char sub[24];
        snprintf(sub, sizeof sub, "except[%u]", i);
        wrong = name_check_cidr(mp_str(it.value));
        if (wrong) check_invalid(c, sub, it.value, wrong);
        if (ip_range_parse(mp_str(it.value), &except) &&
            (except.bits <= block.bits || !ip_range_contains(block, except.first)))
            check_invalid(c, sub, it.value, "must be a strict subset of `cidr`");
    }
}

check_fn check_policy_peer;
void check_policy_peer(struct checker *c, const struct check_scope *at)
{
    bool block = check_get(at, "ipBlock").type != MP_END;
    bool others = check_get(at, "podSelector").type != MP_END ||
                  check_get(at, "namespaceSelector").type != MP_END;
    if (!block && !others)
        check_required(c, "", "must specify a peer");
    else if (block && others)
        check_forbidden(c, "", "may not specify both ipBlock and another peer");
}

check_fn check_policy_types;
void check_policy_types(struct checker *c, const struct check_scope *at)
{
    static const char *const types[] = {"Ingress", "Egress", NULL};
    unsigned i = 0;
    for (struct mp_iter it = mp_items(check_get(at, "policyTypes")); mp_iter_next(&it); i++) {
        char sub[24];
        snprintf(sub, sizeof sub, "policyTypes[%u]", i);
        if (!mp_is(it.value, "Ingress") && !mp_is(it.value, "Egress"))
            check_unsupported(c, sub, mp_str(it.value), types);
    }
    if (i > 2)
        check_invalid(c, "policyTypes", check_get(at, "policyTypes"),
                      "may not specify more than two policyTypes");
}

check_fn check_policy_port;
void check_policy_port(struct checker *c, const struct check_scope *at)
{
    enum { PORT_MAX = 65535 };
    struct mp port = check_get(at, "port"), end = check_get(at, "endPort");
    if (end.type != MP_INT) return;
    if (port.type == MP_END || port.type == MP_NIL)
        check_invalid(c, "endPort", end, "may not be specified when `port` is not specified");
    else if (port.type != MP_INT)
        check_invalid(c, "endPort", end, "may not be specified when `port` is non-numeric");
    else if (end.i < port.i)
        check_invalid(c, "endPort", end, "must be greater than or equal to `port`");
    else if (end.i > PORT_MAX)
        check_invalid(c, "endPort", end, "must be between 1 and 65535, inclusive");
}
