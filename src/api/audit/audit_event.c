#include "api/audit/audit_event.h"

#include "base/printable.h"
#include "proto/codec/json.h"
#include "proto/record/record.h"
#include "proto/scalar/address.h"

static uint32_t count_pairs(struct str pairs)
{
    uint32_t count = 0;
    struct mp_cursor c = {pairs.p, pairs.n ? pairs.p + pairs.n : pairs.p};
    for (struct mp key, value; pairs.n && mp_next(&c, &key) && mp_next(&c, &value);) count++;
    return count;
}

#define ANY_TEXT(name, text) OMIT_EMPTY(FIELD_TEXT(name, text))
#define ANY_JSON(name, text) OMIT_EMPTY(FIELD_JSON(name, text))

void audit_event_put(const struct audit_event *e, struct buf *out)
{
    const struct audit_object *o = &e->object;
    size_t begin = out->len;
    const struct record_list annotations = {
        .items = {(char *)e->annotations.p, e->annotations.n, 0},
        .count = count_pairs(e->annotations)};
    record_write_json(
        out, RECORD(FIELD_TEXT("kind", "Event"), FIELD_TEXT("apiVersion", "audit.k8s.io/v1"),
                    ANY_TEXT("level", audit_level_name(e->level)), ANY_TEXT("auditID", e->id),
                    ANY_TEXT("stage", audit_stage_name(e->stage)), ANY_TEXT("requestURI", e->uri),
                    ANY_TEXT("verb", e->verb), ANY_JSON("user", e->user),
                    ANY_JSON("impersonatedUser", e->acting_user),
                    FIELD_IF(e->constraint.n,
                             FIELD_MAP("authenticationMetadata",
                                       FIELD_TEXT("impersonationConstraint", e->constraint))),
                    ANY_JSON("sourceIPs", e->addresses), ANY_TEXT("userAgent", e->agent),
                    FIELD_IF(o->resource.n,
                             FIELD_MAP("objectRef", FIELD_TEXT("resource", o->resource),
                                       ANY_TEXT("namespace", o->ns), ANY_TEXT("name", o->name),
                                       ANY_TEXT("uid", o->uid), ANY_TEXT("apiGroup", o->group),
                                       ANY_TEXT("apiVersion", o->version),
                                       ANY_TEXT("resourceVersion", o->revision),
                                       ANY_TEXT("subresource", o->subresource))),
                    ANY_JSON("responseStatus", e->status), ANY_JSON("requestObject", e->request),
                    ANY_JSON("responseObject", e->response),
                    FIELD_TIME_US("requestReceivedTimestamp", e->received_us),
                    FIELD_TIME_US("stageTimestamp", e->stage_us),
                    OMIT_EMPTY(FIELD_MAP("annotations", FIELD_PAIRS(&annotations)))));
    /* Headers, truncated messages and protobuf bodies may contain arbitrary bytes, which must be escaped. */
    printable_escape(out, begin, PRINTABLE_JSON);
    buf_putc(out, '\n');
}

/* --- documents --- */

static void put_without(struct mp map, const char *field, struct buf *json)
{
    bool first = true;
    buf_putc(json, '{');
    mp_each(it, map) {
        if (str_is(it.key, field)) continue;
        if (!first) buf_putc(json, ',');
        first = false;
        json_write_str(it.key, json);
        buf_putc(json, ':');
        json_write(it.value, json);
    }
    buf_putc(json, '}');
}

static void put_reduced(struct mp document, struct buf *json);

/* Appends the items of a list or the rows of a table, without the managedFields of the objects in them. */
static void put_reduced_items(struct mp items, struct buf *json)
{
    bool first = true;
    buf_putc(json, '[');
    for (struct mp_iter it = mp_items(items); mp_iter_next(&it); first = false) {
        if (!first) buf_putc(json, ',');
        put_reduced(it.value, json);
    }
    buf_putc(json, ']');
}

static void put_reduced(struct mp document, struct buf *json)
{
    bool first = true;
    if (document.type != MP_MAP) {
        json_write(document, json);
        return;
    }
    buf_putc(json, '{');
    for (struct mp_iter it = mp_items(document); mp_iter_next(&it); first = false) {
        bool items = str_is(it.key, "items") || str_is(it.key, "rows");
        if (!first) buf_putc(json, ',');
        json_write_str(it.key, json);
        buf_putc(json, ':');
        if (str_is(it.key, "metadata") && it.value.type == MP_MAP)
            put_without(it.value, "managedFields", json);
        else if (items && it.value.type == MP_ARRAY)
            put_reduced_items(it.value, json);
        else if (str_is(it.key, "object"))
            put_reduced(it.value, json);
        else
            json_write(it.value, json);
    }
    buf_putc(json, '}');
}

void audit_put_document(struct mp document, bool without_managed_fields, struct buf *json)
{
    if (without_managed_fields)
        put_reduced(document, json);
    else
        json_write(document, json);
}

/* --- addresses --- */

static struct str trim(struct str s)
{
    while (s.n && *s.p == ' ') s.p++, s.n--;
    while (s.n && s.p[s.n - 1] == ' ') s.n--;
    return s;
}

static bool put_address(struct str text, struct record_list *list)
{
    struct ip address;
    if (!ip_parse(text, &address)) return false;
    record_list_add_json(list, FIELD_TEXT(NULL, text));
    return true;
}

void audit_put_addresses(struct str forwarded_for, struct str real_ip, struct str peer,
                         struct buf *json)
{
    struct str address, last = {0};
    bool known = false;
    record_list_auto struct record_list list = {0};
    while (forwarded_for.n && str_split(&forwarded_for, ',', &address)) {
        address = trim(address);
        if (!put_address(address, &list)) continue;
        known |= str_eq(address, real_ip);
        last = address;
    }
    if (real_ip.n && !known && put_address(real_ip, &list)) last = real_ip;
    const char *colon = peer.n ? memrchr(peer.p, ':', peer.n) : NULL;
    if (colon) peer.n = (size_t)(colon - peer.p);
    if (peer.n && *peer.p == '[') peer = (struct str){peer.p + 1, peer.n - 2};
    if (!str_eq(peer, last)) put_address(peer, &list);
    record_write_json(json, FIELD_LIST(NULL, &list));
}
