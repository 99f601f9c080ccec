/* Roles come from the table schema_role_rules; here are the bindings, and how both become objects. */
#include "actors/controllers/default_roles.h"

#include "base/mem.h"
#include "proto/object/object_fields.h"

#include <stdio.h>

#define API_GROUP "rbac.authorization.k8s.io"
/* "system:aggregate-to-edit": a part of the aggregated role edit. */
#define AGGREGATE "system:aggregate-to-"
/* Whoever may view a namespace may see what its pods use. */
#define METRICS_READER "system:aggregated-metrics-reader"
/* "system:controller:x": the role of the controller's service account x, which is bound to it. */
#define CONTROLLERS "system:controller:"

/* The bindings of all other roles. */
static const struct {
    const char *name, *role, *subjects;
} bindings[] = {
    {"cluster-admin", "cluster-admin", "Group system:masters"},
    {"system:basic-user", "system:basic-user", "Group system:authenticated"},
    {"system:discovery", "system:discovery", "Group system:authenticated"},
    {"system:kube-controller-manager", "system:kube-controller-manager",
     "User system:kube-controller-manager"},
    {"system:kube-dns", "system:kube-dns", "ServiceAccount kube-dns"},
    {"system:kube-scheduler", "system:kube-scheduler", "User system:kube-scheduler"},
    {"system:monitoring", "system:monitoring", "Group system:monitoring"},
    {"system:node", "system:node", ""},
    {"system:node-proxier", "system:node-proxier", "User system:kube-proxy"},
    {"system:public-info-viewer", "system:public-info-viewer",
     "Group system:authenticated,Group system:unauthenticated"},
    {"system:service-account-issuer-discovery", "system:service-account-issuer-discovery",
     "Group system:serviceaccounts"},
    {"system:volume-scheduler", "system:volume-scheduler", "User system:kube-scheduler"},
    {"kube-system/system::extension-apiserver-authentication-reader",
     "extension-apiserver-authentication-reader",
     "User system:kube-controller-manager,User system:kube-scheduler"},
    {"kube-system/system::leader-locking-kube-controller-manager",
     "system::leader-locking-kube-controller-manager",
     "User system:kube-controller-manager,ServiceAccount kube-controller-manager"},
    {"kube-system/system::leader-locking-kube-scheduler", "system::leader-locking-kube-scheduler",
     "User system:kube-scheduler,ServiceAccount kube-scheduler"},
};
enum { BINDING_COUNT = COUNT_OF(bindings) };

/* Takes the text up to the separator, or all of it, off `rest`. */
static struct str cut(struct str *rest, char separator)
{
    const char *at = rest->n ? memchr(rest->p, separator, rest->n) : NULL;
    struct str first = at ? (struct str){rest->p, (size_t)(at - rest->p)} : *rest;
    *rest = at ? (struct str){at + 1, rest->n - first.n - 1} : (struct str){0};
    return first;
}

/* Splits "namespace/name"; a name alone is cluster-scoped. */
static struct str split_name(const char *text, istr *ns)
{
    struct str name = str_of(text);
    *ns = strchr(text, '/') ? istr_get(cut(&name, '/')) : NULL;
    return name;
}

void default_roles_each(default_role_fn *fn, void *ctx)
{
    istr ns;
    for (unsigned i = 0; i < schema_role_rule_count; i++) {
        if (i && !strcmp(schema_role_rules[i].role, schema_role_rules[i - 1].role)) continue;
        struct str name = split_name(schema_role_rules[i].role, &ns);
        fn(ctx, ns ? kind_role : kind_clusterrole, ns, name);
        if (str_starts(name, CONTROLLERS))
            fn(ctx, ns ? kind_binding : kind_clusterbinding, ns, name);
    }
    for (unsigned i = 0; i < BINDING_COUNT; i++) {
        struct str name = split_name(bindings[i].name, &ns);
        fn(ctx, ns ? kind_binding : kind_clusterbinding, ns, name);
    }
}

/* Texts that commas separate; "core" is the group without a name. */
static struct record_field split_list(const char *key, const char *text, struct record_list *list)
{
    for (struct str rest = str_of(text); rest.n;) {
        struct str one = cut(&rest, ',');
        record_list_add(list, FIELD_TEXT(NULL, str_is(one, "core") ? STR("") : one));
    }
    return FIELD_LIST(key, list);
}

/* The label of roles that are a part of this aggregated role, if there is one. */
enum { LABEL_MAX = 80 };
static struct record_field aggregate_label(struct str aggregated, char label[LABEL_MAX])
{
    if (!aggregated.n) return FIELD_NONE;
    snprintf(label, LABEL_MAX, API_GROUP "/aggregate-to-%.*s", STR_ARGS(aggregated));
    return FIELD_TEXT(label, "true");
}

#define FIELD_ROLE_METADATA(label)                                                                 \
    FIELD_MAP(                                                                                     \
        "metadata",                                                                                \
        FIELD_MAP("labels", FIELD_TEXT("kubernetes.io/bootstrapping", "rbac-defaults"), label),    \
        FIELD_MAP("annotations",                                                                   \
                  FIELD_TEXT("rbac.authorization.kubernetes.io/autoupdate", "true")))

static void add_rule(struct record_list *rules, const struct schema_role_rule *r)
{
    bool paths = !strcmp(r->groups, "-");
    record_list_auto struct record_list verbs = {0}, groups = {0}, resources = {0}, names = {0};
    record_list_add(
        rules,
        RECORD(split_list("verbs", r->verbs, &verbs),
               FIELD_IF(!paths, split_list("apiGroups", r->groups, &groups)),
               split_list(paths ? "nonResourceURLs" : "resources", r->resources, &resources),
               FIELD_IF(!paths && *r->names, split_list("resourceNames", r->names, &names))));
}

static struct doc *role_body(istr ns, struct str name)
{
    char own_label[LABEL_MAX], parts_label[LABEL_MAX];
    bool aggregated = false; /* its rules are those of other roles */
    struct str part_of = {0};
    if (str_starts(name, AGGREGATE))
        part_of = (struct str){name.p + strlen(AGGREGATE), name.n - strlen(AGGREGATE)};
    else if (str_is(name, METRICS_READER))
        part_of = STR("view");
    else if (!ns && (str_is(name, "edit") || str_is(name, "view")))
        part_of = str_is(name, "edit") ? STR("admin") : STR("edit");
    record_list_auto struct record_list rules = {0};
    for (unsigned i = 0; i < schema_role_rule_count; i++) {
        istr where;
        if (!str_eq(split_name(schema_role_rules[i].role, &where), name) || where != ns) continue;
        aggregated = !*schema_role_rules[i].verbs;
        if (aggregated) break;
        add_rule(&rules, &schema_role_rules[i]);
    }
    return RECORD_DOC(
        FIELD_ROLE_METADATA(aggregate_label(part_of, own_label)),
        FIELD_IF(aggregated,
                 FIELD_MAP("aggregationRule",
                           FIELD_ARRAY("clusterRoleSelectors",
                                       RECORD(FIELD_MAP("matchLabels",
                                                        aggregate_label(name, parts_label)))))),
        FIELD_LIST("rules", &rules));
}

static struct doc *binding_body(istr ns, struct str role, struct str subjects)
{
    record_list_auto struct record_list list = {0};
    while (subjects.n) {
        struct str name = cut(&subjects, ','), kind = cut(&name, ' ');
        record_list_add(&list, RECORD(FIELD_TEXT("kind", kind),
                                      str_is(kind, "ServiceAccount")
                                          ? FIELD_TEXT("namespace", "kube-system")
                                          : FIELD_TEXT("apiGroup", API_GROUP),
                                      FIELD_TEXT("name", name)));
    }
    return RECORD_DOC(FIELD_ROLE_METADATA(FIELD_NONE),
                      FIELD_MAP("roleRef", FIELD_TEXT("apiGroup", API_GROUP),
                                FIELD_TEXT("kind", ns ? "Role" : "ClusterRole"),
                                FIELD_TEXT("name", role)),
                      OMIT_EMPTY(FIELD_LIST("subjects", &list)));
}

struct doc *default_role_body(const struct kind *kind, istr ns, struct str name)
{
    if (kind == kind_role || kind == kind_clusterrole) return role_body(ns, name);
    for (unsigned i = 0; i < BINDING_COUNT; i++) {
        istr where;
        if (!str_eq(split_name(bindings[i].name, &where), name) || where != ns) continue;
        return binding_body(ns, str_of(bindings[i].role), str_of(bindings[i].subjects));
    }
    char account[128];
    int n = snprintf(account, sizeof account, "ServiceAccount %.*s",
                     (int)(name.n - strlen(CONTROLLERS)), name.p + strlen(CONTROLLERS));
    return binding_body(ns, name, (struct str){account, (size_t)n});
}
