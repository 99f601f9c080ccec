/* Validation rules for PodSecurityPolicies. */
#include "kube/validation/checker.h"

#include "base/mem.h"

check_fn check_id_range;
void check_id_range(struct checker *c, const struct check_scope *at)
{
    struct mp low = check_get(at, "min"), high = check_get(at, "max");
    if (mp_i64(low, 0) < 0) check_invalid(c, "min", low, "min cannot be negative");
    if (mp_i64(high, 0) < 0) check_invalid(c, "max", high, "max cannot be negative");
    if (mp_i64(low, 0) > mp_i64(high, 0))
        check_invalid(c, "min", low, "min cannot be greater than max");
}

check_fn check_runtime_class_names;
void check_runtime_class_names(struct checker *c, const struct check_scope *at)
{
    struct mp preset = check_get(at, "defaultRuntimeClassName");
    bool allowed = preset.type == MP_END;
    unsigned i = 0;
    for (struct mp_iter it = mp_items(at->value); mp_iter_next(&it); i++) {
        const char *wrong =
            mp_is(it.value, "*") ? NULL : name_check_dns_subdomain(mp_str(it.value));
        mem_auto char *sub = mem_printf("allowedRuntimeClassNames[%u]", i);
        if (wrong) check_invalid(c, sub, it.value, wrong);
        allowed |= mp_is(it.value, "*") || mp_same(it.value, preset);
    }
    if (allowed) return;
    mem_auto char *why = mem_printf("default %s must be allowed", check_format_value(c, preset));
    check_required(c, "allowedRuntimeClassNames", why);
}
