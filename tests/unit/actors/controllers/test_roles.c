/* Default roles and aggregated cluster roles. */
#include "actors/controllers/default_roles.h"
#include "actors/fixture.h"
#include "proto/schema/role_additions.h"

static struct mp rules(struct fixture *s, const char *role)
{
    struct object *o = fixture_get(s, kind_clusterrole, role);
    assert_non_null(o);
    return doc_path(o->body, "rules");
}

static void default_roles_and_bindings_exist(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_advance(s, 2000);
    assert_true(mp_is(mp_at(mp_get(mp_at(rules(s, "cluster-admin"), 0), "verbs"), 0), "*"));
    struct object *o = fixture_get(s, kind_clusterbinding, "system:controller:job-controller");
    struct mp subject = mp_at(doc_path(o->body, "subjects"), 0);
    assert_true(mp_is(mp_get(subject, "name"), "job-controller"));
    assert_true(mp_is(mp_get(subject, "namespace"), "kube-system"));
    assert_non_null(world_get(s->world, kind_role, istr_of("kube-system"),
                              STR("extension-apiserver-authentication-reader")));
    bool sees_metrics = false;
    for (struct mp_iter it = mp_items(rules(s, "view")); mp_iter_next(&it);)
        sees_metrics |= mp_is(mp_at(mp_get(it.value, "apiGroups"), 0), "metrics.k8s.io");
    assert_true(sees_metrics);
    fixture_close(s);
}

static void an_aggregated_role_has_the_rules_of_others(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_advance(s, 2000);
    uint32_t view = rules(s, "view").count, admin = rules(s, "admin").count;
    assert_true(view > 0 && admin > view);
    fixture_create(
        s, kind_clusterrole,
        "{'metadata':{'name':'more','labels':{'rbac.authorization.k8s.io/aggregate-to-view':"
        "'true'}},'rules':[{'verbs':['get'],'apiGroups':['x.io'],'resources':['ys']}]}");
    fixture_advance(s, 500);
    assert_int_equal(rules(s, "view").count, view + 1);
    assert_int_equal(rules(s, "admin").count, admin + 1); /* through edit */
    fixture_delete(s, kind_clusterrole, "more");
    fixture_advance(s, 500);
    assert_int_equal(rules(s, "admin").count, admin);
    fixture_close(s);
}

static void list_objects(struct fixture *s, struct buf *out)
{
    for (unsigned i = 0; i < kind_count(); i++)
        for (struct actor *a = world_first(s->world, kind_at(i), NULL); a; a = world_next(a, NULL))
            buf_printf(out, "%s %s/%s\n", kind_at(i)->key, a->ns ? a->ns : "", a->object->id->name);
}

/* The flow schemas and priority levels that are only suggested may be deleted for good. */
static bool is_made_once(const struct kind *kind, const char *name)
{
    for (unsigned i = 0; i < schema_bootstrap_object_count; i++) {
        const struct schema_bootstrap_object *o = &schema_bootstrap_objects[i];
        if (o->kind == kind && !strcmp(o->name, name)) return o->new_cluster_only;
    }
    return false;
}

/* Takes the objects from the world, so that it also covers those that are added later. */
static void every_built_in_object_comes_back_under_the_same_leader(void **state)
{
    (void)state;
    static const char *const masters[] = {"192.0.2.1:6443"};
    struct fixture *s =
        fixture_open_as(NULL, &(struct system_options){.api_addresses = masters, .api_count = 1});
    buf_auto struct buf before = BUF_INIT, after = BUF_INIT;
    unsigned deleted = 0;
    fixture_advance(s, 5000);
    list_objects(s, &before);
    for (struct str rest = buf_str(&before), line, key, ns;
         str_split(&rest, '\n', &line) && line.n;) {
        assert_true(str_split(&line, ' ', &key) && str_split(&line, '/', &ns));
        mem_auto char *name = mem_strndup(line.p, line.n);
        if (is_made_once(kind_by_key(key), name)) continue;
        struct command *c = command_new(COMMAND_DELETE, kind_by_key(key),
                                        ns.n ? istr_get(ns) : NULL, line, istr_of("tester"));
        deleted += fixture_send(s, c).http < 300;
    }
    assert_true(deleted > 150);
    fixture_advance(s, 30000);
    list_objects(s, &after);
    assert_string_equal(after.data, before.data);
    assert_true(rules(s, "view").count > 0);
    uint64_t revision = s->world->revision;
    fixture_advance(s, 10000);
    assert_int_equal(s->world->revision, revision);
    fixture_close(s);
}

static void a_client_may_replace_a_default_or_take_it_over(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_advance(s, 2000);
    fixture_delete(s, kind_clusterrole, "system:discovery");
    fixture_advance(s, 1000);
    fixture_create(s, kind_clusterrole,
                   "{'metadata':{'name':'system:discovery','annotations':{"
                   "'rbac.authorization.kubernetes.io/autoupdate':'false'}},'rules':[]}");
    fixture_advance(s, 5000);
    assert_int_equal(rules(s, "system:discovery").count, 0);
    fixture_delete(s, kind_clusterrole, "system:discovery");
    fixture_advance(s, 5000);
    assert_false(fixture_has(s, kind_clusterrole, "system:discovery"));
    fixture_close(s);
}

static void the_public_binding_returns_like_a_protected_discovery_binding(void **state)
{
    (void)state;
    const char *name = "system:public-info-viewer";
    struct fixture *s = fixture_open(NULL);
    fixture_advance(s, 2000);
    for (unsigned is_protected = 0; is_protected < 2; is_protected++) {
        if (is_protected)
            fixture_edit(s, kind_clusterbinding, "system:discovery", "metadata.annotations",
                         "{'a':'b','rbac.authorization.kubernetes.io/autoupdate':'false'}");
        fixture_delete(s, kind_clusterbinding, name);
        fixture_advance(s, 5000);
        const struct object *o = fixture_get(s, kind_clusterbinding, name);
        assert_int_equal(doc_path(o->body, "subjects").count, is_protected ? 1 : 2);
        assert_int_equal(object_annotation(o, "a").n, is_protected);
        assert_true(mp_is(doc_path(o->body, "roleRef.name"), name));
    }
    fixture_close(s);
}

static bool grants(struct mp all, struct str verb, struct str group, struct str resource)
{
    bool paths = str_is(group, "-");
    for (struct mp_iter it = mp_items(all); mp_iter_next(&it);)
        if (mp_list_has(mp_get(it.value, "verbs"), verb) &&
            (paths ||
             mp_list_has(mp_get(it.value, "apiGroups"), str_is(group, "core") ? STR("") : group)) &&
            mp_list_has(mp_get(it.value, paths ? "nonResourceURLs" : "resources"), resource))
            return true;
    return false;
}

static bool may(struct fixture *s, const char *role, const char *verb, const char *group,
                const char *resource)
{
    return grants(rules(s, role), str_of(verb), str_of(group), str_of(resource));
}

static void change_the_leader(struct fixture *s)
{
    system_lead(s->system, false);
    fixture_advance(s, 100);
    system_lead(s->system, true);
    fixture_advance(s, 2000);
}

#define OLD_METADATA(name, autoupdate)                                                             \
    "'metadata':{'name':'" name                                                                    \
    "','labels':{'rbac.authorization.k8s.io/aggregate-to-edit':'true'},"                           \
    "'annotations':{'rbac.authorization.kubernetes.io/autoupdate':'" autoupdate "'}}"
#define OLD_RULES "[{'verbs':['create'],'apiGroups':[''],'resources':['endpoints']}]"

/* Puts a role in the place of a default, as an earlier release has created it. */
static void replace_role(struct fixture *s, const char *name, const char *text)
{
    fixture_delete(s, kind_clusterrole, name);
    fixture_create(s, kind_clusterrole, text);
}

static void a_role_of_an_earlier_release_gains_the_new_permissions_once(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_advance(s, 2000);
    assert_false(may(s, "admin", "create", "core", "endpoints"));
    replace_role(s, "system:aggregate-to-edit",
                 "{" OLD_METADATA("system:aggregate-to-edit", "true") ",'rules':" OLD_RULES "}");
    change_the_leader(s);
    assert_true(may(s, "admin", "update", "coordination.k8s.io", "leases"));
    assert_true(may(s, "admin", "create", "core", "serviceaccounts/token"));
    assert_true(may(s, "admin", "create", "core", "endpoints"));
    assert_false(may(s, "admin", "get", "core", "secrets")); /* the administrator had removed it */
    fixture_edit(s, kind_clusterrole, "system:aggregate-to-edit", "rules", OLD_RULES);
    change_the_leader(s);
    assert_int_equal(rules(s, "system:aggregate-to-edit").count, 1);
    fixture_close(s);
}

static void a_role_that_is_protected_or_empty_gains_nothing(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_advance(s, 2000);
    replace_role(s, "system:node",
                 "{" OLD_METADATA("system:node", "false") ",'rules':" OLD_RULES "}");
    replace_role(s, "system:monitoring", "{" OLD_METADATA("system:monitoring", "true") "}");
    replace_role(s, "system:node-proxier",
                 "{'metadata':{'name':'system:node-proxier'},'rules':" OLD_RULES "}");
    change_the_leader(s);
    assert_int_equal(rules(s, "system:node").count, 1);
    assert_int_equal(rules(s, "system:monitoring").count, 0);
    assert_int_equal(rules(s, "system:node-proxier").count, 1);
    fixture_close(s);
}

static void only_a_role_that_was_never_edited_gains_the_second_edition(void **state)
{
    (void)state;
#define JOBS "system:controller:job-controller"
    struct fixture *s = fixture_open(NULL);
    fixture_advance(s, 2000);
    replace_role(s, JOBS, "{" OLD_METADATA(JOBS, "true") ",'rules':" OLD_RULES "}");
    change_the_leader(s);
    assert_true(may(s, JOBS, "patch", "batch", "jobs"));
    replace_role(s, JOBS, "{" OLD_METADATA(JOBS, "true") "}");
    fixture_edit(s, kind_clusterrole, JOBS, "rules", OLD_RULES);
    change_the_leader(s);
    assert_false(may(s, JOBS, "patch", "batch", "jobs"));
    fixture_close(s);
}

static void a_binding_of_an_earlier_release_gains_the_new_subjects(void **state)
{
    (void)state;
    const struct str name = STR("system::leader-locking-kube-controller-manager");
    const istr ns = istr_of("kube-system");
    struct fixture *s = fixture_open(NULL);
    fixture_advance(s, 2000);
    struct command *c = command_new(COMMAND_UPDATE, kind_binding, ns, name, istr_of("tester"));
    c->body =
        fixture_doc("{" OLD_METADATA("", "true") ",'subjects':[{'kind':'User','name':'ann'}]}");
    assert_int_equal(fixture_send(s, c).http, 200);
    change_the_leader(s);
    struct mp subjects = doc_path(world_get(s->world, kind_binding, ns, name)->body, "subjects");
    assert_int_equal(subjects.count, 2);
    assert_true(mp_is(mp_get(mp_at(subjects, 1), "name"), "leader-election-controller"));
    fixture_close(s);
}

/* Otherwise an upgraded cluster would get a permission that a new one does not have. */
static void every_addition_is_part_of_the_current_role(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    for (unsigned i = 0; i < role_addition_count; i++) {
        const struct schema_role_rule *r = &role_additions[i].rule;
        if (role_additions[i].subject) continue;
        const char *slash = strchr(r->role, '/');
        struct doc *body =
            slash ? default_role_body(kind_role, istr_of("kube-system"), str_of(slash + 1))
                  : default_role_body(kind_clusterrole, NULL, str_of(r->role));
        for (struct str verbs = str_of(r->verbs), verb; str_split(&verbs, ',', &verb);)
            for (struct str rest = str_of(r->resources), one; str_split(&rest, ',', &one);)
                if (!grants(doc_path(body, "rules"), verb, str_of(r->groups), one))
                    fail_msg("%s lacks %s on %s", r->role, r->verbs, r->resources);
        doc_unref(body);
    }
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(default_roles_and_bindings_exist),
        cmocka_unit_test(an_aggregated_role_has_the_rules_of_others),
        cmocka_unit_test(every_built_in_object_comes_back_under_the_same_leader),
        cmocka_unit_test(a_client_may_replace_a_default_or_take_it_over),
        cmocka_unit_test(the_public_binding_returns_like_a_protected_discovery_binding),
        cmocka_unit_test(a_role_of_an_earlier_release_gains_the_new_permissions_once),
        cmocka_unit_test(a_role_that_is_protected_or_empty_gains_nothing),
        cmocka_unit_test(only_a_role_that_was_never_edited_gains_the_second_edition),
        cmocka_unit_test(a_binding_of_an_earlier_release_gains_the_new_subjects),
        cmocka_unit_test(every_addition_is_part_of_the_current_role),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
