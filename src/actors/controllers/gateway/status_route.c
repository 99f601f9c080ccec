#include "actors/controllers/gateway/gateway_internal.h"
#include "base/mem.h"
#include "proto/record/record.h"

static const struct object *gateway_of(const struct gateway_controller *c,
                                       const struct object *route, struct mp parent_ref)
{
    struct mp other = mp_get(parent_ref, "namespace");
    istr ns = other.type == MP_STR ? istr_find(other.s) : route->id->ns;
    const struct object *o = gateway_served(c, ns, mp_str(mp_get(parent_ref, "name")));
    return o && parent_ref_names_gateway(parent_ref, istr_str(route->id->ns), istr_str(ns),
                                         object_name(o))
               ? o
               : NULL;
}

static struct gateway_fault check_parent(const struct gateway_controller *c,
                                         const struct object *gateway, const struct object *route,
                                         struct mp parent_ref)
{
    struct gateway_listener *listeners = mem_alloc(GATEWAY_LISTENERS_MAX * sizeof *listeners);
    struct str ns = istr_str(gateway->id->ns);
    struct gateway_fault fault;
    unsigned count = gateway_listeners(&c->lookup, ns, doc_path(gateway->body, "spec"), listeners);
    gateway_attach(&c->lookup, ns, listeners, count, istr_str(route->id->ns),
                   doc_path(route->body, "spec"), parent_ref, &fault);
    mem_free(listeners);
    return fault;
}

static struct mp old_conditions(const struct object *route, struct mp parent_ref)
{
    struct mp parents = status_path(route->status, "parents");
    mp_each(it, parents)
        if (mp_is(mp_get(it.value, "controllerName"), GATEWAY_CONTROLLER) &&
            mp_same(mp_get(it.value, "parentRef"), parent_ref))
            return mp_get(it.value, "conditions");
    return (struct mp){0};
}

void gateway_route_status(struct gateway_controller *c, const struct object *route, int64_t now_s,
                          struct buf *out)
{
    struct mp spec = doc_path(route->body, "spec");
    struct gateway_fault values = route_check(spec);
    if (!values.reason) values = path_matches_check(c, route);
    struct gateway_fault refs = route_check_refs(&c->lookup, istr_str(route->id->ns), spec);
    record_list_auto struct record_list parents = {0};
    /* The entries that other controllers have written for their Gateways are preserved. */
    mp_each(it, status_path(route->status, "parents"))
        if (!mp_is(mp_get(it.value, "controllerName"), GATEWAY_CONTROLLER))
            record_list_add(&parents, FIELD_VALUE(NULL, it.value));
    mp_each(it, mp_get(spec, "parentRefs")) {
        const struct object *gateway = gateway_of(c, route, it.value);
        if (!gateway) continue;
        struct gateway_fault parent = check_parent(c, gateway, route, it.value);
        struct gateway_conditions conditions = {
            .object = route, .old = old_conditions(route, it.value), .now_s = now_s};
        conditions_add(&conditions, "Accepted", "Accepted", parent.reason ? &parent : &values);
        conditions_add(&conditions, "ResolvedRefs", "ResolvedRefs", &refs);
        record_list_add(&parents, RECORD(FIELD_VALUE("parentRef", it.value),
                                         FIELD_TEXT("controllerName", GATEWAY_CONTROLLER),
                                         FIELD_LIST("conditions", &conditions.list)));
        record_list_free(&conditions.list);
    }
    record_write(out, RECORD(FIELD_LIST("parents", &parents)));
}
