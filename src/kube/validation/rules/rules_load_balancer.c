/* Validation rules for Services of type LoadBalancer, and for the load balancer addresses in a status. */
#include "kube/validation/rules/rules_internal.h"

#include "base/mem.h"
#include "base/text_file.h"
#include "proto/object/service_annotations.h"
#include "proto/scalar/address.h"

#define ONLY_BALANCERS "may only be used when `type` is 'LoadBalancer'"

static bool is_balancer(struct mp spec)
{
    return mp_is(mp_get(spec, "type"), "LoadBalancer");
}

/* Checks one source range, which is a CIDR that may be surrounded by spaces. */
static void balancer_range(struct checker *c, const char *sub, struct str range)
{
    const char *wrong = name_check_cidr(text_trim(range));
    if (wrong) check_invalid_str(c, sub, text_trim(range), wrong);
}

static void balancer_ranges(struct checker *c, struct mp spec, struct mp ranges)
{
    unsigned i = 0;
    if (!is_balancer(spec)) check_forbidden(c, "spec.LoadBalancerSourceRanges", ONLY_BALANCERS);
    for (struct mp_iter it = mp_items(ranges); mp_iter_next(&it); i++) {
        mem_auto char *sub = mem_printf("spec.LoadBalancerSourceRanges[%u]", i);
        balancer_range(c, sub, mp_str(it.value));
    }
}

/* Checks the legacy annotation for source ranges, which applies only if spec.loadBalancerSourceRanges is empty. */
static void balancer_annotated_ranges(struct checker *c, struct mp spec, struct mp annotation)
{
    static const char sub[] = "metadata.annotations[" SOURCE_RANGES_ANNOTATION "]";
    if (annotation.type != MP_STR) return;
    struct str rest = text_trim(annotation.s), range;
    if (!is_balancer(spec)) check_forbidden(c, sub, ONLY_BALANCERS);
    if (!rest.n) return;
    while (str_split(&rest, ',', &range)) balancer_range(c, sub, range);
}

static void balancer_class(struct checker *c, struct mp spec, struct mp old)
{
    static const char sub[] = "spec.loadBalancerClass";
    struct mp class = mp_get(spec, "loadBalancerClass"), before = mp_get(old, "loadBalancerClass");
    bool changes = class.type != before.type || !str_eq(mp_str(class), mp_str(before));
    if (is_balancer(spec) && is_balancer(old) && changes)
        check_add(c, "FieldValueInvalid", sub, "Invalid value: %s: may not change once set",
                  class.type == MP_END ? "null" : check_format_value(c, class));
    if (class.type == MP_END) return;
    const char *wrong = name_check_qualified(mp_str(class));
    if (!is_balancer(spec))
        check_forbidden(c, sub, ONLY_BALANCERS);
    else if (wrong)
        check_invalid(c, sub, class, wrong);
}

check_fn check_load_balancer;
void check_load_balancer(struct checker *c, const struct check_scope *at)
{
    struct mp spec = check_get(at, "spec"), ranges = mp_get(spec, "loadBalancerSourceRanges");
    struct mp annotations = mp_get(check_get(at, "metadata"), "annotations");
    if (ranges.count)
        balancer_ranges(c, spec, ranges);
    else
        balancer_annotated_ranges(c, spec, mp_get(annotations, SOURCE_RANGES_ANNOTATION));
    if (!is_balancer(spec) && mp_get(spec, "allocateLoadBalancerNodePorts").type != MP_END)
        check_forbidden(c, "spec.allocateLoadBalancerNodePorts", ONLY_BALANCERS);
    balancer_class(c, spec, mp_get(at->old, "spec"));
    if (check_writes_status(c) && !is_balancer(spec) &&
        mp_path(at->object, "status.loadBalancer.ingress").count)
        check_forbidden(c, "status.loadBalancer.ingress",
                        "may only be used when `spec.type` is 'LoadBalancer'");
}

/* Checks one entry of status.loadBalancer.ingress in a Service or an Ingress. */
check_fn check_load_balancer_address;
void check_load_balancer_address(struct checker *c, const struct check_scope *at)
{
    struct mp host = check_get(at, "hostname");
    struct ip ip;
    if (ip_parse(mp_str(host), &ip))
        check_invalid(c, "hostname", host, "must be a DNS name, not an IP address");
    if (check_empty(check_get(at, "ip")) && check_get(at, "ipMode").type != MP_END)
        check_forbidden(c, "ipMode", "may not be specified when `ip` is not set");
}
