#include "api/audit/audit_policy_internal.h"

#include "base/mem.h"

const char *audit_level_name(enum audit_level level)
{
    static const char *const names[AUDIT_LEVELS] = {"None", "Metadata", "Request",
                                                    "RequestResponse"};
    return names[level];
}

const char *audit_stage_name(enum audit_stage stage)
{
    return stage == AUDIT_STAGE_RECEIVED   ? "RequestReceived"
           : stage == AUDIT_STAGE_STARTED  ? "ResponseStarted"
           : stage == AUDIT_STAGE_COMPLETE ? "ResponseComplete"
                                           : "Panic";
}

void audit_policy_free(struct audit_policy *p)
{
    if (!p) return;
    buf_free(&p->document);
    mem_free(p->rules);
    mem_free(p);
}

static bool matches_any_group(struct mp wanted, struct mp groups)
{
    mp_each(it, groups)
        if (mp_list_has(wanted, mp_str(it.value))) return true;
    return false;
}

/* A trailing asterisk, as in "/healthz*", matches every path with that prefix. */
static bool matches_path(struct mp wanted, struct str path)
{
    mp_each(it, wanted) {
        struct str s = mp_str(it.value);
        bool begins = s.n && s.p[s.n - 1] == '*';
        if (begins) s.n--;
        if (begins ? path.n >= s.n && memcmp(path.p, s.p, s.n) == 0 : str_eq(path, s)) return true;
    }
    return false;
}

/* `wanted` is a resource ("pods"), a subresource ("pods/log"), or an asterisk, which matches everything. An asterisk
 * after "pods/" matches pods and all their subresources. An asterisk before "/scale" matches that subresource of any
 * resource. */
static bool matches_resource(struct str wanted, const struct audit_subject *s)
{
    struct str rest = wanted, resource;
    if (!str_split(&rest, '/', &resource)) return false;
    bool any = str_is(resource, "*");
    if (!rest.p) return any || (!s->subresource.n && str_eq(resource, s->resource));
    if (any) return s->subresource.n && str_eq(rest, s->subresource);
    return str_eq(resource, s->resource) &&
           (str_is(rest, "*") || (s->subresource.n && str_eq(rest, s->subresource)));
}

static bool has_items(struct mp list)
{
    return list.type == MP_ARRAY && list.count;
}

static bool matches_item(struct mp item, const struct audit_subject *s)
{
    struct str group = mp_str(mp_get(item, "group"));
    struct mp resources = mp_get(item, "resources"), names = mp_get(item, "resourceNames");
    if (!str_is(group, "*") && !str_eq(group, s->group)) return false;
    if (!has_items(resources)) return true;
    if (has_items(names) && !mp_list_has(names, s->name)) return false;
    mp_each(it, resources)
        if (matches_resource(mp_str(it.value), s)) return true;
    return false;
}

static bool matches_resources(const struct audit_rule *r, const struct audit_subject *s)
{
    if (s->path.p) return false;
    if (r->namespaces.count && !mp_list_has(r->namespaces, s->ns)) return false;
    if (!r->resources.count) return true;
    mp_each(it, r->resources)
        if (matches_item(it.value, s)) return true;
    return false;
}

static bool matches(const struct audit_rule *r, const struct audit_subject *s)
{
    if (r->users.count && !(s->user.p && mp_list_has(r->users, s->user))) return false;
    if (r->groups.count && !matches_any_group(r->groups, s->groups)) return false;
    if (r->verbs.count && !mp_list_has(r->verbs, s->verb)) return false;
    if (r->namespaces.count || r->resources.count) return matches_resources(r, s);
    return !r->paths.count || (s->path.p && matches_path(r->paths, s->path));
}

struct audit_verdict audit_policy_decide(const struct audit_policy *p,
                                         const struct audit_subject *s)
{
    for (unsigned i = 0; i < p->count; i++)
        if (matches(&p->rules[i], s)) return p->rules[i].verdict;
    return (struct audit_verdict){.level = AUDIT_LEVEL_NONE, .omitted = p->omitted};
}
