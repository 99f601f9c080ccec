#include "api/write/escalation.h"

#include "api/auth/authorize.h"
#include "api/server/reply.h"
#include "base/mem.h"
#include "proto/object/edit.h"

/* A rule grants every combination of its verbs, names, resources and groups, and each of these permissions is compared
 * with the user's rules. A role that exceeds these limits is rejected without being checked in full. */
enum { GRANTS_MAX = 100 * 1000, COMPARISONS_MAX = 50 * 1000 * 1000 };
/* The size in bytes at which the list of missing permissions in an error is cut off. A single permission can be as long
 * as a request. */
enum { MISSING_MAX = 16 * 1024 };

struct escalation {
    const struct rbac *table;
    struct rbac_user *user;
    struct str ns;
    size_t checked, most;
    /* The last missing permission, and the text that lists them all. Verbs on the same resource or path share a
     * line. */
    struct rbac_access last;
    struct buf missing;
};

static void put_quoted(struct buf *out, const char *key, struct str value)
{
    buf_printf(out, "%s:[\"%.*s\"], ", key, STR_ARGS(value));
}

static bool same_object(const struct rbac_access *a, const struct rbac_access *b)
{
    return a->path.p == b->path.p && a->group.p == b->group.p && a->resource.p == b->resource.p &&
           a->name.p == b->name.p;
}

/* Adds a missing permission to the text, in the form {APIGroups:[""], Resources:["pods"], Verbs:["get" "list"]}. */
static void grant_put_missing(struct escalation *g, const struct rbac_access *a)
{
    struct buf *out = &g->missing;
    if (g->last.verb.p && same_object(&g->last, a)) {
        out->len -= 2;
        buf_printf(out, " \"%.*s\"]}", STR_ARGS(a->verb));
        return;
    }
    buf_puts(out, "\n{");
    if (a->path.p) {
        put_quoted(out, "NonResourceURLs", a->path);
    } else {
        put_quoted(out, "APIGroups", a->group);
        buf_printf(out, "Resources:[\"%.*s%s%.*s\"], ", STR_ARGS(a->resource),
                   a->subresource.n ? "/" : "", STR_ARGS(a->subresource));
        if (!a->all_names) put_quoted(out, "ResourceNames", a->name);
    }
    buf_printf(out, "Verbs:[\"%.*s\"]}", STR_ARGS(a->verb));
    g->last = *a;
}

static bool grant_check(void *ctx, const struct rbac_access *a)
{
    struct escalation *g = ctx;
    struct rbac_access in_namespace = *a;
    in_namespace.ns = g->ns;
    /* The namespace applies to non-resource URLs too. A RoleBinding gives no access to them, so a user who has such a
     * rule through one may safely grant it again. */
    if (!rbac_allows(g->table, g->user, &in_namespace, NULL)) grant_put_missing(g, a);
    return ++g->checked < g->most && g->missing.len < MISSING_MAX;
}

static bool next_rule(void *ctx, const struct rbac_rule *rule)
{
    (void)ctx, (void)rule;
    return true;
}

/* Returns how many individual permissions can be checked within the limits, given the number of rules that the user
 * has. */
static size_t grants_most(const struct escalation *g)
{
    size_t cost = rbac_each_rule(g->table, g->user, g->ns, next_rule, NULL);
    size_t most = COMPARISONS_MAX / (cost + 1) + 1;
    return most < GRANTS_MAX ? most : GRANTS_MAX;
}

static void put_groups(struct mp groups, struct buf *out)
{
    buf_putc(out, '[');
    mp_each(it, groups)
        buf_printf(out, "%s\"%.*s\"", out->data[out->len - 1] == '[' ? "" : " ",
                   (int)mp_str(it.value).n, mp_str(it.value).p);
    buf_putc(out, ']');
}

/* Returns whether the user has all permissions of these rules in the route's namespace, and sends an error response if
 * not. */
static bool has_permissions(struct request *r, struct rbac_user *u, struct str name,
                            const struct rbac_rule *rules, size_t count)
{
    struct escalation g = {
        .table = authorizer_table(r->api->authorizer), .user = u, .ns = r->route.ns};
    buf_auto struct buf text = BUF_INIT;
    const struct rbac_access everything = {.verb = STR("*"),
                                           .group = STR("*"),
                                           .resource = STR("*"),
                                           .ns = r->route.ns,
                                           .all_names = true};
    const struct rbac_access every_path = {.verb = STR("*"), .path = STR("*"), .ns = r->route.ns};
    if (!g.table) {
        reply_error(r, 503, NULL, "this master has not read the roles yet; try again");
        return false;
    }
    if (rbac_allows(g.table, u, &everything, NULL) && rbac_allows(g.table, u, &every_path, NULL))
        return true;
    g.most = grants_most(&g);
    bool whole = true;
    for (size_t i = 0; i < count && whole; i++) whole = rbac_rule_each(&rules[i], grant_check, &g);
    bool good = whole && !g.missing.len;
    if (!whole && !g.missing.len) {
        buf_printf(&text,
                   "the role grants %zu or more permissions, too many to check for escalation; "
                   "split it, or let a cluster-admin write it",
                   g.most);
    } else if (!good) {
        buf_printf(&text, "user \"%.*s\" (groups=", STR_ARGS(u->name));
        put_groups(u->groups, &text);
        buf_printf(&text, ") is attempting to grant RBAC permissions not currently held:%s",
                   g.missing.data);
        if (!whole) buf_puts(&text, "\nand possibly more");
    }
    if (!good) authorize_refuse(r, name, text.data);
    buf_free(&g.missing);
    return good;
}

static bool may(struct request *r, struct rbac_user *u, const char *verb, const char *resource,
                struct str name)
{
    return authorizer_decide(r->api->authorizer, u,
                             &(struct rbac_access){.verb = str_of(verb),
                                                   .group = STR("rbac.authorization.k8s.io"),
                                                   .resource = str_of(resource),
                                                   .ns = r->route.ns,
                                                   .name = name},
                             NULL) == ACCESS_ALLOWED;
}

static bool check_role(struct request *r, struct rbac_user *u, struct mp old, struct mp next)
{
    struct str name = mp_str(mp_path(next, "metadata.name"));
    struct mp list = mp_get(next, "rules");
    size_t count = 0;
    if (may(r, u, "escalate", r->route.kind->resource, r->route.name)) return true;
    struct rbac_rule *rules = mem_alloc((list.count + 1) * sizeof *rules);
    mp_each(it, list) rbac_rule_read(it.value, &rules[count++]);
    bool good = has_permissions(r, u, name, rules, count);
    while (count) rbac_rule_free(&rules[--count]);
    mem_free(rules);
    bool aggregates = mp_get(next, "aggregationRule").type == MP_MAP ||
                      mp_get(old, "aggregationRule").type == MP_MAP;
    if (good && aggregates && !authorize_is_cluster_admin(r)) {
        authorize_refuse(r, name, "must have cluster-admin privileges to use the aggregationRule");
        return false;
    }
    return good;
}

static bool check_binding(struct request *r, struct rbac_user *u, struct mp next)
{
    struct mp ref = mp_get(next, "roleRef");
    bool of_namespace = mp_is(mp_get(ref, "kind"), "Role");
    const char *resource = of_namespace ? "roles" : "clusterroles";
    struct str name = mp_str(mp_get(ref, "name"));
    const struct rbac *table = authorizer_table(r->api->authorizer);
    const struct rbac_rule *rules = NULL;
    size_t count = 0;
    if (may(r, u, "bind", resource, name)) return true;
    if (table && !rbac_find_role(table, ref, r->route.ns, &rules, &count)) {
        reply_missing(r,
                      of_namespace ? "roles.rbac.authorization.k8s.io"
                                   : "clusterroles.rbac.authorization.k8s.io",
                      name);
        return false;
    }
    return has_permissions(r, u, mp_str(mp_path(next, "metadata.name")), rules, count);
}

/* Appends the document without the fields that the garbage collector edits, and without those that change on every
 * write. */
static void put_own_content(struct mp doc, struct buf *out)
{
    static const struct edit of_others[] = {{.key = "finalizers"},
                                            {.key = "ownerReferences"},
                                            {.key = "managedFields"},
                                            {.key = "resourceVersion"}};
    buf_auto struct buf metadata = BUF_INIT;
    edit_map(mp_get(doc, "metadata"), of_others, 4, &metadata);
    edit_put(out, doc, "metadata", buf_str(&metadata));
}

static bool is_same(struct mp old, struct mp next)
{
    buf_auto struct buf a = BUF_INIT, b = BUF_INIT;
    if (old.type != MP_MAP) return false;
    put_own_content(old, &a);
    put_own_content(next, &b);
    return mp_same(mp_read_buf(&a), mp_read_buf(&b));
}

bool escalation_check(struct request *r, struct mp old, struct mp next)
{
    if (r->masters || !r->api->authorizer || !rbac_holds(r->route.kind)) return true;
    if (is_same(old, next)) return true;
    struct request_user u;
    request_user_init(&u, r);
    bool role = r->route.kind == kind_role || r->route.kind == kind_clusterrole;
    bool good = role ? check_role(r, &u.user, old, next) : check_binding(r, &u.user, next);
    request_user_free(&u);
    return good;
}
