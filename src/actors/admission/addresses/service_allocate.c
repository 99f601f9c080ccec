/* The admission plugin that allocates the cluster IPs and node ports of Services, and checks that requested ones are
 * available. Its behavior and error messages match the Kubernetes API server. */
#include "actors/admission/addresses/service_allocate.h"

#include "proto/object/ip_address.h"
#include "proto/record/record.h"

#include <stdio.h>

/* Returns a pseudorandom number below `of`. It is deterministic, so that deciding the same command again gives the same
 * result. */
static uint32_t somewhere(const struct allocation *n, uint32_t of)
{
    const struct actor *a = n->r->actor;
    const struct world *w = n->r->world;
    struct digest_part parts[] = {{w->cluster, strlen(w->cluster)},
                                  {&w->revision, sizeof w->revision},
                                  {a->ns, strlen(a->ns)},
                                  {a->name, a->name_len},
                                  {&n->taken, sizeof n->taken}};
    struct digest d = digest_of_parts(parts, COUNT_OF(parts));
    return (uint32_t)(d.lane[0] % of);
}

uint32_t allocation_choose(const struct allocation *n, const struct number_pool *range,
                           uint32_t band)
{
    uint32_t from = band + somewhere(n, range->size - band),
             found = number_pool_next_free(range, from);
    bool round = found < from; /* The search wrapped around, so nothing is free after `from`. */
    return round ? number_pool_next_free(range, band) : found;
}

bool allocation_refuse_field(struct allocation *n, const char *field, const char *value,
                             const char *why)
{
    struct result_cause *cause = &n->r->out->result.cause;
    decision_invalid(n->r->out, n->r->actor, "%s: Invalid value: %s: %s", field, value, why);
    *cause = (struct result_cause){.reason = "FieldValueInvalid", .field = istr_of(field)};
    snprintf(cause->message, sizeof cause->message, "Invalid value: %s: %s", value, why);
    return false;
}

bool allocation_refuse(struct allocation *n, const char *why)
{
    result_refuse(&n->r->out->result, 500, "InternalError", "Internal error occurred: %s", why);
    return false;
}

static bool refuse_address(struct allocation *n, struct str ip, const char *why)
{
    char value[64], text[240];
    snprintf(value, sizeof value, "[\"%.*s\"]", STR_ARGS(ip));
    snprintf(text, sizeof text, "failed to allocate IP %.*s: %s", STR_ARGS(ip), why);
    return allocation_refuse_field(n, "spec.clusterIPs", value, text);
}

static bool masters_own(const struct allocation *n)
{
    const struct actor *a = n->r->actor;
    return strcmp(a->ns, "default") == 0 && str_is(actor_name(a), "kubernetes");
}

/* --- the addresses of one family --- */

static bool is_offered(const struct service_allocations *all, struct ip ip)
{
    for (unsigned i = 0; i < all->range_count; i++)
        if (service_range_offers(all->ranges[i].range, ip)) return true;
    return false;
}

static bool asked_address(struct allocation *n, struct ip_range own, struct str text)
{
    const struct service_allocations *all = n->all;
    struct ip ip;
    if (!ip_parse(text, &ip) || ip.size != own.first.size || !is_offered(all, ip)) {
        char range[IP_RANGE_TEXT], why[160];
        snprintf(why, sizeof why,
                 "provided IP is not in the valid range. The range of valid IPs is %s%s",
                 ip_range_text(own, range),
                 all->range_count > all->family_count ? ", or a ready ServiceCIDR" : "");
        return refuse_address(n, text, why);
    }
    bool reserved = ip_equal(ip, ip_range_at(all->ranges[0].range, SERVICE_PLACE_MASTERS));
    if (service_allocations_has(all, ip) && !(reserved && masters_own(n)))
        return refuse_address(n, text, "provided IP is already allocated");
    return true;
}

/* The masters' own range comes first, so an added range is used only while that one is full. */
static bool any_address(struct allocation *n, uint8_t family, char out[IP_TEXT])
{
    for (unsigned i = 0; i < n->all->range_count; i++) {
        const struct service_addresses *r = &n->all->ranges[i];
        if (r->range.first.size != family) continue;
        uint32_t index = allocation_choose(n, &r->taken, service_range_band(r->range));
        if (index == NUMBER_POOL_NONE) continue;
        service_address_text(r->range, index, out);
        return true;
    }
    return allocation_refuse(n, "failed to allocate a serviceIP: range is full");
}

static const struct ip_range *own_range(const struct allocation *n, uint8_t family)
{
    for (unsigned i = 0; i < n->all->family_count; i++)
        if (n->all->ranges[i].range.first.size == family) return &n->all->ranges[i].range;
    return NULL; /* The cluster no longer has this IP family. */
}

static bool admit_address(struct allocation *n, const struct service_families *old, unsigned i)
{
    struct service_families *now = &n->families;
    const struct ip_range *own = own_range(n, now->families[i]);
    bool kept = i < now->ip_count && i < old->ip_count && str_eq(now->ips[i], old->ips[i]);
    if (kept || !own) return true;
    if (i < now->ip_count) return asked_address(n, *own, now->ips[i]);
    if (!any_address(n, now->families[i], n->chosen[i])) return false;
    now->ips[now->ip_count++] = str_of(n->chosen[i]);
    return true;
}

static bool admit_addresses(struct allocation *n)
{
    struct service_families old;
    struct families_fault fault;
    uint8_t cluster[2] = {0};
    for (unsigned i = 0; i < n->all->family_count; i++)
        cluster[i] = n->all->ranges[i].range.first.size;
    service_allocations_read_ranges(n->all);
    service_families_read(n->spec, &n->families);
    service_families_read(n->old, &old);
    if (!service_families_settle(&n->families, n->old.type == MP_MAP ? &old : NULL, cluster,
                                 n->all->family_count, &fault))
        return allocation_refuse_field(n, fault.field, fault.value, fault.why);
    if (mp_is(mp_get(n->spec, "type"), "ExternalName") || service_is_headless_now(&n->families))
        return true;
    for (unsigned i = 0; i < n->families.family_count; i++)
        if (!admit_address(n, &old, i)) return false;
    return true;
}

/* --- writing the result --- */

static void write_field(struct allocation *n, const char *path, const struct buf *value)
{
    if (!str_eq(mp_path(n->r->body, path).raw, buf_str(value))) admission_set(n->r, path, value);
}

static void write_addresses(struct allocation *n)
{
    const struct service_families *f = &n->families;
    buf_auto struct buf first = BUF_INIT, all = BUF_INIT, policy = BUF_INIT, families = BUF_INIT;
    if (mp_is(mp_get(n->spec, "type"), "ExternalName")) return;
    record_write(&all, FIELD_ARRAY(NULL, FIELD_TEXT(NULL, f->ips[0]),
                                   FIELD_IF(f->ip_count > 1, FIELD_TEXT(NULL, f->ips[1]))));
    record_write(&families,
                 FIELD_ARRAY(NULL, FIELD_TEXT(NULL, service_family_name(f->families[0])),
                             FIELD_IF(f->family_count > 1,
                                      FIELD_TEXT(NULL, service_family_name(f->families[1])))));
    mp_put_str(&first, f->ips[0]);
    mp_put_str(&policy, f->policy);
    /* The strings in `f` may point into the body, so the first write may invalidate them. */
    if (f->ip_count) write_field(n, "spec.clusterIP", &first);
    if (f->ip_count) write_field(n, "spec.clusterIPs", &all);
    if (f->family_count) write_field(n, "spec.ipFamilies", &families);
    if (f->policy.n) write_field(n, "spec.ipFamilyPolicy", &policy);
}

static void write_allocation(struct allocation *n)
{
    write_addresses(n);
    if (n->list.len) admission_set(n->r, "spec.ports", &n->list);
    if (n->health) admission_set_field(n->r, FIELD_INT("spec.healthCheckNodePort", n->health));
}

bool admit_service_allocation(struct admission_request *r)
{
    struct allocation n = {.r = r,
                           .all = r->service_allocations,
                           .spec = mp_get(r->body, "spec"),
                           .old = mp_get(r->old, "spec")};
    bool good =
        admit_addresses(&n) && allocation_admit_ports(&n) && allocation_admit_health_port(&n);
    if (good) write_allocation(&n);
    allocation_cleanup(&n);
    return good;
}

/* Rejects an IPAddress whose address is already allocated. A Service's IPAddress is created shortly after the Service,
 * but the address must count as taken from the start. */
bool admit_ip_address(struct admission_request *r)
{
    struct ip ip;
    if (ip_address_is_managed(r->body) || !ip_parse(actor_name(r->actor), &ip) ||
        !service_allocations_has(r->service_allocations, ip))
        return true;
    result_refuse(&r->out->result, 409, "AlreadyExists", "%s \"%s\" already exists",
                  r->actor->kind->key, r->actor->name);
    return false;
}
