/* Validates a pod status that a kubelet or another client writes. */
#include "kube/validation/rules/rules_internal.h"

#include "base/map.h"
#include "base/mem.h"
#include "proto/object/restart_rules.h"
#include "proto/scalar/address.h"

static void status_addresses(struct checker *c, const struct check_scope *at, const char *field)
{
    struct mp list = check_get(at, field);
    struct ip first = {0}, second = {0};
    unsigned i = 0;
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it); i++) {
        struct str text = mp_str(mp_get(it.value, "ip"));
        const char *wrong = name_check_ip(text);
        struct ip ip;
        if (!wrong && i < 2 && ip_parse(text, &ip)) *(i ? &second : &first) = ip;
        if (!wrong) continue;
        mem_auto char *sub = mem_printf("%s[%u]", field, i);
        check_invalid_str(c, sub, text, wrong);
    }
    if (list.count > 2 || (first.size && first.size == second.size))
        check_invalid(c, field, list, "may specify no more than one IP for each IP family");
}

/* Returns whether a container that has terminated with this exit code may be restarted. */
static bool status_may_restart(struct mp container, struct mp pod_policy, int64_t exit_code)
{
    struct mp policy = mp_get(container, "restartPolicy");
    if (policy.type == MP_END) policy = pod_policy;
    return mp_is(policy, "Always") || (mp_is(policy, "OnFailure") && exit_code != 0) ||
           mp_get(container, "restartPolicyRules").count;
}

static void status_index(struct mp list, struct map *by_name)
{
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it);) {
        struct str name = mp_str(mp_get(it.value, "name"));
        if (name.n) map_put(by_name, name.p, name.n, (void *)it.value.raw.p);
    }
}

/* Returns the element of `list` that has this name, or MP_END. `by_name` is the index that status_index built for the
 * list. */
static struct mp status_find(struct mp list, const struct map *by_name, struct str name)
{
    const char *at = name.n ? map_get(by_name, name.p, name.n) : NULL;
    return at ? mp_read(at, (size_t)(list.raw.p + list.raw.n - at)) : (struct mp){0};
}

/* A terminated container that cannot be restarted must stay in the terminated state. */
static void status_transitions(struct checker *c, const struct check_scope *at, const char *field,
                               struct mp containers, struct mp pod_policy)
{
    struct mp now = check_get(at, field);
    struct map specs = {0}, statuses = {0};
    unsigned i = 0;
    if (c->is_report) return;
    status_index(containers, &specs);
    status_index(now, &statuses);
    for (struct mp_iter it = mp_items(mp_get(at->old, field)); mp_iter_next(&it); i++) {
        struct str name = mp_str(mp_get(it.value, "name"));
        struct mp ended = mp_path(it.value, "state.terminated");
        if (ended.type != MP_MAP) continue;
        struct mp status = status_find(now, &statuses, name);
        if (status.type != MP_MAP || mp_path(status, "state.terminated").type == MP_MAP ||
            status_may_restart(status_find(containers, &specs, name), pod_policy,
                               mp_i64(mp_get(ended, "exitCode"), 0)))
            continue;
        mem_auto char *sub = mem_printf("%s[%u].state", field, i);
        check_forbidden(c, sub, "may not be transitioned to non-terminated state");
    }
    map_free(&specs);
    map_free(&statuses);
}

static void status_nomination(struct checker *c, const struct check_scope *at, struct mp spec)
{
    struct mp node = check_get(at, "nominatedNodeName");
    if (check_empty(node) || mp_same(node, mp_get(at->old, "nominatedNodeName"))) return;
    const char *wrong = name_check_dns_subdomain(mp_str(node));
    if (wrong) check_invalid(c, "nominatedNodeName", node, wrong);
    if (!check_empty(mp_get(spec, "nodeName")))
        check_forbidden(c, "nominatedNodeName",
                        "may not be set on pods that are already bound to a node");
}

static void status_condition_types(struct checker *c, struct mp conditions)
{
    unsigned i = 0;
    for (struct mp_iter it = mp_items(conditions); mp_iter_next(&it); i++) {
        struct str type = mp_str(mp_get(it.value, "type"));
        const char *wrong = name_check_qualified(type);
        if (!wrong) continue;
        mem_auto char *sub = mem_printf("conditions[%u].Type", i);
        check_invalid_str(c, sub, type, wrong);
    }
}

static void status_resource_claims(struct checker *c, const struct check_scope *at, struct mp spec)
{
    struct mp list = check_get(at, "resourceClaimStatuses"),
              claims = mp_get(spec, "resourceClaims");
    struct map of_pod = {0}, seen = {0};
    unsigned i = 0;
    /* Earlier versions stored this field without checking it. */
    if (mp_same(list, mp_get(at->old, "resourceClaimStatuses"))) return;
    status_index(claims, &of_pod);
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it); i++) {
        struct str name = mp_str(mp_get(it.value, "name"));
        struct mp claim = mp_get(it.value, "resourceClaimName");
        const char *wrong = claim.type == MP_STR ? name_check_dns_subdomain(claim.s) : NULL;
        mem_auto char *sub = mem_printf("resourceClaimStatuses[%u].name", i);
        if (status_find(claims, &of_pod, name).type == MP_END)
            check_invalid_str(c, sub, name,
                              "must match the name of an entry in `spec.resourceClaims`");
        if (name.n && map_put(&seen, name.p, name.n, &seen)) check_duplicate(c, sub, name);
        mem_auto char *of_claim = mem_printf("resourceClaimStatuses[%u].resourceClaimName", i);
        if (wrong) check_invalid(c, of_claim, claim, wrong);
    }
    map_free(&of_pod);
    map_free(&seen);
}

static void status_request_mapping(struct checker *c, struct mp mapping, unsigned index,
                                   struct mp container)
{
    struct str resource = mp_str(mp_get(mapping, "resourceName")),
               request = mp_str(mp_get(mapping, "requestName"));
    mem_auto char *sub = mem_printf("extendedResourceClaimStatus.requestMappings[%u].%s", index,
                                    container.type == MP_END ? "containerName" : "resourceName");
    if (container.type == MP_END)
        check_invalid_str(
            c, sub, mp_str(mp_get(mapping, "containerName")),
            "must match the name of an entry in spec.initContainers.name or spec.containers.name");
    else if (mp_get_str(mp_path(container, "resources.requests"), resource).type == MP_END)
        check_invalid_str(c, sub, resource,
                          "must match the extended resource name of an entry in "
                          "spec.initContainers.resources.requests or "
                          "spec.containers.resources.requests");
    const char *wrong = name_check_dns_label(request);
    if (wrong) check_invalid_str(c, "extendedResourceClaimStatus.requestName", request, wrong);
}

static void status_extended_claim(struct checker *c, const struct check_scope *at, struct mp spec)
{
    struct mp status = check_get(at, "extendedResourceClaimStatus");
    /* Earlier versions stored this field without checking it. */
    if (status.type != MP_MAP || mp_same(status, mp_get(at->old, "extendedResourceClaimStatus")))
        return;
    struct mp list = mp_get(status, "requestMappings"), main = mp_get(spec, "containers"),
              init = mp_get(spec, "initContainers");
    struct map of_main = {0}, of_init = {0}, seen = {0};
    unsigned i = 0;
    status_index(main, &of_main);
    status_index(init, &of_init);
    if (!list.count)
        check_required(c, "extendedResourceClaimStatus.requestMappings",
                       "at least one request mapping is required");
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it); i++) {
        struct str name = mp_str(mp_get(it.value, "containerName"));
        struct mp container = status_find(main, &of_main, name);
        status_request_mapping(c, it.value, i,
                               container.type == MP_END ? status_find(init, &of_init, name)
                                                        : container);
        if (!map_put(&seen, it.value.raw.p, it.value.raw.n, &seen)) continue;
        mem_auto char *sub =
            mem_printf("extendedResourceClaimStatus.requestMappings[%u].containerName", i);
        check_duplicate(c, sub, name);
    }
    struct str claim = mp_str(mp_get(status, "resourceClaimName"));
    const char *wrong = name_check_dns_subdomain(claim);
    if (wrong) check_invalid_str(c, "extendedResourceClaimStatus.resourceClaimName", claim, wrong);
    map_free(&of_main);
    map_free(&of_init);
    map_free(&seen);
}

check_fn check_pod_status;
void check_pod_status(struct checker *c, const struct check_scope *at)
{
    if (!check_writes_status(c)) return;
    struct mp spec = check_get(at->outer, "spec"), policy = mp_get(spec, "restartPolicy");
    struct mp class = check_get(at, "qosClass"), old_class = mp_get(at->old, "qosClass");
    struct mp hosts = check_get(at, "hostIPs");
    struct str first_host = mp_str(mp_get(mp_at(hosts, 0), "ip"));
    status_condition_types(c, check_get(at, "conditions"));
    status_nomination(c, at, spec);
    if (!check_empty(class) && !check_empty(old_class) && !mp_same(class, old_class))
        check_invalid(c, "qosClass", class, "field is immutable");
    if (!restart_all_is_possible(spec)) {
        status_transitions(c, at, "containerStatuses", mp_get(spec, "containers"), policy);
        status_transitions(c, at, "initContainerStatuses", mp_get(spec, "initContainers"), policy);
    }
    status_transitions(c, at, "ephemeralContainerStatuses", (struct mp){0}, (struct mp){0});
    status_resource_claims(c, at, spec);
    status_extended_claim(c, at, spec);
    status_addresses(c, at, "podIPs");
    if (hosts.count && !str_eq(first_host, mp_str(check_get(at, "hostIP"))))
        check_invalid_str(c, "hostIPs[0].ip", first_host, "must be equal to `hostIP`");
    status_addresses(c, at, "hostIPs");
}
