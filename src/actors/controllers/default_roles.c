/* Builds the objects for the default roles and bindings. The roles come from the table schema_role_rules, and the
 * bindings are listed in this file. */
#include "actors/controllers/default_roles.h"

#include "actors/objects/volumes/claims.h"
#include "base/mem.h"
#include "proto/object/object_fields.h"
#include "proto/schema/role_additions.h"

#include <stdio.h>

#define API_GROUP "rbac.authorization.k8s.io"
/* A role with this prefix is aggregated into another. For example, "system:aggregate-to-edit" is part of the role
 * "edit". */
#define AGGREGATE "system:aggregate-to-"
/* This role is aggregated into "view", so that anyone who may view a namespace may also read the resource usage of its
 * pods. */
#define METRICS_READER "system:aggregated-metrics-reader"
/* This role is aggregated into "admin", so that the admins of a namespace may read and grant its history. It is a
 * separate role so that the roles of Kubernetes stay as they are, and leaders of older versions aggregate it too. */
#define PAST_READER "logship:past-reader"
/* The role "system:controller:x" belongs to the controller with the ServiceAccount x, and is automatically bound to
 * that account. */
#define CONTROLLERS "system:controller:"

/* The default bindings, apart from those of the "system:controller:" roles. */
static const struct {
    const char *name, *role, *subjects;
} bindings[] = {
    {.name = "cluster-admin", .role = "cluster-admin", .subjects = "Group system:masters"},
    {.name = "system:basic-user",
     .role = "system:basic-user",
     .subjects = "Group system:authenticated"},
    {.name = "system:cluster-trust-bundle-discovery",
     .role = "system:cluster-trust-bundle-discovery",
     .subjects = "Group system:serviceaccounts"},
    {.name = "system:discovery",
     .role = "system:discovery",
     .subjects = "Group system:authenticated"},
    {.name = "system:kube-controller-manager",
     .role = "system:kube-controller-manager",
     .subjects = "User system:kube-controller-manager"},
    {.name = "system:kube-dns", .role = "system:kube-dns", .subjects = "ServiceAccount kube-dns"},
    {.name = "system:kube-scheduler",
     .role = "system:kube-scheduler",
     .subjects = "User system:kube-scheduler"},
    {.name = "system:monitoring",
     .role = "system:monitoring",
     .subjects = "Group system:monitoring"},
    {.name = "system:node", .role = "system:node", .subjects = ""},
    {.name = "system:node-proxier",
     .role = "system:node-proxier",
     .subjects = "User system:kube-proxy"},
    {.name = "system:public-info-viewer",
     .role = "system:public-info-viewer",
     .subjects = "Group system:authenticated,Group system:unauthenticated"},
    {.name = "system:service-account-issuer-discovery",
     .role = "system:service-account-issuer-discovery",
     .subjects = "Group system:serviceaccounts"},
    {.name = "system:volume-scheduler",
     .role = "system:volume-scheduler",
     .subjects = "User system:kube-scheduler"},
    {.name = "kube-system/system::extension-apiserver-authentication-reader",
     .role = "extension-apiserver-authentication-reader",
     .subjects = "User system:kube-controller-manager,User system:kube-scheduler"},
    {.name = "kube-system/system::leader-locking-kube-controller-manager",
     .role = "system::leader-locking-kube-controller-manager",
     .subjects = "User system:kube-controller-manager,ServiceAccount kube-controller-manager,"
                 "ServiceAccount leader-election-controller"},
    {.name = "kube-system/system::leader-locking-kube-scheduler",
     .role = "system::leader-locking-kube-scheduler",
     .subjects = "User system:kube-scheduler,ServiceAccount kube-scheduler"},
};
enum { BINDING_COUNT = COUNT_OF(bindings) };

/* Removes and returns the text before the first separator in `rest`, or all of `rest` if it has no separator. */
static struct str cut(struct str *rest, char separator)
{
    const char *at = rest->n ? memchr(rest->p, separator, rest->n) : NULL;
    struct str first = at ? (struct str){rest->p, (size_t)(at - rest->p)} : *rest;
    *rest = at ? (struct str){at + 1, rest->n - first.n - 1} : (struct str){0};
    return first;
}

/* Splits "namespace/name". A name without a slash is cluster-scoped, and *ns is then NULL. */
static struct str split_name(const char *text, istr *ns)
{
    struct str name = str_of(text);
    *ns = strchr(text, '/') ? istr_get(cut(&name, '/')) : NULL;
    return name;
}

/* Returns whether split_name would split `text` into this namespace and name. It interns nothing, because a new leader
 * compares every default role with every row of the tables. */
static bool has_name(const char *text, istr ns, struct str name)
{
    if (ns) {
        size_t n = strlen(ns);
        if (strncmp(text, ns, n) != 0 || text[n] != '/') return false;
        text += n + 1;
    }
    return str_is(name, text);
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

/* Converts a comma-separated string into a list field. "core" stands for the API group whose name is empty. */
static struct record_field split_list(const char *key, const char *text, struct record_list *list)
{
    for (struct str rest = str_of(text); rest.n;) {
        struct str one = cut(&rest, ',');
        record_list_add(list, FIELD_TEXT(NULL, str_is(one, "core") ? STR("") : one));
    }
    return FIELD_LIST(key, list);
}

enum { LABEL_MAX = 80 };
/* Returns the label that marks a role as part of the role named `aggregated`, or no field if that name is empty. */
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
        FIELD_MAP("annotations", FIELD_TEXT(ROLE_AUTOUPDATE_ANNOTATION, "true")))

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
    bool aggregated = false; /* An aggregated role gets its rules from other roles. */
    struct str part_of = {0};
    if (str_starts(name, AGGREGATE))
        part_of = (struct str){name.p + strlen(AGGREGATE), name.n - strlen(AGGREGATE)};
    else if (str_is(name, METRICS_READER))
        part_of = STR("view");
    else if (str_is(name, PAST_READER))
        part_of = STR("admin");
    else if (!ns && (str_is(name, "edit") || str_is(name, "view")))
        part_of = str_is(name, "edit") ? STR("admin") : STR("edit");
    record_list_auto struct record_list rules = {0};
    for (unsigned i = 0; i < schema_role_rule_count; i++) {
        if (!has_name(schema_role_rules[i].role, ns, name)) continue;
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

/* The subject is given as "KIND NAME". */
static void add_subject(struct record_list *subjects, struct str name)
{
    struct str kind = cut(&name, ' ');
    record_list_add(subjects,
                    RECORD(FIELD_TEXT("kind", kind),
                           str_is(kind, "ServiceAccount") ? FIELD_TEXT("namespace", "kube-system")
                                                          : FIELD_TEXT("apiGroup", API_GROUP),
                           FIELD_TEXT("name", name)));
}

static struct doc *binding_body(istr ns, struct str role, struct str subjects)
{
    record_list_auto struct record_list list = {0};
    while (subjects.n) add_subject(&list, cut(&subjects, ','));
    return RECORD_DOC(FIELD_ROLE_METADATA(FIELD_NONE),
                      FIELD_MAP("roleRef", FIELD_TEXT("apiGroup", API_GROUP),
                                FIELD_TEXT("kind", ns ? "Role" : "ClusterRole"),
                                FIELD_TEXT("name", role)),
                      OMIT_EMPTY(FIELD_LIST("subjects", &list)));
}

static bool is_role(const struct kind *kind)
{
    return kind == kind_role || kind == kind_clusterrole;
}

static struct doc *body_without_edition(const struct kind *kind, istr ns, struct str name)
{
    if (is_role(kind)) return role_body(ns, name);
    for (unsigned i = 0; i < BINDING_COUNT; i++) {
        if (!has_name(bindings[i].name, ns, name)) continue;
        return binding_body(ns, str_of(bindings[i].role), str_of(bindings[i].subjects));
    }
    char account[128];
    int n = snprintf(account, sizeof account, "ServiceAccount %.*s",
                     (int)(name.n - strlen(CONTROLLERS)), name.p + strlen(CONTROLLERS));
    return binding_body(ns, name, (struct str){account, (size_t)n});
}

/* --- editions --- */

static bool addition_is_for(const struct role_addition *a, const struct kind *kind, istr ns,
                            struct str name)
{
    return is_role(kind) == !a->subject && has_name(a->rule.role, ns, name);
}

static bool has_additions_after(unsigned edition, const struct kind *kind, istr ns, struct str name)
{
    for (unsigned i = 0; i < role_addition_count; i++)
        if (role_additions[i].edition > edition &&
            addition_is_for(&role_additions[i], kind, ns, name))
            return true;
    return false;
}

/* Returns `body` annotated with the current edition of the default roles. Takes over the reference to `body`. */
static struct doc *with_current_edition(struct doc *body)
{
    char text[16];
    snprintf(text, sizeof text, "%d", ROLE_EDITION_CURRENT);
    struct doc *marked = body_with_annotation(body, ROLE_EDITION_ANNOTATION, str_of(text));
    doc_unref(body);
    return marked;
}

struct doc *default_role_body(const struct kind *kind, istr ns, struct str name)
{
    struct doc *body = body_without_edition(kind, ns, name);
    return has_additions_after(ROLE_EDITION_FIRST, kind, ns, name) ? with_current_edition(body)
                                                                   : body;
}

/* Returns the edition of the defaults that a stored role or binding has. Editions 1 and 2 did not set the annotation.
 * If no client has ever written the object, no permission was removed on purpose, so it counts as edition 1 and may get
 * all additions. An edited object without the annotation counts as edition 2. */
static unsigned edition_of(const struct object *o)
{
    struct str mark = object_annotation(o, ROLE_EDITION_ANNOTATION);
    uint64_t edition;
    if (mark.n)
        return str_to_u64(mark, &edition) && edition < ROLE_EDITION_CURRENT ? (unsigned)edition
                                                                            : ROLE_EDITION_CURRENT;
    bool untouched = o->revision == o->id->created_revision &&
                     !doc_path(o->body, "metadata.managedFields").count;
    return untouched ? ROLE_EDITION_FIRST : ROLE_EDITION_LAST_UNMARKED;
}

/* Returns whether `list` contains every item of the comma-separated string `texts`. */
static bool lists_all(struct mp list, const char *texts)
{
    for (struct str rest = str_of(texts); rest.n;) {
        struct str one = cut(&rest, ',');
        if (!mp_list_has(list, str_is(one, "core") ? STR("") : one)) return false;
    }
    return true;
}

static bool has_rule(struct mp rules, const struct schema_role_rule *r)
{
    bool paths = !strcmp(r->groups, "-");
    mp_each(it, rules) {
        struct mp names = mp_get(it.value, "resourceNames");
        if (lists_all(mp_get(it.value, "verbs"), r->verbs) &&
            (paths || lists_all(mp_get(it.value, "apiGroups"), r->groups)) &&
            lists_all(mp_get(it.value, paths ? "nonResourceURLs" : "resources"), r->resources) &&
            (!names.count || (*r->names && lists_all(names, r->names))))
            return true;
    }
    return false;
}

static bool has_subject(struct mp subjects, struct str name)
{
    struct str kind = cut(&name, ' ');
    mp_each(it, subjects)
        if (str_eq(mp_str(mp_get(it.value, "kind")), kind) &&
            str_eq(mp_str(mp_get(it.value, "name")), name))
            return true;
    return false;
}

struct doc *default_role_upgraded(const struct object *o)
{
    const struct ident *id = o->id;
    unsigned edition = edition_of(o);
    if (!str_is(object_annotation(o, ROLE_AUTOUPDATE_ANNOTATION), "true") ||
        !has_additions_after(edition, id->kind, id->ns, object_name(o)))
        return NULL;
    const char *field = is_role(id->kind) ? "rules" : "subjects";
    struct mp present = doc_path(o->body, field);
    /* Emptying a default role or binding is the documented way to revoke its permissions permanently. */
    if (!present.count) return with_current_edition(doc_ref(o->body));
    record_list_auto struct record_list added = {0};
    for (unsigned i = 0; i < role_addition_count; i++) {
        const struct role_addition *a = &role_additions[i];
        if (a->edition <= edition || !addition_is_for(a, id->kind, id->ns, object_name(o)))
            continue;
        if (!a->subject && !has_rule(present, &a->rule)) add_rule(&added, &a->rule);
        if (a->subject && !has_subject(present, str_of(a->subject)))
            add_subject(&added, str_of(a->subject));
    }
    struct mp more = record_list_end(&added);
    return with_current_edition(
        edit_field(o->body, FIELD_ARRAY(field, FIELD_ITEMS_OF(present), FIELD_ITEMS_OF(more))));
}
