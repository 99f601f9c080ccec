/* Decides commands for Services. A Service that stops being of type LoadBalancer loses the external addresses in its
 * status. Addresses and ports are allocated by admission, not here. */
#include "actors/objects/kinds/kinds_internal.h"
#include "proto/object/object_fields.h"

static bool is_load_balancer(const struct doc *body)
{
    return mp_is(doc_path(body, "spec.type"), "LoadBalancer");
}

static void clear_load_balancer(const struct actor *a, struct decision *out)
{
    if (mp_get(status_path(a->object->status, "loadBalancer"), "ingress").type == MP_END) return;
    struct doc *status =
        edit_field(status_doc(a->object->status), FIELD_MAP("loadBalancer", FIELD_NONE));
    object_decide_status(a, status, EVENT_STATUS, out);
}

void service_decide(struct world *w, const struct actor *a, const struct command *c, int64_t now_ms,
                    struct decision *out)
{
    object_decide(w, a, c, now_ms, out);
    bool updated = c->op == COMMAND_UPDATE && out->count && a->object &&
                   out->events[out->count - 1].type == EVENT_UPDATED;
    if (updated && is_load_balancer(a->object->body) && !is_load_balancer(out->events[0].body))
        clear_load_balancer(a, out);
}
