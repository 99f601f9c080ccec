/* Validates the syntax of names and values in the objects of dynamic resource allocation. */
#include "kube/validation/rules/rules_internal.h"

#include "base/mem.h"
#include "kube/cel/opaque.h"
#include "proto/object/object.h"
#include "proto/scalar/address.h"

#include <ctype.h>

enum { DOMAIN_MAX = 63, ID_MAX = 32, VALUE_MAX = 64, POOL_MAX = 253 };

check_fn check_device_driver;
void check_device_driver(struct checker *c, const struct check_scope *at)
{
    if (check_empty(at->value))
        check_required(c, "driver", NULL);
    else
        check_driver_name(c, "driver", at->value);
}

check_fn check_taint_rule_driver;
void check_taint_rule_driver(struct checker *c, const struct check_scope *at)
{
    if (at->value.type != MP_END) check_device_driver(c, at);
}

/* A pool name consists of DNS subdomains separated by slashes. */
const char *name_check_device_pool(struct str s)
{
    struct str part;
    if (s.n > POOL_MAX) return "must be no more than 253 characters";
    while (str_split(&s, '/', &part)) {
        const char *wrong = name_check_dns_subdomain(part);
        if (wrong) return wrong;
    }
    return NULL;
}

/* Checks the name of a device attribute or capacity, such as "model" or "example.com/model". Returns an error message,
 * or NULL if the name is valid. */
static const char *device_key_wrong(struct str s, bool needs_domain)
{
    struct str id = s, domain = {0};
    if (s.n && memchr(s.p, '/', s.n)) {
        str_split(&id, '/', &domain);
        if (name_check_provisioner(domain) || domain.n > DOMAIN_MAX ||
            memchr(domain.p, '_', domain.n))
            return "the domain must be the name of a driver";
    } else if (needs_domain) {
        return "must include a domain";
    }
    bool good = id.n && id.n <= ID_MAX && !isdigit((unsigned char)id.p[0]);
    for (size_t i = 0; good && i < id.n; i++)
        good = isalnum((unsigned char)id.p[i]) || id.p[i] == '_';
    return good ? NULL : "the name must be a C identifier of at most 32 characters";
}

const char *name_check_device_attribute(struct str s)
{
    return device_key_wrong(s, true);
}

static void device_keys(struct checker *c, const struct check_scope *at, const char *field)
{
    mp_each(it, check_get(at, field)) {
        const char *wrong = device_key_wrong(it.key, false);
        if (wrong) check_invalid_str(c, field, it.key, wrong);
    }
}

check_fn check_device_keys;
void check_device_keys(struct checker *c, const struct check_scope *at)
{
    device_keys(c, at, "attributes");
    device_keys(c, at, "capacity");
}

check_fn check_device_values;
void check_device_values(struct checker *c, const struct check_scope *at)
{
    struct mp version = check_get(at, "version");
    check_max_length(c, "string", mp_str(check_get(at, "string")).n, VALUE_MAX);
    check_max_length(c, "version", mp_str(version).n, VALUE_MAX);
    if (version.type == MP_STR && !cel_is_semver(version.s))
        check_invalid(c, "version", version,
                      "must be a string compatible with semver.org spec 2.0.0");
}

/* bindingConditions and bindingFailureConditions must be either both set or both empty. */
check_fn check_binding_conditions;
void check_binding_conditions(struct checker *c, const struct check_scope *at)
{
    enum { CONDITIONS_MAX = 4 };
    static const char *const fields[] = {"bindingConditions", "bindingFailureConditions"};
    for (int i = 0; i < 2; i++) {
        struct mp own = check_get(at, fields[i]);
        check_max_items(c, fields[i], own, CONDITIONS_MAX);
        if (own.count || !check_get(at, fields[!i]).count) continue;
        check_add(c, "FieldValueInvalid", fields[i],
                  "Invalid value: null: %s are required to use %s", fields[i], fields[!i]);
    }
    struct mp_iter it = mp_items(check_get(at, fields[1]));
    for (unsigned i = 0; i < CONDITIONS_MAX && mp_iter_next(&it); i++) {
        if (!mp_list_has(check_get(at, fields[0]), mp_str(it.value))) continue;
        mem_auto char *sub = mem_printf("%s[%u]", fields[1], i);
        check_invalid(c, sub, it.value,
                      "bindingFailureConditions must not overlap with bindingConditions");
    }
}

check_fn check_counter_names;
void check_counter_names(struct checker *c, const struct check_scope *at)
{
    mp_each(it, at->value) {
        const char *wrong = name_check_dns_label(it.key);
        if (wrong) check_invalid_str(c, "counters", it.key, wrong);
    }
}

check_fn check_share_id;
void check_share_id(struct checker *c, const struct check_scope *at)
{
    struct uid id;
    char normal[UID_TEXT];
    if (at->value.type != MP_STR) return;
    if (uid_parse(at->value.s, &id)) {
        uid_text(&id, normal);
        if (mp_is(at->value, normal)) return;
    }
    check_invalid(c, "shareID", at->value,
                  "uid must be in RFC 4122 normalized form, `xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx` "
                  "with lowercase hexadecimal characters");
}

const char *name_check_extended_resource(struct str s)
{
    bool good =
        s.n && resource_is_extended(s) && !str_starts(s, "requests.") && !name_check_qualified(s);
    return good ? NULL : "must be a valid extended resource name";
}

/* An interface address is an IP address with a prefix length, such as 10.9.8.7/24. */
const char *name_check_interface_address(struct str s)
{
    struct str bits = s, address = {0};
    struct ip_range range;
    if (!ip_range_parse(s, &range) || !str_split(&bits, '/', &address))
        return "must be a valid address in CIDR form, (e.g. 10.9.8.7/24 or 2001:db8::1/64)";
    return name_check_canonical_ip(address);
}
