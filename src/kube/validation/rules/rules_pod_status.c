/* Validates a pod status that a kubelet or another client writes. */
#include "kube/validation/rules/rules_internal.h"

#include "base/map.h"
#include "base/mem.h"
#include "proto/object/restart_rules.h"
#include "proto/scalar/address.h"

enum { REPORTS_MATCHED = 64 };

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

/* Returns whether a container that has terminated with this exit code may be restarted. `spec` is MP_END for an
 * ephemeral container. */
static bool status_may_restart(struct mp container, struct mp spec, int64_t exit_code)
{
    return spec.type == MP_MAP &&
           restart_action(restart_policy_of(container, spec),
                          mp_get(container, "restartPolicyRules"), exit_code) != ON_EXIT_STAY;
}

static void status_index(struct mp list, struct map *by_name)
{
    mp_each(it, list) {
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
                               struct mp containers, struct mp spec)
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
            status_may_restart(status_find(containers, &specs, name), spec,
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

/* Returns whether the container has the resource or the claim under whose name a status reports devices. */
static bool has_devices_named(struct mp container, struct str name)
{
    static const char prefix[] = "claim:";
    if (!str_starts(name, prefix))
        return mp_get_str(mp_path(container, "resources.requests"), name).type != MP_END;
    struct str request = {name.p + strlen(prefix), name.n - strlen(prefix)}, claim = {0};
    str_split(&request, '/', &claim);
    mp_each(it, mp_path(container, "resources.claims"))
        if (str_eq(mp_str(mp_get(it.value, "name")), claim) &&
            str_eq(mp_str(mp_get(it.value, "request")), request))
            return true;
    return false;
}

static void status_devices(struct checker *c, struct mp reported, struct mp container)
{
    enum { MESSAGE_MAX = 1024 };
    static const char *const states[] = {"Healthy", "Unhealthy", "Unknown", NULL};
    struct mp name = mp_get(reported, "name"), devices = mp_get(reported, "resources");
    unsigned i = 0;
    if (container.type == MP_MAP && !has_devices_named(container, mp_str(name)))
        check_invalid(c, "name", name,
                      "must match one of the container's resource requests, or one of its claims "
                      "as 'claim:NAME' or 'claim:NAME/REQUEST'");
    check_unique(c, "resources", devices, "resourceID");
    for (struct mp_iter it = mp_items(devices); mp_iter_next(&it); i++) {
        struct str health = mp_str(mp_get(it.value, "health"));
        struct mp message = mp_get(it.value, "message");
        size_t mark = path_field(&c->path, STR("resources"));
        path_index(&c->path, i);
        if (!check_among(health, states)) check_unsupported(c, "health", health, states);
        if (mp_is(message, "")) check_required(c, "message", "must be non-empty if specified");
        check_max_length(c, "message", mp_str(message).n, MESSAGE_MAX);
        path_cut(&c->path, mark);
    }
}

/* Checks the users and devices in the statuses of one list of containers. `list` is NULL for ephemeral containers. An
 * agent's report is exempt, because one odd device must not keep the state of the pod from being stored. */
static void status_containers(struct checker *c, const struct check_scope *at, const char *field,
                              const char *list)
{
    if (c->is_report) return;
    struct mp spec = check_get(at->outer, "spec"),
              containers = list ? mp_get(spec, list) : (struct mp){0};
    bool is_windows = mp_is(mp_path(spec, "os.name"), "windows");
    struct map by_name = {0};
    unsigned i = 0;
    status_index(containers, &by_name);
    for (struct mp_iter it = mp_items(check_get(at, field)); mp_iter_next(&it); i++) {
        struct mp reports = mp_get(it.value, "allocatedResourcesStatus");
        struct mp container = status_find(containers, &by_name, mp_str(mp_get(it.value, "name")));
        size_t mark = path_field(&c->path, str_of(field));
        path_index(&c->path, i);
        if (is_windows && mp_path(it.value, "user.linux").type != MP_END)
            check_forbidden(c, "user.linux", "cannot be set for a windows pod");
        path_field(&c->path, STR("allocatedResourcesStatus"));
        if (!list && reports.count)
            check_forbidden(c, "", "must not be specified in container status");
        unsigned k = 0;
        for (struct mp_iter one = mp_items(reports); list && mp_iter_next(&one); k++) {
            size_t inner = path_index(&c->path, k);
            /* Each name is searched for in the container, so only a bounded number of them is. */
            status_devices(c, one.value, k < REPORTS_MATCHED ? container : (struct mp){0});
            path_cut(&c->path, inner);
        }
        path_cut(&c->path, mark);
    }
    map_free(&by_name);
}

check_fn check_pod_status;
void check_pod_status(struct checker *c, const struct check_scope *at)
{
    if (!check_writes_status(c)) return;
    struct mp spec = check_get(at->outer, "spec");
    struct mp class = check_get(at, "qosClass"), old_class = mp_get(at->old, "qosClass");
    struct mp hosts = check_get(at, "hostIPs");
    struct str first_host = mp_str(mp_get(mp_at(hosts, 0), "ip"));
    status_condition_types(c, check_get(at, "conditions"));
    status_nomination(c, at, spec);
    if (!check_empty(class) && !check_empty(old_class) && !mp_same(class, old_class))
        check_invalid(c, "qosClass", class, "field is immutable");
    if (!restart_all_is_possible(spec)) {
        status_transitions(c, at, "containerStatuses", mp_get(spec, "containers"), spec);
        status_transitions(c, at, "initContainerStatuses", mp_get(spec, "initContainers"), spec);
    }
    status_transitions(c, at, "ephemeralContainerStatuses", (struct mp){0}, (struct mp){0});
    status_containers(c, at, "containerStatuses", "containers");
    status_containers(c, at, "initContainerStatuses", "initContainers");
    status_containers(c, at, "ephemeralContainerStatuses", NULL);
    status_resource_claims(c, at, spec);
    status_extended_claim(c, at, spec);
    status_addresses(c, at, "podIPs");
    if (hosts.count && !str_eq(first_host, mp_str(check_get(at, "hostIP"))))
        check_invalid_str(c, "hostIPs[0].ip", first_host, "must be equal to `hostIP`");
    status_addresses(c, at, "hostIPs");
}
