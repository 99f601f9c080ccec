/* Validation rules for Roles, ClusterRoles, their bindings, and PriorityClasses. */
#include "kube/validation/checker.h"

#define ACCESS_GROUP "rbac.authorization.k8s.io"

check_fn check_role_ref;
void check_role_ref(struct checker *c, const struct check_scope *at)
{
    static const char *const groups[] = {ACCESS_GROUP, NULL};
    static const char *const cluster_wide[] = {"ClusterRole", NULL};
    static const char *const namespaced[] = {"Role", "ClusterRole", NULL};
    struct mp ref = at->value, kind = mp_get(ref, "kind"), old = mp_get(at->old, "roleRef");

    struct mp group = mp_get(ref, "apiGroup"), name = mp_get(ref, "name");
    bool cluster = !c->kind->namespaced;
    if (ref.type == MP_MAP && !mp_is(group, ACCESS_GROUP))
        check_unsupported(c, "roleRef.apiGroup", mp_str(group), groups);
    if (!mp_is(kind, "ClusterRole") && (cluster || !mp_is(kind, "Role")))
        check_unsupported(c, "roleRef.kind", mp_str(kind), cluster ? cluster_wide : namespaced);
    const char *wrong = check_empty(name) ? NULL : name_check_path_segment(mp_str(name));
    if (check_empty(name)) check_required(c, "roleRef.name", NULL);
    if (wrong) check_invalid(c, "roleRef.name", name, wrong);
    if (old.type == MP_MAP && !mp_same(old, ref))
        check_invalid(c, "roleRef", ref, "cannot change roleRef");
}

check_fn check_subject;
void check_subject(struct checker *c, const struct check_scope *at)
{
    static const char *const kinds[] = {"ServiceAccount", "User", "Group", NULL};
    static const char *const groups[] = {ACCESS_GROUP, NULL}, *const core[] = {"", NULL};
    struct mp kind = check_get(at, "kind"), name = check_get(at, "name");
    struct mp group = check_get(at, "apiGroup");
    bool is_account = mp_is(kind, "ServiceAccount");
    if (check_empty(name)) check_required(c, "name", NULL);
    if (!is_account && !mp_is(kind, "User") && !mp_is(kind, "Group")) {
        check_unsupported(c, "kind", mp_str(kind), kinds);
        return;
    }
    if (is_account && !check_empty(group)) check_unsupported(c, "apiGroup", mp_str(group), core);
    if (!is_account && !mp_is(group, ACCESS_GROUP))
        check_unsupported(c, "apiGroup", mp_str(group), groups);
    if (is_account && !c->kind->namespaced && check_empty(check_get(at, "namespace")))
        check_required(c, "namespace", NULL);
    const char *wrong =
        is_account && !check_empty(name) ? name_check_dns_subdomain(mp_str(name)) : NULL;
    if (wrong) check_invalid(c, "name", name, wrong);
}

check_fn check_policy_rule;
void check_policy_rule(struct checker *c, const struct check_scope *at)
{
    bool paths = !check_empty(check_get(at, "nonResourceURLs"));
    bool groups = !check_empty(check_get(at, "apiGroups"));
    bool resources = !check_empty(check_get(at, "resources"));
    bool named = !check_empty(check_get(at, "resourceNames"));
    if (check_empty(check_get(at, "verbs")))
        check_required(c, "verbs", "verbs must contain at least one value");
    if (paths && c->kind->namespaced)
        check_invalid(c, "nonResourceURLs", check_get(at, "nonResourceURLs"),
                      "namespaced rules cannot apply to non-resource URLs");
    if (paths && (groups || resources || named))
        check_invalid(c, "nonResourceURLs", check_get(at, "nonResourceURLs"),
                      "rules cannot apply to both regular resources and non-resource URLs");
    if (paths) return;
    if (!groups)
        check_required(c, "apiGroups", "resource rules must supply at least one api group");
    if (!resources)
        check_required(c, "resources", "resource rules must supply at least one resource");
}

/* Returns whether the cluster has a built-in class with this name, value and globalDefault. */
static bool is_system_class(const struct checker *c, struct str name, struct mp class)
{
    for (unsigned i = 0; i < schema_bootstrap_object_count; i++) {
        const struct schema_bootstrap_object *o = &schema_bootstrap_objects[i];
        if (o->kind == c->kind && str_is(name, o->name))
            return mp_same(mp_get(class, "value"), mp_get(mp_read(o->bytes, o->len), "value")) &&
                   !mp_bool(mp_get(class, "globalDefault"), false);
    }
    return false;
}

check_fn check_priority_class;
void check_priority_class(struct checker *c, const struct check_scope *at)
{
    enum { HIGHEST = 1000000000 };
    struct mp value = check_get(at, "value");
    struct str name = mp_str(mp_path(at->object, "metadata.name"));
    bool built_in = str_starts(name, "system-");
    if (built_in && !is_system_class(c, name, at->object))
        check_forbidden(c, "metadata.name",
                        "priority class names with 'system-' prefix are reserved for system use "
                        "only");
    if (!built_in && mp_i64(value, 0) > HIGHEST)
        check_forbidden(c, "value",
                        "maximum allowed value of a user defined priority is 1000000000");
    if (at->old.type == MP_MAP && mp_i64(mp_get(at->old, "value"), 0) != mp_i64(value, 0))
        check_forbidden(c, "value", "may not be changed in an update.");
}
