/* Parses an audit policy file into rules, and describes the first error that it finds. */
#include "api/audit/audit_policy_internal.h"

#include "base/mem.h"
#include "proto/codec/yaml.h"

#include <stdio.h>

enum field_type { FIELD_TEXT, FIELD_TEXTS, FIELD_FLAG, FIELD_ITEMS, FIELD_ANY };

struct field {
    const char *name;
    enum field_type type;
};

static const struct field policy_fields[] = {
    {.name = "apiVersion", .type = FIELD_TEXT},  {.name = "kind", .type = FIELD_TEXT},
    {.name = "metadata", .type = FIELD_ANY},     {.name = "rules", .type = FIELD_ITEMS},
    {.name = "omitStages", .type = FIELD_TEXTS}, {.name = "omitManagedFields", .type = FIELD_FLAG},
    {.name = NULL, .type = FIELD_ANY},
};
static const struct field rule_fields[] = {
    {.name = "level", .type = FIELD_TEXT},
    {.name = "users", .type = FIELD_TEXTS},
    {.name = "userGroups", .type = FIELD_TEXTS},
    {.name = "verbs", .type = FIELD_TEXTS},
    {.name = "resources", .type = FIELD_ITEMS},
    {.name = "namespaces", .type = FIELD_TEXTS},
    {.name = "nonResourceURLs", .type = FIELD_TEXTS},
    {.name = "omitStages", .type = FIELD_TEXTS},
    {.name = "omitManagedFields", .type = FIELD_FLAG},
    {.name = NULL, .type = FIELD_ANY},
};
static const struct field resource_fields[] = {
    {.name = "group", .type = FIELD_TEXT},
    {.name = "resources", .type = FIELD_TEXTS},
    {.name = "resourceNames", .type = FIELD_TEXTS},
    {.name = NULL, .type = FIELD_ANY},
};

/* Reports an unknown field. `where` is the path of the enclosing map followed by a dot, or "" at the top level. */
static int refuse_unknown(const char *where, struct str name, const struct field *fields,
                          struct error *err)
{
    buf_auto struct buf known = BUF_INIT;
    for (const struct field *f = fields; f->name; f++)
        buf_printf(&known, "%s%s", f == fields ? "" : ", ", f->name);
    return error_set(err, E_INVALID, "%s%.*s: there is no such field; there are %s", where,
                     (int)(name.n < 64 ? name.n : 64), name.p, known.data);
}

static int check_texts(struct mp list, const char *where, const char *name, struct error *err)
{
    unsigned i = 0;
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it); i++)
        if (it.value.type != MP_STR)
            return error_set(err, E_INVALID, "%s%s[%u]: must be a text; put it in quotes", where,
                             name, i);
    return 0;
}

static int check_value(const struct field *f, struct mp v, const char *where, struct error *err)
{
    static const char *const wanted[] = {[FIELD_TEXT] = "a text",
                                         [FIELD_TEXTS] = "a list of texts",
                                         [FIELD_FLAG] = "true or false",
                                         [FIELD_ITEMS] = "a list",
                                         [FIELD_ANY] = ""};
    static const enum mp_type types[] = {[FIELD_TEXT] = MP_STR,
                                         [FIELD_TEXTS] = MP_ARRAY,
                                         [FIELD_FLAG] = MP_BOOL,
                                         [FIELD_ITEMS] = MP_ARRAY,
                                         [FIELD_ANY] = MP_END};
    if (v.type == MP_NIL || f->type == FIELD_ANY) return 0;
    if (v.type != types[f->type])
        return error_set(err, E_INVALID, "%s%s: must be %s", where, f->name, wanted[f->type]);
    return f->type == FIELD_TEXTS ? check_texts(v, where, f->name, err) : 0;
}

static int check_fields(struct mp map, const struct field *fields, const char *where,
                        struct error *err)
{
    if (map.type != MP_MAP)
        return error_set(err, E_INVALID, "%.*s%s must have fields, such as %s",
                         (int)strlen(where) - (*where != 0), where, *where ? "" : "the policy",
                         fields->name);
    for (struct mp_iter it = mp_items(map); mp_iter_next(&it);) {
        const struct field *f = fields;
        while (f->name && !str_is(it.key, f->name)) f++;
        if (!f->name) return refuse_unknown(where, it.key, fields, err);
        int rc = check_value(f, it.value, where, err);
        if (rc) return rc;
    }
    return 0;
}

static int read_stages(struct mp list, const char *where, unsigned *out, struct error *err)
{
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it);) {
        unsigned stage = AUDIT_STAGE_RECEIVED;
        while (stage <= AUDIT_STAGE_PANIC && !mp_is(it.value, audit_stage_name(stage))) stage *= 2;
        if (stage > AUDIT_STAGE_PANIC)
            return error_set(err, E_INVALID,
                             "%somitStages: '%.*s' is no stage; there are RequestReceived, "
                             "ResponseStarted, ResponseComplete and Panic",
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
                     "%slevel: %s%.*s%s; write None, Metadata, Request or RequestResponse", where,
                     text.n ? "'" : "", (int)(text.n < 64 ? text.n : 64), text.n ? text.p : "",
                     text.n ? "' is no level" : "is missing");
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
        int rc = check_fields(it.value, resource_fields, at, err);
        if (rc) return rc;
        struct str group = mp_str(mp_get(it.value, "group"));
        if (group.n && memchr(group.p, '/', group.n))
            return error_set(err, E_INVALID,
                             "%sgroup: must be without a version, such as apps instead of apps/v1",
                             at);
        if (list_of(it.value, "resourceNames").count && !list_of(it.value, "resources").count)
            return error_set(err, E_INVALID, "%sresourceNames: needs resources beside it", at);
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
    int rc = check_fields(rule, rule_fields, where, err);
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
                         "%snonResourceURLs: no request has both a resource and such a path; make "
                         "two rules",
                         where);
    return rc;
}

static int read_policy(struct audit_policy *p, struct mp policy, struct error *err)
{
    int rc = check_fields(policy, policy_fields, "", err);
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
                         "rules: there is none, so nothing would be recorded; '- level: Metadata' "
                         "records every request");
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
