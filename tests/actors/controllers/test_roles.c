/* Default roles and aggregated cluster roles. */
#include "actors/fixture.h"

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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(default_roles_and_bindings_exist),
        cmocka_unit_test(an_aggregated_role_has_the_rules_of_others),
        cmocka_unit_test(every_built_in_object_comes_back_under_the_same_leader),
        cmocka_unit_test(a_client_may_replace_a_default_or_take_it_over),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
