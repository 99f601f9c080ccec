/* Parses an audit policy file into rules, and describes the first error that it finds. */
#include "api/audit/audit_policy_internal.h"

#include "base/mem.h"
#include "proto/codec/config_fields.h"
#include "proto/codec/yaml.h"

#include <stdio.h>

static const struct config_field policy_fields[] = {
    {.name = "apiVersion", .type = CONFIG_TEXT},
    {.name = "kind", .type = CONFIG_TEXT},
    {.name = "metadata", .type = CONFIG_ANY},
    {.name = "rules", .type = CONFIG_ITEMS},
    {.name = "omitStages", .type = CONFIG_TEXTS},
    {.name = "omitManagedFields", .type = CONFIG_FLAG},
    {.name = NULL, .type = CONFIG_ANY},
};
static const struct config_field rule_fields[] = {
    {.name = "level", .type = CONFIG_TEXT},
    {.name = "users", .type = CONFIG_TEXTS},
    {.name = "userGroups", .type = CONFIG_TEXTS},
    {.name = "verbs", .type = CONFIG_TEXTS},
    {.name = "resources", .type = CONFIG_ITEMS},
    {.name = "namespaces", .type = CONFIG_TEXTS},
    {.name = "nonResourceURLs", .type = CONFIG_TEXTS},
    {.name = "omitStages", .type = CONFIG_TEXTS},
    {.name = "omitManagedFields", .type = CONFIG_FLAG},
    {.name = NULL, .type = CONFIG_ANY},
};
static const struct config_field resource_fields[] = {
    {.name = "group", .type = CONFIG_TEXT},
    {.name = "resources", .type = CONFIG_TEXTS},
    {.name = "resourceNames", .type = CONFIG_TEXTS},
    {.name = NULL, .type = CONFIG_ANY},
};

static int read_stages(struct mp list, const char *where, unsigned *out, struct error *err)
{
    mp_each(it, list) {
        unsigned stage = AUDIT_STAGE_RECEIVED;
        while (stage <= AUDIT_STAGE_PANIC && !mp_is(it.value, audit_stage_name(stage))) stage *= 2;
        if (stage > AUDIT_STAGE_PANIC)
            return error_set(err, E_INVALID,
                             "%somitStages: '%.*s' is not a valid stage; the stages are "
                             "RequestReceived, ResponseStarted, ResponseComplete and Panic",
                             where, (int)(it.value.s.n < 64 ? it.value.s.n : 64), it.value.s.p);
        *out |= stage;
    }
    return 0;
}

static int read_level(struct mp level, const char *where, enum audit_level *out, struct error *err)
{
    for (unsigned i = 0; i < AUDIT_LEVELS; i++) {
        *out = i;
        if (mp_is(level, audit_level_name(i))) return 0;
    }
    struct str text = mp_str(level);
    return error_set(err, E_INVALID,
                     "%slevel: %s%.*s%s; use None, Metadata, Request or RequestResponse", where,
                     text.n ? "'" : "", (int)(text.n < 64 ? text.n : 64), text.n ? text.p : "",
                     text.n ? "' is not a valid level" : "is missing");
}

/* Returns the named list, or MP_END if it is missing or empty. */
static struct mp list_of(struct mp map, const char *name)
{
    struct mp list = mp_get(map, name);
    return list.type == MP_ARRAY && list.count ? list : (struct mp){.type = MP_END};
}

static int check_resources(struct mp resources, const char *where, struct error *err)
{
    unsigned i = 0;
    for (struct mp_iter it = mp_items(resources); mp_iter_next(&it); i++) {
        char at[64];
        snprintf(at, sizeof at, "%sresources[%u].", where, i);
        int rc = config_check_fields(it.value, resource_fields, at, err);
        if (rc) return rc;
        struct str group = mp_str(mp_get(it.value, "group"));
        if (group.n && memchr(group.p, '/', group.n))
            return error_set(err, E_INVALID,
                             "%sgroup: must not include a version, such as apps instead of apps/v1",
                             at);
        if (list_of(it.value, "resourceNames").count && !list_of(it.value, "resources").count)
            return error_set(err, E_INVALID,
                             "%sresourceNames: requires resources in the same entry", at);
    }
    return 0;
}

static int check_paths(struct mp paths, const char *where, struct error *err)
{
    unsigned i = 0;
    for (struct mp_iter it = mp_items(paths); mp_iter_next(&it); i++) {
        struct str s = mp_str(it.value);
        const char *star = s.n ? memchr(s.p, '*', s.n) : NULL;
        if (str_is(s, "*")) continue;
        if (!s.n || *s.p != '/' || (star && star + 1 < s.p + s.n))
            return error_set(err, E_INVALID,
                             "%snonResourceURLs[%u]: must begin with a slash, and have a star only "
                             "at its end, such as /healthz*",
                             where, i);
    }
    return 0;
}

static int read_rule(struct mp rule, unsigned number, const struct audit_verdict *defaults,
                     struct audit_rule *out, struct error *err)
{
    char where[32];
    snprintf(where, sizeof where, "rules[%u].", number);
    int rc = config_check_fields(rule, rule_fields, where, err);
    if (rc) return rc;
    *out = (struct audit_rule){
        .users = list_of(rule, "users"),
        .groups = list_of(rule, "userGroups"),
        .verbs = list_of(rule, "verbs"),
        .resources = list_of(rule, "resources"),
        .namespaces = list_of(rule, "namespaces"),
        .paths = list_of(rule, "nonResourceURLs"),
        .verdict = *defaults,
    };
    out->verdict.omits_managed_fields =
        mp_bool(mp_get(rule, "omitManagedFields"), defaults->omits_managed_fields);
    rc = read_level(mp_get(rule, "level"), where, &out->verdict.level, err);
    if (!rc) rc = read_stages(mp_get(rule, "omitStages"), where, &out->verdict.omitted, err);
    if (!rc) rc = check_resources(out->resources, where, err);
    if (!rc) rc = check_paths(out->paths, where, err);
    if (!rc && out->paths.count && (out->resources.count || out->namespaces.count))
        return error_set(err, E_INVALID,
                         "%snonResourceURLs: a rule cannot match both resources and non-resource "
                         "URLs; use two rules",
                         where);
    return rc;
}

static int read_policy(struct audit_policy *p, struct mp policy, struct error *err)
{
    int rc = config_check_fields(policy, policy_fields, "", err);
    if (rc) return rc;
    if (!mp_is(mp_get(policy, "apiVersion"), "audit.k8s.io/v1") ||
        !mp_is(mp_get(policy, "kind"), "Policy"))
        return error_set(err, E_INVALID,
                         "it must begin with 'apiVersion: audit.k8s.io/v1' and 'kind: Policy'");
    struct mp rules = list_of(policy, "rules");
    struct audit_verdict defaults = {.omits_managed_fields =
                                         mp_bool(mp_get(policy, "omitManagedFields"), false)};
    rc = read_stages(mp_get(policy, "omitStages"), "", &defaults.omitted, err);
    if (rc) return rc;
    if (!rules.count)
        return error_set(err, E_INVALID,
                         "rules: the list is empty, so nothing would be recorded; '- level: "
                         "Metadata' records every request");
    p->omitted = defaults.omitted;
    p->rules = mem_zalloc(rules.count * sizeof *p->rules);
    for (struct mp_iter it = mp_items(rules); !rc && mp_iter_next(&it); p->count++)
        rc = read_rule(it.value, p->count, &defaults, &p->rules[p->count], err);
    return rc;
}

int audit_policy_parse(struct str text, struct audit_policy **out, struct error *err)
{
    struct audit_policy *p = mem_new(struct audit_policy);
    int rc = yaml_parse(text.p ? text.p : "", text.n, &p->document, err);
    if (!rc) rc = read_policy(p, mp_read_buf(&p->document), err);
    if (rc)
        audit_policy_free(p);
    else
        *out = p;
    return rc;
}
