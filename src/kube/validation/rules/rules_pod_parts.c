/* Validation rules for the DNS settings, security contexts and resources of a pod. */
#include "kube/validation/rules/rules_internal.h"

#include "base/mem.h"
#include "proto/record/record.h"
#include "proto/scalar/quantity.h"

#include <ctype.h>

check_fn check_security_context;
void check_security_context(struct checker *c, const struct check_scope *at)
{
    if (mp_bool(check_get(at, "allowPrivilegeEscalation"), true)) return;
    if (mp_bool(check_get(at, "privileged"), false))
        check_invalid(c, "", at->object,
                      "cannot set `allowPrivilegeEscalation` to false and `privileged` to true");
    struct mp_iter it = mp_items(mp_get(check_get(at, "capabilities"), "add"));
    while (mp_iter_next(&it))
        if (mp_is(it.value, "CAP_SYS_ADMIN"))
            check_invalid(c, "", at->object,
                          "cannot set `allowPrivilegeEscalation` to false and `capabilities.Add` "
                          "CAP_SYS_ADMIN");
}

check_fn check_supplemental_groups;
void check_supplemental_groups(struct checker *c, const struct check_scope *at)
{
    unsigned i = 0;
    for (struct mp_iter it = mp_items(at->value); mp_iter_next(&it); i++) {
        int64_t group = mp_i64(it.value, -1);
        mem_auto char *sub = mem_printf("supplementalGroups[%u]", i);
        if (group < 0 || group > INT32_MAX)
            check_invalid(c, sub, it.value, "must be between 0 and 2147483647, inclusive");
    }
}

/* Checks a runAsUserName, which has the form "DOMAIN\user" or "user". Returns an error message, or NULL if the name is
 * valid. */
static const char *windows_user(struct str name)
{
    enum { DOMAIN_MAX = 255, USER_MAX = 104 };
    struct str domain = {0}, user = name;
    if (!name.n) return "runAsUserName cannot be an empty string";
    for (size_t i = 0; i < name.n; i++)
        if ((unsigned char)name.p[i] < 0x20 || name.p[i] == 0x7f)
            return "runAsUserName cannot contain control characters";
    if (memchr(name.p, '\\', name.n)) str_split(&user, '\\', &domain);
    if (user.n && memchr(user.p, '\\', user.n))
        return "runAsUserName cannot contain more than one backslash";
    if (domain.n > DOMAIN_MAX) return "runAsUserName's Domain length must be under 256 characters";
    if (!user.n) return "runAsUserName's User cannot be empty";
    if (user.n > USER_MAX)
        return "runAsUserName's User length must not be longer than 104 characters";
    size_t plain = 0;
    for (size_t i = 0; i < user.n; i++) {
        if (strchr("\"/:;|=,+*?<>@[]", user.p[i]))
            return "runAsUserName's User cannot contain the following characters: "
                   "\"/\\:;|=,+*?<>@[]";
        plain += user.p[i] != '.' && user.p[i] != ' ';
    }
    return plain ? NULL : "runAsUserName's User cannot contain only periods or spaces";
}

check_fn check_windows_options;
void check_windows_options(struct checker *c, const struct check_scope *at)
{
    enum { CREDENTIALS_MAX = 64 * 1024 };
    struct mp spec = check_get(at, "gmsaCredentialSpec"), user = check_get(at, "runAsUserName");
    const char *wrong = user.type == MP_STR ? windows_user(user.s) : NULL;
    if (spec.type == MP_STR && !spec.s.n)
        check_invalid(c, "gmsaCredentialSpec", spec,
                      "gmsaCredentialSpec cannot be an empty string");
    if (spec.type == MP_STR && spec.s.n > CREDENTIALS_MAX)
        check_invalid(c, "gmsaCredentialSpec", spec,
                      "gmsaCredentialSpec size must be under 64 KiB");
    if (wrong) check_invalid(c, "runAsUserName", user, wrong);
}

static bool is_netbios_name(struct str s)
{
    enum { NETBIOS_MAX = 15 };
    for (size_t i = 0; i < s.n; i++)
        if (strchr("/:*?\"<>|", s.p[i])) return false;
    return s.n && s.n <= NETBIOS_MAX && s.p[0] != '.';
}

check_fn check_windows_domain;
void check_windows_domain(struct checker *c, const struct check_scope *at)
{
    struct str user = mp_str(at->value), domain, label;
    if (!user.n || !str_split(&user, '\\', &domain) || !user.p || is_netbios_name(domain)) return;
    bool is_dns = true;
    while (is_dns && str_split(&domain, '.', &label)) {
        mem_auto char *lower = mem_strndup(label.p, label.n);
        for (char *p = lower; *p; p++) *p = (char)tolower((unsigned char)*p);
        is_dns = !name_check_dns_label(str_of(lower));
    }
    if (!is_dns)
        check_invalid(c, "runAsUserName", at->value,
                      "runAsUserName's Domain doesn't match the NetBios nor the DNS format");
}

check_fn check_seccomp;
void check_seccomp(struct checker *c, const struct check_scope *at)
{
    struct mp profile = check_get(at, "localhostProfile");
    bool local = mp_is(check_get(at, "type"), "Localhost");
    if (local && profile.type == MP_END)
        check_required(c, "localhostProfile", "must be set when seccomp type is Localhost");
    else if (local && name_check_inner_path(mp_str(profile)))
        check_invalid(c, "localhostProfile", profile, name_check_inner_path(mp_str(profile)));
    else if (!local && profile.type != MP_END)
        check_invalid(c, "localhostProfile", profile,
                      "can only be set when seccomp type is Localhost");
}

check_fn check_apparmor_profile;
void check_apparmor_profile(struct checker *c, const struct check_scope *at)
{
    enum { PROFILE_MAX = 4095 };
    struct mp profile = check_get(at, "localhostProfile");
    struct str name = mp_str(profile);
    bool local = mp_is(check_get(at, "type"), "Localhost");
    if (!local && profile.type != MP_END)
        check_invalid(c, "localhostProfile", profile,
                      "can only be set when AppArmor type is Localhost");
    if (!local) return;
    if (!name.n)
        check_required(c, "localhostProfile", "must be set when AppArmor type is Localhost");
    else if (strchr(" \t\r\n", name.p[0]) || strchr(" \t\r\n", name.p[name.n - 1]))
        check_invalid(c, "localhostProfile", profile, "must not be padded with whitespace");
    if (name.n > PROFILE_MAX)
        check_add(c, "FieldValueTooLong", "localhostProfile",
                  "Too long: may not be more than %d bytes", PROFILE_MAX);
}

/* Checks a DNS search domain, which may contain underscores and may be just ".". Returns an error message, or NULL if
 * the domain is valid. */
static const char *dns_search_wrong(struct str name)
{
    if (str_is(name, ".")) return NULL;
    if (str_ends(name, ".")) name.n--;
    mem_auto char *plain = mem_strndup(name.n ? name.p : "", name.n);
    for (char *p = plain; *p; p++)
        if (*p == '_') *p = p == plain || p[-1] == '.' ? 'a' : '-';
    return name_check_dns_subdomain((struct str){plain, name.n});
}

/* A letter or digit must follow the underscore at the beginning of a label. */
const char *name_check_search_domain(struct str s)
{
    for (struct str label; str_split(&s, '.', &label);)
        if (str_starts(label, "_") && (label.n == 1 || !isalnum((unsigned char)label.p[1])))
            return "a label may begin with one '_', which an alphanumeric character must follow";
    return NULL;
}

static void dns_searches(struct checker *c, struct mp searches)
{
    enum { LIST_MAX = 2048 };
    size_t total = 0;
    unsigned i = 0;
    for (struct mp_iter it = mp_items(searches); mp_iter_next(&it); i++) {
        struct str name = mp_str(it.value);
        total += name.n + (i > 0);
        mem_auto char *sub = mem_printf("searches[%u]", i);
        const char *wrong = dns_search_wrong(name);
        if (wrong) check_invalid_str(c, sub, name, wrong);
    }
    if (total > LIST_MAX)
        check_invalid(c, "searches", searches,
                      "must not have more than 2048 characters (including spaces) in the search "
                      "list");
}

check_fn check_dns_config;
void check_dns_config(struct checker *c, const struct check_scope *at)
{
    enum { SERVERS_MAX = 3, SEARCHES_MAX = 32 };
    struct mp servers = check_get(at, "nameservers"), searches = check_get(at, "searches");
    if (servers.count > SERVERS_MAX)
        check_invalid(c, "nameservers", servers, "must not have more than 3 nameservers");
    if (searches.count > SEARCHES_MAX)
        check_invalid(c, "searches", searches, "must not have more than 32 search paths");
    dns_searches(c, searches);
    unsigned i = 0;
    for (struct mp_iter it = mp_items(servers); mp_iter_next(&it); i++) {
        mem_auto char *sub = mem_printf("nameservers[%u]", i);
        const char *wrong = name_check_ip(mp_str(it.value));
        if (wrong) check_invalid(c, sub, it.value, wrong);
    }
    i = 0;
    for (struct mp_iter it = mp_items(check_get(at, "options")); mp_iter_next(&it); i++) {
        mem_auto char *sub = mem_printf("options[%u]", i);
        if (check_empty(mp_get(it.value, "name"))) check_required(c, sub, "must not be empty");
    }
}

void check_pod_dns(struct checker *c, const struct check_scope *at)
{
    struct mp config = check_get(at, "dnsConfig");
    if (!mp_is(check_get(at, "dnsPolicy"), "None")) return;
    if (config.type == MP_END)
        check_required(c, "dnsConfig", "must provide `dnsConfig` when `dnsPolicy` is None");
    else if (!mp_get(config, "nameservers").count)
        check_required(c, "dnsConfig.nameservers",
                       "must provide at least one DNS nameserver when `dnsPolicy` is None");
}

bool resource_is_extended(struct str name)
{
    return name.n && memchr(name.p, '/', name.n) && !memmem(name.p, name.n, "kubernetes.io/", 14);
}

bool resource_is_exclusive(struct str name)
{
    return resource_is_extended(name) || str_starts(name, "hugepages-");
}

void check_container_resource(struct checker *c, const char *sub, struct str name)
{
    static const char *const own[] = {"cpu", "memory", "ephemeral-storage", NULL};
    if (check_among(name, own) || str_starts(name, "hugepages-")) return;
    check_resource_name(c, sub, name);
    if (!name.n || !memchr(name.p, '/', name.n))
        check_invalid_str(c, sub, name, "must be a standard resource for containers");
    else if (!memmem(name.p, name.n, "kubernetes.io/", 14) &&
             (str_starts(name, "requests.") || name_check_qualified(name)))
        check_invalid_str(c, sub, name, "doesn't follow extended resource name standard");
}

static void resource_names(struct checker *c, struct mp amounts, const char *field)
{
    mp_each(it, amounts) {
        mem_auto char *sub = mem_printf("%s[%.*s]", field, STR_ARGS(it.key));
        check_container_resource(c, sub, it.key);
    }
}

/* Extended resources must be whole numbers, and a container that uses huge pages must also specify cpu or memory. */
void check_resource_amounts(struct checker *c, struct mp resources)
{
    static const char *const fields[] = {"limits", "requests"};
    bool huge = false, plain = false;
    for (size_t i = 0; i < COUNT_OF(fields); i++)
        mp_each(it, mp_get(resources, fields[i])) {
            int64_t milli = 0;
            huge |= str_starts(it.key, "hugepages-");
            plain |= str_is(it.key, "cpu") || str_is(it.key, "memory");
            bool device = resource_is_extended(it.key);
            if (!device || !quantity_milli(mp_str(it.value), &milli) || milli % 1000 == 0) continue;
            mem_auto char *sub = mem_printf("%s[%.*s]", fields[i], STR_ARGS(it.key));
            check_invalid(c, sub, it.value, "must be an integer");
        }
    if (huge && !plain) check_forbidden(c, "", "HugePages require cpu or memory");
}

void check_container_resources(struct checker *c, struct mp resources)
{
    size_t mark = path_field(&c->path, STR("resources"));
    resource_names(c, mp_get(resources, "limits"), "limits");
    resource_names(c, mp_get(resources, "requests"), "requests");
    check_resource_amounts(c, resources);
    path_cut(&c->path, mark);
}

static void huge_page_amounts(struct checker *c, struct mp amounts, const char *field)
{
    const size_t prefix = strlen("hugepages-");
    mp_each(it, amounts) {
        int64_t page = 0, amount = 0;
        if (!str_starts(it.key, "hugepages-") || !quantity_value(mp_str(it.value), &amount))
            continue;
        struct str size = {it.key.p + prefix, it.key.n - prefix};
        if (quantity_value(size, &page) && page > 0 && amount % page == 0) continue;
        mem_auto char *sub = mem_printf("%s[%.*s]", field, STR_ARGS(it.key));
        mem_auto char *why = mem_printf("%.*s is not positive integer multiple of %.*s",
                                        STR_ARGS(mp_str(it.value)), STR_ARGS(it.key));
        check_invalid(c, sub, it.value, why);
    }
}

/* A quantity of huge pages must be a multiple of the page size. */
check_fn check_huge_pages;
void check_huge_pages(struct checker *c, const struct check_scope *at)
{
    huge_page_amounts(c, check_get(at, "limits"), "limits");
    huge_page_amounts(c, check_get(at, "requests"), "requests");
}

/* The overhead of a pod or RuntimeClass follows the rules for the limits of a container, and is reported as such. */
check_fn check_overhead;
void check_overhead(struct checker *c, const struct check_scope *at)
{
    buf_auto struct buf resources = BUF_INIT;
    if (!at->value.count) return;
    size_t mark =
        check_is_in(at, "core.v1.PodSpec") ? path_field(&c->path, STR("overhead")) : c->path.len;
    record_write(&resources, RECORD(FIELD_VALUE("limits", at->value)));
    resource_names(c, at->value, "limits");
    check_resource_amounts(c, mp_read_buf(&resources));
    huge_page_amounts(c, at->value, "limits");
    path_cut(&c->path, mark);
}
