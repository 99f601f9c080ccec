#include "actors/controllers/gateway/gateway_internal.h"
#include "base/mem.h"
#include "proto/object/named.h"
#include "proto/record/record.h"

struct gateway_summary {
    struct gateway_listener listeners[GATEWAY_LISTENERS_MAX];
    const uint32_t *routes; /* The number of routes attached to each listener. */
    unsigned count, good, served;
};

/* --- listeners --- */

static struct gateway_summary *summarize(struct gateway_controller *c, const struct object *gateway)
{
    struct gateway_summary *s = mem_new(struct gateway_summary);
    s->count = gateway_listeners(&c->lookup, istr_str(gateway->id->ns),
                                 doc_path(gateway->body, "spec"), s->listeners);
    for (unsigned i = 0; i < s->count; i++) {
        const struct gateway_listener *l = &s->listeners[i];
        s->good += !l->accepted.reason && !l->conflict.reason;
        s->served += listener_is_served(l);
    }
    s->routes = attachments_by_listener(c, gateway);
    return s;
}

/* Conflicted is the only condition that is False in the healthy case, so the fault is inverted for conditions_add. */
static void add_conflict(struct gateway_conditions *c, const struct gateway_fault *conflict)
{
    struct gateway_fault none = {"NoConflicts", "", {0}};
    if (conflict->reason)
        conditions_add(c, "Conflicted", conflict->reason,
                       &(struct gateway_fault){.text = conflict->text});
    else
        conditions_add(c, "Conflicted", NULL, &none);
}

static void add_listener(struct record_list *listeners, const struct object *gateway,
                         const struct gateway_listener *l, uint32_t routes, bool has_port,
                         int64_t now_s)
{
    struct mp old = named_item(status_path(gateway->status, "listeners"), l->name);
    struct gateway_conditions c = {
        .object = gateway, .old = mp_get(old, "conditions"), .now_s = now_s};
    struct gateway_fault programmed = {0};
    if (!listener_is_served(l))
        programmed = (struct gateway_fault){"Invalid", "see the other conditions", {0}};
    else if (!has_port)
        programmed = (struct gateway_fault){
            "Pending", "the Gateway's Service does not have this port yet; see its Events", {0}};
    conditions_add(&c, "Accepted", "Accepted", l->accepted.reason ? &l->accepted : &l->conflict);
    add_conflict(&c, &l->conflict);
    conditions_add(&c, "ResolvedRefs", "ResolvedRefs", &l->refs);
    conditions_add(&c, "Programmed", "Programmed", &programmed);
    struct record_field kind =
        RECORD(FIELD_TEXT("group", GATEWAY_GROUP), FIELD_TEXT("kind", "HTTPRoute"));
    record_list_add(listeners,
                    RECORD(FIELD_TEXT("name", l->name),
                           FIELD_ARRAY("supportedKinds", FIELD_IF(l->takes_routes, kind)),
                           FIELD_INT("attachedRoutes", routes), FIELD_LIST("conditions", &c.list)));
    record_list_free(&c.list);
}

/* --- addresses --- */

static bool is_among(struct str text, const struct str *texts, uint32_t count)
{
    uint32_t i = 0;
    while (i < count && !str_eq(texts[i], text)) i++;
    return i < count;
}

/* Returns the reason why the addresses that the Gateway requests cannot be used, or an empty fault if they can. `texts`
 * holds the available addresses. Sets *unsupported if the reason is an address type other than IPAddress. */
static struct gateway_fault check_addresses(struct mp wanted, const struct str *texts,
                                            uint32_t count, bool own, bool *unsupported)
{
    mp_each(it, wanted) {
        struct mp type = mp_get(it.value, "type");
        struct str value = mp_str(mp_get(it.value, "value"));
        *unsupported = type.type == MP_STR && !mp_is(type, "IPAddress");
        if (*unsupported)
            return (struct gateway_fault){"UnsupportedAddress",
                                          "addresses must be of type IPAddress, not", type.s};
        if (value.n && !is_among(value, texts, count))
            return (struct gateway_fault){"AddressNotUsable",
                                          own ? "the Gateway's Service did not get the address"
                                              : "no ingress node has the address",
                                          value};
    }
    return (struct gateway_fault){0};
}

/* Lists the available addresses that the Gateway requests, or all of them if it requests none, up to a limit of 16. */
static void list_addresses(struct record_list *out, struct mp wanted, const struct str *texts,
                           uint32_t count)
{
    uint32_t named = 0;
    mp_each(it, wanted) named += mp_str(mp_get(it.value, "value")).n > 0;
    for (uint32_t i = 0; i < count && out->count < 16; i++) {
        bool asked = !named;
        for (struct mp_iter it = mp_items(wanted); !asked && mp_iter_next(&it);)
            asked = str_eq(mp_str(mp_get(it.value, "value")), texts[i]);
        if (asked)
            record_list_add(out,
                            RECORD(FIELD_TEXT("type", "IPAddress"), FIELD_TEXT("value", texts[i])));
    }
}

/* --- the complete status --- */

static void add_conditions(struct gateway_conditions *c, const struct gateway_summary *s,
                           struct gateway_fault accepted, struct gateway_fault programmed)
{
    const char *good = "Accepted";
    struct gateway_fault listeners = {
        "ListenersNotValid", "no listener can be served; see their conditions", {0}};
    if (!accepted.reason && !s->good) accepted = listeners;
    if (!accepted.reason && s->good < s->count) {
        good = "ListenersNotValid";
        accepted.text = "some listeners are not served; see their conditions";
    }
    if (!programmed.reason && (accepted.reason || !s->served))
        programmed = (struct gateway_fault){
            "Invalid", "no listener can be served; see their conditions", {0}};
    conditions_add(c, "Accepted", good, &accepted);
    conditions_add(c, "Programmed", "Programmed", &programmed);
}

void gateway_status(struct gateway_controller *c, const struct object *gateway, struct str invalid,
                    int64_t now_s, struct buf *out)
{
    uint32_t count = 0;
    bool unsupported = false, own = own_address_is_wanted(c, gateway);
    char service[GATEWAY_SERVICE_NAME];
    struct str *texts =
        own ? own_address_list(c, gateway, &count) : proxy_nodes_addresses(&c->proxies, &count);
    struct mp spec = doc_path(gateway->body, "spec"), wanted = mp_get(spec, "addresses");
    struct gateway_summary *s = summarize(c, gateway);
    struct gateway_fault accepted = gateway_check(spec);
    struct gateway_fault programmed = check_addresses(wanted, texts, count, own, &unsupported);
    if (unsupported && !accepted.reason) accepted = programmed;
    if (own && !count && !programmed.reason)
        programmed = (struct gateway_fault){
            "AddressNotAssigned",
            "no address has been assigned yet; see the Events of this Gateway and of the Service",
            gateway_service_name(&gateway->id->uid, service)};
    if (invalid.n)
        programmed = (struct gateway_fault){"Invalid", "cannot write its Service:", invalid};
    if (!(own ? c->proxies.nodes.count : count) && !unsupported)
        programmed = (struct gateway_fault){"AddressNotAssigned",
                                            "no ready node is a proxy; run kubectl label node NAME "
                                            "node-restriction.kubernetes.io/ingress=true",
                                            {0}};
    struct gateway_conditions conditions = {
        .object = gateway, .old = status_path(gateway->status, "conditions"), .now_s = now_s};
    record_list_auto struct record_list addresses = {0}, listeners = {0};
    list_addresses(&addresses, wanted, texts, count);
    add_conditions(&conditions, s, accepted, programmed);
    for (unsigned i = 0; i < s->count; i++)
        add_listener(&listeners, gateway, &s->listeners[i], s->routes[i],
                     !own || own_address_has_port(c, gateway, s->listeners[i].port), now_s);
    record_write(out, RECORD(FIELD_LIST("addresses", &addresses),
                             FIELD_LIST("conditions", &conditions.list),
                             FIELD_LIST("listeners", &listeners)));
    record_list_free(&conditions.list);
    mem_free(s);
    mem_free(texts);
}
