#include "kube/admission/webhook/rules.h"

const char *rule_operation_name(enum rule_operation operation)
{
    return operation == RULE_CREATE   ? "CREATE"
           : operation == RULE_UPDATE ? "UPDATE"
           : operation == RULE_DELETE ? "DELETE"
                                      : "CONNECT";
}

static bool list_takes(struct mp list, struct str text)
{
    return mp_list_has(list, STR("*")) || mp_list_has(list, text);
}

/* Matches a resource pattern such as "pods" or "pods/status". A lone "*" matches every resource but no subresource. A
 * "*" after the slash matches the resource and all of its subresources. A "*" on both sides matches everything. */
static bool takes_resource(struct str pattern, const struct rule_request *r)
{
    struct str resource = {0}, subresource = {0};
    str_split(&pattern, '/', &resource);
    bool divided = str_split(&pattern, '/', &subresource);
    if (!str_is(resource, "*") && !str_eq(resource, r->resource)) return false;
    return divided ? str_is(subresource, "*") || str_eq(subresource, r->subresource)
                   : !r->subresource.n;
}

static bool takes_scope(struct mp scope, const struct rule_request *r)
{
    struct str wanted = mp_str(scope);
    return !wanted.n || r->any_scope || str_is(wanted, "*") ||
           str_is(wanted, r->namespaced ? "Namespaced" : "Cluster");
}

static bool takes_name(struct mp names, const struct rule_request *r)
{
    return !names.count || !r->name.p || mp_list_has(names, r->name);
}

bool rule_matches(struct mp rule, const struct rule_request *r)
{
    bool resource = false;
    if (!list_takes(mp_get(rule, "operations"), str_of(rule_operation_name(r->operation))) ||
        !list_takes(mp_get(rule, "apiGroups"), r->group) ||
        (r->version.p && !list_takes(mp_get(rule, "apiVersions"), r->version)) ||
        !takes_scope(mp_get(rule, "scope"), r) || !takes_name(mp_get(rule, "resourceNames"), r))
        return false;
    for (struct mp_iter it = mp_items(mp_get(rule, "resources")); !resource && mp_iter_next(&it);)
        resource = takes_resource(mp_str(it.value), r);
    return resource;
}

bool rules_match(struct mp rules, const struct rule_request *r)
{
    mp_each(it, rules)
        if (rule_matches(it.value, r)) return true;
    return false;
}

bool rules_match_kind(struct mp rules, const struct rule_request *r, const struct kind *kind)
{
    struct rule_request any = *r;
    any.group = str_of(kind->group);
    any.version = (struct str){0};
    bool matches = rules_match(rules, &any);
    for (unsigned i = 0; !matches && i < kind->version_count; i++) {
        if (str_is(any.group, kind->versions[i].group)) continue;
        any.group = str_of(kind->versions[i].group);
        matches = rules_match(rules, &any);
    }
    return matches;
}

void rule_request_for_bindings(struct rule_request *r)
{
    r->resource = STR("bindings");
    r->subresource = (struct str){0};
}

static bool takes_version(struct mp rules, struct rule_request r, const struct kind_version *v)
{
    r.group = str_of(v->group);
    r.version = str_of(v->version);
    return rules_match(rules, &r);
}

const struct kind_version *rules_choose_version(struct mp rules, bool exact,
                                                const struct rule_request *r,
                                                const struct kind_version *const *versions,
                                                size_t count, const struct kind_version *used)
{
    if (used && takes_version(rules, *r, used)) return used;
    for (size_t i = 0; i < count && !(exact && used); i++)
        if (takes_version(rules, *r, versions[i])) return versions[i];
    return NULL;
}
