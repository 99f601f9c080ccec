/* Finds the HTTPRoutes that name a Service and the Gateways that name a Secret. The group and kind of a reference are
 * ignored, which at worst causes a needless reconciliation. */
#include "actors/controllers/gateway/gateway_internal.h"
#include "base/mem.h"

static char *target_key(const struct kind *kind, struct str ns, struct str name)
{
    return mem_printf("%s/%.*s/%.*s", kind->key, STR_ARGS(ns), STR_ARGS(name));
}

static void update_one(struct gateway_controller *c, const struct object *o,
                       const struct kind *kind, struct mp ref, int sign)
{
    if (ref.type != MP_MAP) return;
    struct str ns = mp_str(mp_get(ref, "namespace"));
    mem_auto char *key =
        target_key(kind, ns.n ? ns : istr_str(o->id->ns), mp_str(mp_get(ref, "name")));
    sorted_index_update(&c->references, c->reconciler.world, str_of(key), o, sign);
}

static void update_mirrors(struct gateway_controller *c, const struct object *route,
                           struct mp filters, int sign)
{
    mp_each(it, filters)
        update_one(c, route, kind_service, mp_path(it.value, "requestMirror.backendRef"), sign);
}

void references_update(struct gateway_controller *c, const struct object *o, int sign)
{
    mp_each(r, doc_path(o->body, "spec.rules")) {
        update_mirrors(c, o, mp_get(r.value, "filters"), sign);
        mp_each(b, mp_get(r.value, "backendRefs")) {
            update_one(c, o, kind_service, b.value, sign);
            update_mirrors(c, o, mp_get(b.value, "filters"), sign);
        }
    }
    mp_each(l, doc_path(o->body, "spec.listeners"))
        mp_each(it, mp_path(l.value, "tls.certificateRefs"))
            update_one(c, o, kind_secret, it.value, sign);
}

void references_queue(struct gateway_controller *c, const struct object *target, uint64_t cause)
{
    mem_auto char *key =
        target_key(target->id->kind, istr_str(target->id->ns), object_name(target));
    sorted_index_queue(&c->references, str_of(key), &c->reconciler.queue, cause);
}
