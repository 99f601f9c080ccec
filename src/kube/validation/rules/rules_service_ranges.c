/* Validation rules for ServiceCIDRs. */
#include "base/mem.h"
#include "kube/validation/rules/rules_internal.h"
#include "proto/scalar/address.h"

/* Existing CIDRs are immutable, but an update may add a CIDR of the other IP family. */
static void ranges_update(struct checker *c, struct mp old, struct mp now)
{
    bool adds = old.count == 1 && now.count == 2;
    if (now.count != old.count && !adds) {
        check_invalid(c, "cidrs", now, "field is immutable");
        return;
    }
    for (unsigned i = 0; i < old.count; i++) {
        mem_auto char *sub = mem_printf("cidrs[%u]", i);
        if (!mp_same(mp_at(old, i), mp_at(now, i)))
            check_invalid(c, sub, mp_at(now, i), "field is immutable");
    }
}

check_fn check_service_ranges;
void check_service_ranges(struct checker *c, const struct check_scope *at)
{
    struct ip_range ranges[2] = {0};
    if (at->value.count > 2) {
        check_invalid(c, "cidrs", at->value, "may only hold up to 2 values");
        return;
    }
    for (unsigned i = 0; i < at->value.count; i++) {
        mem_auto char *sub = mem_printf("cidrs[%u]", i);
        struct str text = mp_str(mp_at(at->value, i));
        const char *wrong = name_check_cidr(text);
        char canonical[IP_RANGE_TEXT];
        if (!wrong && ip_range_parse(text, &ranges[i]) &&
            !str_is(text, ip_range_text(ranges[i], canonical)))
            wrong = "must be in canonical form";
        if (wrong) check_invalid_str(c, sub, text, wrong);
    }
    if (ranges[0].first.size && ranges[0].first.size == ranges[1].first.size)
        check_invalid(c, "cidrs", at->value,
                      "may specify no more than one IP for each IP family, i.e 192.168.0.0/24 and "
                      "2001:db8::/64");
    struct mp old = mp_get(at->old, "cidrs");
    if (old.count) ranges_update(c, old, at->value);
}
