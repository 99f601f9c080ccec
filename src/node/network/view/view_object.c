#include "node/network/view/view_object.h"

#include <stdio.h>

static struct view_object object_of(enum network_type type, istr ns, const char *name,
                                    const struct network_origin *origin)
{
    struct view_object o = {.type = type, .ns = ns, .origin = *origin};
    snprintf(o.name, sizeof o.name, "%s", name);
    return o;
}

struct view_object view_object_of(const struct view_entry *e)
{
    if (e->type == NETWORK_POLICY) {
        const struct view_policy *policy = (const struct view_policy *)e;
        return object_of(e->type, policy->ns, policy->name, &policy->origin);
    }
    if (e->type == NETWORK_INGRESS) {
        const struct view_ingress *ingress = (const struct view_ingress *)e;
        return object_of(e->type, ingress->ns, ingress->name, &ingress->origin);
    }
    const struct view_gateway *other = (const struct view_gateway *)e;
    return object_of(e->type, other->ns, other->name, &other->origin);
}

const char *view_object_kind(const struct view_object *o)
{
    static const char *const kinds[NETWORK_TYPES] = {[NETWORK_POLICY] = "NetworkPolicy",
                                                     [NETWORK_INGRESS] = "Ingress",
                                                     [NETWORK_GATEWAY] = "Gateway",
                                                     [NETWORK_ROUTE] = "HTTPRoute"};
    return kinds[o->type];
}

const char *view_object_api_version(const struct view_object *o)
{
    return o->type > NETWORK_REVISION ? "gateway.networking.k8s.io/v1" : "networking.k8s.io/v1";
}

bool view_object_same(const struct view_object *a, const struct view_object *b)
{
    return a->type == b->type && a->ns == b->ns && strcmp(a->name, b->name) == 0;
}

int view_object_compare_age(const struct view_object *a, const struct view_object *b)
{
    int order = network_origin_compare(&a->origin, &b->origin);
    if (!order) order = strcmp(a->ns, b->ns);
    if (!order) order = strcmp(a->name, b->name);
    return order ? order : (int)a->type - (int)b->type;
}
