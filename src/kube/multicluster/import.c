#include "kube/multicluster/import.h"

#include "base/mem.h"
#include "proto/record/record.h"

#include <stdio.h>

/* --- ports --- */

static struct str port_name(struct mp port)
{
    return mp_str(mp_get(port, "name"));
}

static bool same_field(struct mp a, struct mp b, const char *field)
{
    return str_eq(mp_get(a, field).raw, mp_get(b, field).raw);
}

/* A port with the fields that are compared, which are read once because each port is compared with all others. */
struct union_port {
    struct mp whole;
    struct str name, protocol;
    int64_t number;
};
struct port_union {
    struct union_port at[CLUSTERSET_PORTS_MAX];
    unsigned count;
};

static struct union_port union_port_of(struct mp port)
{
    return (struct union_port){.whole = port,
                               .name = port_name(port),
                               .protocol = mp_str(mp_get(port, "protocol")),
                               .number = mp_i64(mp_get(port, "port"), 0)};
}

static bool same_number(const struct union_port *a, const struct union_port *b)
{
    return a->number == b->number && str_eq(a->protocol, b->protocol);
}

/* A port is dropped if that of an older export has its name, or its number and protocol. */
static void union_add(struct port_union *u, struct mp ports)
{
    for (struct mp_iter it = mp_items(ports); u->count < COUNT_OF(u->at) && mp_iter_next(&it);) {
        struct union_port port = union_port_of(it.value);
        bool is_taken = false;
        for (unsigned i = 0; i < u->count; i++)
            is_taken |= str_eq(u->at[i].name, port.name) || same_number(&u->at[i], &port);
        if (!is_taken) u->at[u->count++] = port;
    }
}

static const struct union_port *union_find_name(const struct port_union *u, struct str name)
{
    for (unsigned i = 0; i < u->count; i++)
        if (str_eq(u->at[i].name, name)) return &u->at[i];
    return NULL;
}

/* A Service with several ports must name all of them, so a port without a name gets one when others join it. */
static void union_put(const struct port_union *u, struct buf *out)
{
    record_list_auto struct record_list ports = {0};
    char spare[CLUSTERSET_NAME] = "unnamed";
    for (unsigned n = 2; union_find_name(u, str_of(spare)); n++)
        snprintf(spare, sizeof spare, "unnamed-%u", n);
    for (unsigned i = 0; i < u->count; i++) {
        bool needs_name = u->count > 1 && !u->at[i].name.n;
        record_list_add(&ports, RECORD(FIELD_IF(needs_name, FIELD_TEXT("name", spare)),
                                       FIELD_ITEMS_OF(u->at[i].whole)));
    }
    record_write(out, FIELD_LIST(NULL, &ports));
}

void merged_import_put_slice_ports(const struct merged_import *m, struct mp spec, struct mp slice,
                                   struct buf *out)
{
    record_list_auto struct record_list ports = {0};
    struct port_union own = {0}, targets = {0};
    union_add(&own, mp_get(spec, "ports"));
    /* Several ports of a Service may lead to one target port, so the slice's ports need not form a union. */
    for (struct mp_iter it = mp_items(mp_get(slice, "ports"));
         targets.count < COUNT_OF(targets.at) && mp_iter_next(&it);)
        targets.at[targets.count++] = union_port_of(it.value);
    mp_each(it, mp_read_buf(&m->ports)) {
        const struct union_port port = union_port_of(it.value), *target = NULL;
        for (unsigned i = 0; i < own.count; i++)
            if (same_number(&own.at[i], &port)) target = union_find_name(&targets, own.at[i].name);
        if (!target || !target->number || !str_eq(target->protocol, port.protocol)) continue;
        record_list_add(
            &ports, RECORD(FIELD_TEXT("name", port.name), FIELD_TEXT("protocol", port.protocol),
                           FIELD_COPY("appProtocol", it.value), FIELD_INT("port", target->number)));
    }
    record_write(out, FIELD_LIST(NULL, &ports));
}

/* --- conflicts --- */

static bool same_value(struct mp a, struct mp b)
{
    return a.type == b.type && (a.type == MP_END || mp_same(a, b));
}

/* The order of ports and of IP families has no effect on the other clusters. */
static bool same_items(struct mp a, struct mp b)
{
    mp_each(x, a) {
        bool is_found = false;
        for (struct mp_iter y = mp_items(b); !is_found && mp_iter_next(&y);)
            is_found = str_eq(x.value.raw, y.value.raw);
        if (!is_found) return false;
    }
    return a.count == b.count;
}

static const struct conflict_rule {
    const char *field, *reason;
    bool (*same)(struct mp a, struct mp b);
    /* The rule applies only to exports that agree on this other field. */
    const char *given;
} conflict_rules[] = {
    {.field = "ports", .reason = "PortConflict", .same = same_items},
    {.field = "type", .reason = "TypeConflict", .same = same_value},
    {.field = "sessionAffinity", .reason = "SessionAffinityConflict", .same = same_value},
    {.field = "sessionAffinityConfig",
     .reason = "SessionAffinityConfigConflict",
     .same = same_value,
     .given = "sessionAffinity"},
    {.field = "labels", .reason = "LabelsConflict", .same = same_value},
    {.field = "annotations", .reason = "AnnotationsConflict", .same = same_value},
    {.field = "internalTrafficPolicy",
     .reason = "InternalTrafficPolicyConflict",
     .same = same_value},
    {.field = "trafficDistribution", .reason = "TrafficDistributionConflict", .same = same_value},
    {.field = "ipFamilies", .reason = "IPFamilyConflict", .same = same_items},
};

static void find_conflict(const struct conflict_rule *rule, const struct import_source *sources,
                          size_t count, struct merged_import *out)
{
    for (size_t i = 1; i < count; i++) {
        struct mp oldest = sources[0].spec, other = sources[i].spec;
        if (rule->given && !same_field(oldest, other, rule->given)) continue;
        if (rule->same(mp_get(oldest, rule->field), mp_get(other, rule->field))) continue;
        buf_printf(&out->reasons, "%s%s", out->reasons.len ? "," : "", rule->reason);
        buf_printf(&out->message, "%.*s and %.*s differ in %s; ", STR_ARGS(sources[0].cluster),
                   STR_ARGS(sources[i].cluster), rule->field);
        return;
    }
}

/* The cluster ID decides between exports that were created in the same second. */
static int source_compare(const void *a, const void *b)
{
    const struct import_source *x = a, *y = b;
    int64_t x_s = mp_i64(mp_get(x->spec, "created"), 0),
            y_s = mp_i64(mp_get(y->spec, "created"), 0);
    if (x_s != y_s) return x_s < y_s ? -1 : 1;
    return str_cmp(x->cluster, y->cluster);
}

void merged_import_make(struct import_source *sources, size_t count, struct merged_import *out)
{
    struct port_union ports = {0};
    qsort(sources, count, sizeof *sources, source_compare);
    *out = (struct merged_import){.oldest = sources[0]};
    for (size_t i = 0; i < count; i++) union_add(&ports, mp_get(sources[i].spec, "ports"));
    union_put(&ports, &out->ports);
    for (size_t i = 0; i < COUNT_OF(conflict_rules); i++)
        find_conflict(&conflict_rules[i], sources, count, out);
    if (out->reasons.len)
        buf_printf(&out->message,
                   "ports are merged, and otherwise the oldest export, in %.*s, wins",
                   STR_ARGS(sources[0].cluster));
}

void merged_import_free(struct merged_import *m)
{
    buf_free(&m->ports);
    buf_free(&m->reasons);
    buf_free(&m->message);
}

/* --- address ranges --- */

void import_ranges_add(struct import_ranges *ranges, struct mp list)
{
    for (struct mp_iter it = mp_items(list);
         ranges->count < IMPORT_RANGES_MAX && mp_iter_next(&it);)
        ranges->count += ip_range_parse(mp_str(it.value), &ranges->at[ranges->count]);
}

bool import_ranges_overlap(const struct import_ranges *a, const struct import_ranges *b,
                           struct ip_range pair[2])
{
    for (unsigned i = 0; i < a->count; i++)
        for (unsigned k = 0; k < b->count; k++) {
            if (!ip_ranges_overlap(a->at[i], b->at[k])) continue;
            pair[0] = a->at[i];
            pair[1] = b->at[k];
            return true;
        }
    return false;
}

bool import_ranges_contain(const struct import_ranges *ranges, struct ip ip)
{
    for (unsigned i = 0; i < ranges->count; i++)
        if (ip_range_contains(ranges->at[i], ip)) return true;
    return false;
}

size_t import_ranges_put_endpoints(const struct import_ranges *ranges, struct mp slice,
                                   struct buf *out)
{
    static const struct import_ranges special = {
        .at = {{{4, {0}}, 8},
               {{4, {127}}, 8},
               {{4, {169, 254}}, 16},
               {{4, {224}}, 3},
               {{16, {0}}, 80}, /* This range includes ::1 and the IPv4-mapped addresses. */
               {{16, {0xfe, 0x80}}, 10},
               {{16, {0xff}}, 8}},
        .count = 7};
    record_list_auto struct record_list kept = {0};
    struct mp endpoints = mp_get(slice, "endpoints");
    mp_each(it, endpoints) {
        struct ip ip;
        if (ip_parse(mp_str(mp_at(mp_get(it.value, "addresses"), 0)), &ip) &&
            import_ranges_contain(ranges, ip) && !import_ranges_contain(&special, ip))
            record_list_add(&kept, FIELD_VALUE(NULL, it.value));
    }
    record_write(out, FIELD_LIST(NULL, &kept));
    return endpoints.count - kept.count;
}
