/* Validates the address fields of a Service in isolation. Admission performs the checks that depend on the cluster's IP
 * families and on the previous version of the Service (actors/admission/addresses/service_families.h). */
#include "kube/validation/rules/rules_internal.h"

#include "base/mem.h"
#include "proto/scalar/address.h"

static void external_name(struct checker *c, const struct check_scope *at)
{
    static const char none[] = "may not be set for ExternalName services";
    if (!check_empty(check_get(at, "clusterIP")) || !check_empty(check_get(at, "clusterIPs")))
        check_forbidden(c, "clusterIPs", none);
    if (!check_empty(check_get(at, "ipFamilies"))) check_forbidden(c, "ipFamilies", none);
    if (!check_empty(check_get(at, "ipFamilyPolicy"))) check_forbidden(c, "ipFamilyPolicy", none);
}

static void first_address(struct checker *c, const struct check_scope *at)
{
    struct mp now = check_get(at, "clusterIP"), old = mp_get(at->old, "clusterIP");
    const char *wrong = check_empty(now) || mp_is(now, "None") ? NULL : name_check_ip(mp_str(now));
    if (wrong) check_invalid(c, "clusterIPs[0]", now, wrong);
    if (!check_is_update(c) || mp_is(mp_get(at->old, "type"), "ExternalName")) return;
    if (!check_empty(old) && !check_empty(now) && !mp_same(now, old))
        check_add(c, "FieldValueInvalid", "clusterIPs[0]",
                  "Invalid value: [%s]: may not change once set", check_format_value(c, now));
}

static void families(struct checker *c, struct mp list)
{
    static const char *const known[] = {"IPv4", "IPv6", NULL};
    unsigned i = 0;
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it); i++) {
        mem_auto char *field = mem_printf("ipFamilies[%u]", i);
        if (!check_among(mp_str(it.value), known))
            check_unsupported(c, field, mp_str(it.value), known);
        for (unsigned k = 0; k < i && k < 2; k++)
            if (mp_same(mp_at(list, k), it.value)) {
                check_duplicate(c, field, mp_str(it.value));
                break;
            }
    }
}

/* Checks the second entry of clusterIPs. The first entry equals clusterIP, which first_address has already checked. */
static void second_address(struct checker *c, struct mp all)
{
    struct ip first, second;
    struct str text = mp_str(mp_at(all, 1));
    if (all.count < 2) return;
    if (all.count > 2)
        check_invalid(c, "clusterIPs", all, "may only hold up to 2 values");
    else if (mp_is(mp_at(all, 0), "None"))
        check_invalid(c, "clusterIPs", all, "'None' must be the first and only value");
    else if (!ip_parse(text, &second))
        check_invalid_str(c, "clusterIPs[1]", text, CHECK_NO_IP);
    else if (ip_parse(mp_str(mp_at(all, 0)), &first) && first.size == second.size)
        check_invalid(c, "clusterIPs", all, "may specify no more than one IP for each IP family");
}

static void addresses_of_families(struct checker *c, struct mp all, struct mp list)
{
    for (uint32_t i = 0; i < 2 && i < all.count && i < list.count; i++) {
        struct ip ip;
        struct str text = mp_str(mp_at(all, i));
        bool six = mp_is(mp_at(list, i), "IPv6");
        if (!ip_parse(text, &ip) || (ip.size == 16) == six) continue;
        mem_auto char *field = mem_printf("clusterIPs[%u]", i);
        mem_auto char *why = mem_printf("expected an %s value as indicated by `ipFamilies[%u]`",
                                        six ? "IPv6" : "IPv4", i);
        check_invalid_str(c, field, text, why);
    }
}

void check_service_addresses(struct checker *c, const struct check_scope *at)
{
    struct mp one = check_get(at, "clusterIP"), all = check_get(at, "clusterIPs");
    if (mp_is(check_get(at, "type"), "ExternalName")) {
        external_name(c, at);
        return;
    }
    first_address(c, at);
    families(c, check_get(at, "ipFamilies"));
    if (check_empty(all)) return;
    if (check_empty(one))
        check_invalid(c, "clusterIPs", all, "must be empty when `clusterIP` is not specified");
    else if (!mp_same(mp_at(all, 0), one))
        check_invalid(c, "clusterIPs", all, "element [0] must match clusterIP");
    second_address(c, all);
    addresses_of_families(c, all, check_get(at, "ipFamilies"));
}
