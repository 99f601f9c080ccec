#include "actors/admission/addresses/service_families.h"

#include "proto/scalar/address.h"

#include <stdio.h>

#define SINGLE  "SingleStack"
#define PREFER  "PreferDualStack"
#define REQUIRE "RequireDualStack"

const char *service_family_name(uint8_t family)
{
    return family == 16 ? "IPv6" : "IPv4";
}

static uint8_t family_of(struct str address)
{
    struct ip ip = {0};
    return ip_parse(address, &ip) ? ip.size : 0;
}

void service_families_read(struct mp spec, struct service_families *out)
{
    struct mp ips = mp_get(spec, "clusterIPs"), selector = mp_get(spec, "selector");
    *out = (struct service_families){.type = mp_str(mp_get(spec, "type")),
                                     .policy = mp_str(mp_get(spec, "ipFamilyPolicy")),
                                     .selects = selector.type == MP_MAP && selector.count};
    struct str first = mp_str(mp_get(spec, "clusterIP"));
    for (struct mp_iter it = mp_items(ips); out->ip_count < 2 && mp_iter_next(&it);)
        out->ips[out->ip_count++] = mp_str(it.value);
    if (!out->ip_count && first.n) out->ips[out->ip_count++] = first;
    for (struct mp_iter it = mp_items(mp_get(spec, "ipFamilies"));
         out->family_count < 2 && mp_iter_next(&it);)
        out->families[out->family_count++] = mp_is(it.value, "IPv6") ? 16 : 4;
}

bool service_is_headless_now(const struct service_families *s)
{
    return s->ip_count && str_is(s->ips[0], "None");
}

static bool same_ips(const struct service_families *a, const struct service_families *b)
{
    return a->ip_count == b->ip_count && str_eq(a->ips[0], b->ips[0]) &&
           str_eq(a->ips[1], b->ips[1]);
}

static bool same_families(const struct service_families *a, const struct service_families *b)
{
    return a->family_count == b->family_count &&
           memcmp(a->families, b->families, sizeof a->families) == 0;
}

/* --- rejections --- */

static bool refuse_value(struct families_fault *f, const char *field, struct str value,
                         const char *why)
{
    f->field = field, f->why = why;
    snprintf(f->value, sizeof f->value, "\"%.*s\"", STR_ARGS(value));
    return false;
}

static bool refuse_policy(struct families_fault *f, const struct service_families *now,
                          const char *why)
{
    return refuse_value(f, "spec.ipFamilyPolicy", now->policy, why);
}

static bool refuse_ips(struct families_fault *f, const struct service_families *now, unsigned i,
                       const char *why)
{
    f->field = i ? "spec.clusterIPs[1]" : "spec.clusterIPs[0]";
    f->why = why;
    snprintf(f->value, sizeof f->value, now->ip_count > 1 ? "[\"%.*s\",\"%.*s\"]" : "[\"%.*s\"]",
             STR_ARGS(now->ips[0]), STR_ARGS(now->ips[1]));
    return false;
}

/* --- defaults and updates --- */

/* A PreferDualStack Service keeps its families when the cluster gains or loses one, until an update changes its policy,
 * type, cluster IPs or families. */
static bool prefers_as_before(const struct service_families *now,
                              const struct service_families *old)
{
    return str_is(old->policy, PREFER) && str_is(now->policy, PREFER) &&
           str_eq(now->type, old->type) && same_ips(now, old) && same_families(now, old);
}

/* An update that omits the policy keeps the previous one. A headless Service without a selector defaults to
 * RequireDualStack, because its endpoints are written by someone else and may have both families in any cluster. */
static struct str default_policy(const struct service_families *now,
                                 const struct service_families *old)
{
    if (now->policy.n) return now->policy;
    if (old && old->policy.n) return old->policy;
    /* An older version lost the policy of a PreferDualStack Service when an update omitted it. */
    if (old && old->family_count > 1) return STR(PREFER);
    return service_is_headless_now(now) && !now->selects ? STR(REQUIRE) : STR(SINGLE);
}

/* Setting the policy to SingleStack releases the second IP family. Omitting the second address or family under any
 * other policy is rejected. */
static bool release_second(struct service_families *now, const struct service_families *old,
                           struct families_fault *fault)
{
    if (!str_is(now->policy, SINGLE)) {
        if (now->ip_count && now->ip_count < old->ip_count)
            return refuse_policy(fault, now,
                                 "must be 'SingleStack' to release the secondary cluster IP");
        if (now->family_count && now->family_count < old->family_count)
            return refuse_policy(fault, now,
                                 "must be 'SingleStack' to release the secondary IP family");
        return true;
    }
    if (same_ips(now, old) && now->ip_count > 1) now->ip_count = 1, now->ips[1] = (struct str){0};
    if (same_families(now, old) && now->family_count > 1)
        now->family_count = 1, now->families[1] = 0;
    return true;
}

static bool cluster_has(const uint8_t *cluster, unsigned count, uint8_t family)
{
    for (unsigned i = 0; i < count; i++)
        if (cluster[i] == family) return true;
    return false;
}

/* Derives the families that the Service does not list from its cluster IPs. */
static bool infer_families(struct service_families *now, const uint8_t *cluster, unsigned count,
                           struct families_fault *fault)
{
    if (service_is_headless_now(now)) return true;
    for (unsigned i = now->family_count; i < now->ip_count; i++) {
        uint8_t family = family_of(now->ips[i]);
        if (!cluster_has(cluster, count, family))
            return refuse_ips(fault, now, i,
                              family == 16 ? "IPv6 is not configured on this cluster"
                                           : "IPv4 is not configured on this cluster");
        now->families[now->family_count++] = family;
    }
    return true;
}

static void add_other_family(struct service_families *now)
{
    if (str_is(now->policy, SINGLE) || now->family_count != 1) return;
    now->families[now->family_count++] = now->families[0] == 4 ? 16 : 4;
}

static bool fits_cluster(const struct service_families *now, const uint8_t *cluster, unsigned count,
                         struct families_fault *fault)
{
    if (str_is(now->policy, REQUIRE) && count < 2)
        return refuse_policy(fault, now, "this cluster is not configured for dual-stack services");
    for (unsigned i = 0; i < now->family_count; i++)
        if (!cluster_has(cluster, count, now->families[i]))
            return refuse_value(fault, i ? "spec.ipFamilies[1]" : "spec.ipFamilies[0]",
                                str_of(service_family_name(now->families[i])),
                                "not configured on this cluster");
    return true;
}

/* An update cannot change the first IP family or its address, but it can add or remove the second family and
 * address. */
static bool keeps_first(const struct service_families *now, const struct service_families *old,
                        struct families_fault *fault)
{
    bool is_headless = service_is_headless_now(now), was_headless = service_is_headless_now(old);
    if (str_is(old->type, "ExternalName") || (is_headless && was_headless)) return true;
    for (unsigned i = 0; i < now->ip_count && i < old->ip_count; i++)
        if (!str_eq(now->ips[i], old->ips[i]))
            return refuse_ips(fault, now, i, "may not change once set");
    for (unsigned i = 0; i < now->family_count && i < old->family_count; i++)
        if (now->families[i] != old->families[i])
            return refuse_value(fault, i ? "spec.ipFamilies[1]" : "spec.ipFamilies[0]",
                                str_of(service_family_name(now->families[i])),
                                "may not change once set");
    return true;
}

bool service_families_settle(struct service_families *now, const struct service_families *old,
                             const uint8_t *cluster, unsigned count, struct families_fault *fault)
{
    if (str_is(now->type, "ExternalName")) return true;
    now->policy = default_policy(now, old);
    if (old && prefers_as_before(now, old)) return true;
    if (old && !release_second(now, old, fault)) return false;
    if (str_is(now->policy, SINGLE) && now->ip_count > 1)
        return refuse_policy(fault, now,
                             "must be 'RequireDualStack' or 'PreferDualStack' when multiple "
                             "cluster IPs are specified");
    if (str_is(now->policy, SINGLE) && now->family_count > 1)
        return refuse_policy(fault, now,
                             "must be 'RequireDualStack' or 'PreferDualStack' when multiple IP "
                             "families are specified");
    if (!infer_families(now, cluster, count, fault)) return false;
    bool anywhere = service_is_headless_now(now) && !now->selects;
    if (!anywhere && !fits_cluster(now, cluster, count, fault)) return false;
    if (!now->family_count) now->families[now->family_count++] = cluster[0];
    if (anywhere || count > 1) add_other_family(now);
    return !old || keeps_first(now, old, fault);
}
