/* Namespaces: the default ones, their service accounts, and deletion. */
#include "actors/fixture.h"
#include "proto/object/condition.h"

static bool has(struct fixture *s, const struct kind *kind, const char *ns, const char *name)
{
    return world_get(s->world, kind, ns ? istr_of(ns) : NULL, str_of(name)) != NULL;
}

static void a_cluster_begins_with_four_namespaces(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    static const char *const names[] = {"default", "kube-system", "kube-public", "kube-node-lease"};
    for (int i = 0; i < 4; i++) {
        struct object *ns = fixture_get(s, kind_namespace, names[i]);
        assert_non_null(ns);
        assert_true(mp_is(status_path(ns->status, "phase"), "Active"));
        assert_true(mp_is(mp_at(doc_path(ns->body, "spec.finalizers"), 0), "kubernetes"));
        assert_true(has(s, kind_serviceaccount, names[i], "default"));
    }
    fixture_close(s);
}

static bool has_name_label(struct fixture *s, const char *name)
{
    struct mp labels = object_labels(fixture_get(s, kind_namespace, name));
    return mp_is(mp_get(labels, "kubernetes.io/metadata.name"), name);
}

/* So that selectors can name namespaces. Nobody can take it away. */
static void each_namespace_is_labelled_with_its_name(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    assert_true(has_name_label(s, "kube-system"));
    system_send(s->system, fixture_command(COMMAND_CREATE, kind_namespace,
                                           "{'metadata':{'name':'shop','labels':{'a':'b'}}}"));
    fixture_advance(s, 10);
    assert_true(has_name_label(s, "shop"));
    system_send(s->system, fixture_command(COMMAND_UPDATE, kind_namespace,
                                           "{'metadata':{'name':'shop','labels':{"
                                           "'a':'c','kubernetes.io/metadata.name':'other'}}}"));
    fixture_advance(s, 10);
    assert_true(has_name_label(s, "shop"));
    struct mp labels = object_labels(fixture_get(s, kind_namespace, "shop"));
    assert_true(mp_is(mp_get(labels, "a"), "c"));
    fixture_close(s);
}

static void a_deleted_account_is_created_again(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    assert_true(fixture_delete(s, kind_serviceaccount, "default").removed);
    fixture_advance(s, 100);
    assert_true(has(s, kind_serviceaccount, "default", "default"));
    fixture_close(s);
}

/* The last entry of the leader before created a namespace. */
static void a_new_leader_creates_missing_accounts(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_advance(s, 100);
    s->slow = true;
    system_send(s->system,
                fixture_command(COMMAND_CREATE, kind_namespace, "{'metadata':{'name':'shop'}}"));
    fixture_advance(s, 100);
    system_lead(s->system, false);
    s->slow = false;
    fixture_commit(s);
    fixture_advance(s, 100);
    assert_true(has(s, kind_namespace, NULL, "shop"));
    assert_false(has(s, kind_serviceaccount, "shop", "default"));
    system_lead(s->system, true);
    fixture_advance(s, 100);
    assert_true(has(s, kind_serviceaccount, "shop", "default"));
    fixture_close(s);
}

static void default_namespaces_cannot_be_deleted(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    struct outcome o = fixture_delete(s, kind_namespace, "default");
    assert_int_equal(o.http, 403);
    assert_string_equal(o.reason, "Forbidden");
    assert_string_equal(o.message,
                        "namespaces \"default\" is forbidden: this namespace may not be deleted");
    fixture_close(s);
}

static void deleting_a_namespace_deletes_its_objects(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create_node(s, "n1");
    fixture_create(s, kind_namespace, "{'metadata':{'name':'shop'}}");
    fixture_create(
        s, kind_replicaset,
        "{'metadata':{'name':'web','namespace':'shop'},'spec':{'replicas':20,'selector':{"
        "'matchLabels':{'app':'web'}},'template':{'metadata':{'labels':{'app':'web'}},'spec'"
        ":{}}}}");
    fixture_create(s, kind_configmap, "{'metadata':{'name':'m','namespace':'shop'}}");
    fixture_create(s, kind_networkpolicy, "{'metadata':{'name':'p','namespace':'shop'}}");
    fixture_create(s, kind_pod, "{'metadata':{'name':'lone','namespace':'shop'},'spec':{}}");
    fixture_run(s, 1000);
    assert_int_equal(fixture_count_pods(s, "n1", true), 21);
    s->dead[0] = "n1"; /* its agent does not confirm that pods have ended */
    struct outcome o = fixture_delete(s, kind_namespace, "shop");
    assert_int_equal(o.http, 200);
    assert_false(o.removed);
    fixture_advance(s, 500);
    struct object *ns = fixture_get(s, kind_namespace, "shop");
    assert_true(mp_is(status_path(ns->status, "phase"), "Terminating"));
    assert_false(has(s, kind_replicaset, "shop", "web"));
    /* The pods keep what they need until they have ended. */
    assert_true(has(s, kind_configmap, "shop", "m"));
    assert_true(has(s, kind_networkpolicy, "shop", "p"));
    assert_int_equal(fixture_count_pods(s, NULL, true), 0);
    assert_int_equal(fixture_count_pods(s, NULL, false), 21);
    o = fixture_try_create(s, kind_configmap, "{'metadata':{'name':'new','namespace':'shop'}}");
    assert_int_equal(o.http, 403);
    assert_string_equal(o.message,
                        "configmaps \"new\" is forbidden: unable to create new content in "
                        "namespace shop because it is being terminated");
    s->dead[0] = NULL;
    fixture_run(s, 1000);
    assert_null(fixture_get(s, kind_namespace, "shop"));
    assert_int_equal(fixture_count_pods(s, NULL, false), 0);
    fixture_close(s);
}

static struct command *finalizers_of_shop(const char *list)
{
    mem_auto char *text = mem_printf("{'metadata':{'name':'shop'},'spec':{'finalizers':%s}}", list);
    struct command *c = fixture_command(COMMAND_UPDATE, kind_namespace, text);
    c->merges_finalizers = true;
    return c;
}

static void a_namespace_waits_for_its_own_other_finalizers(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create(s, kind_namespace,
                   "{'metadata':{'name':'shop'},'spec':{'finalizers':['example.com/billing']}}");
    fixture_create(s, kind_configmap, "{'metadata':{'name':'m','namespace':'shop'}}");
    struct object *made = fixture_get(s, kind_namespace, "shop");
    assert_int_equal(doc_path(made->body, "spec.finalizers").count, 2);
    assert_int_equal(
        fixture_send(s, finalizers_of_shop("['example.com/billing','kubernetes']")).http, 200);
    fixture_delete(s, kind_namespace, "shop");
    fixture_advance(s, 10000);
    assert_false(has(s, kind_configmap, "shop", "m"));
    struct object *ns = fixture_get(s, kind_namespace, "shop");
    assert_non_null(ns);
    struct mp left = doc_path(ns->body, "spec.finalizers");
    assert_int_equal(left.count, 1);
    assert_true(mp_is(mp_at(left, 0), "example.com/billing"));
    assert_int_equal(fixture_send(s, finalizers_of_shop("[]")).http, 200);
    fixture_advance(s, 1000);
    assert_null(fixture_get(s, kind_namespace, "shop"));
    fixture_close(s);
}

static void a_namespace_waits_for_finalizers_in_it(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create(s, kind_namespace, "{'metadata':{'name':'shop'}}");
    fixture_create(s, kind_configmap,
                   "{'metadata':{'name':'m','namespace':'shop','finalizers':['a.b/c']}}");
    fixture_delete(s, kind_namespace, "shop");
    fixture_advance(s, 1000);
    assert_non_null(fixture_get(s, kind_namespace, "shop"));
    /* Also if a user removes the namespace's own finalizer. */
    struct command *c = fixture_command(COMMAND_UPDATE, kind_namespace,
                                        "{'metadata':{'name':'shop'},'spec':{'finalizers':[]}}");
    c->merges_finalizers = true;
    struct outcome refused = fixture_send(s, c);
    assert_int_equal(refused.http, 409);
    assert_non_null(strstr(refused.message, "still contains configmaps/m (finalizer a.b/c); if"));
    c = fixture_command(COMMAND_UPDATE, kind_configmap,
                        "{'metadata':{'name':'m','namespace':'shop'}}");
    assert_int_equal(fixture_send(s, c).http, 200);
    fixture_advance(s, 500);
    assert_null(fixture_get(s, kind_namespace, "shop"));
    fixture_close(s);
}

static void assert_condition(struct fixture *s, const char *type, const char *value,
                             const char *reason, const char *message)
{
    struct mp c = status_condition(fixture_get(s, kind_namespace, "shop")->status, type);
    struct str said = mp_str(mp_get(c, "message"));
    mem_auto char *text = mem_strndup(said.p ? said.p : "", said.n);
    assert_string_equal(text, message);
    assert_true(mp_is(mp_get(c, "status"), value));
    assert_true(mp_is(mp_get(c, "reason"), reason));
    assert_true(mp_get(c, "lastTransitionTime").type == MP_STR);
}

static void a_pod_with_a_finalizer_holds_the_rest_back_for_a_minute(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create(s, kind_namespace, "{'metadata':{'name':'shop'}}");
    fixture_create(s, kind_pod,
                   "{'metadata':{'name':'p','namespace':'shop','finalizers':['x/y']},'spec':{}}");
    fixture_create(s, kind_configmap, "{'metadata':{'name':'m','namespace':'shop'}}");
    fixture_delete(s, kind_namespace, "shop");
    fixture_advance(s, 55000);
    assert_true(has(s, kind_configmap, "shop", "m"));
    fixture_advance(s, 10000);
    assert_false(has(s, kind_configmap, "shop", "m"));
    assert_true(has(s, kind_pod, "shop", "p"));
    fixture_close(s);
}

static void the_status_says_what_keeps_a_namespace(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create_node(s, "n1");
    fixture_create(s, kind_namespace, "{'metadata':{'name':'shop'}}");
    fixture_create(s, kind_pod,
                   "{'metadata':{'name':'p','namespace':'shop','finalizers':['x/y']},'spec':{}}");
    fixture_create(s, kind_configmap,
                   "{'metadata':{'name':'m','namespace':'shop','finalizers':['a.b/c','x/y']}}");
    fixture_delete(s, kind_namespace, "shop");
    fixture_run(s, 1000);
    assert_int_equal(status_path(fixture_get(s, kind_namespace, "shop")->status, "conditions").type,
                     MP_END);
    fixture_run(s, 64000); /* the pod no longer holds the rest back */
    assert_condition(s, "NamespaceDeletionDiscoveryFailure", "False", "ResourcesDiscovered",
                     "All resources successfully discovered");
    assert_condition(s, "NamespaceDeletionGroupVersionParsingFailure", "False",
                     "ParsedGroupVersions", "All legacy kube types successfully parsed");
    assert_condition(s, "NamespaceDeletionContentFailure", "False", "ContentDeleted",
                     "All content successfully deleted, may be waiting on finalization");
    assert_condition(
        s, "NamespaceContentRemaining", "True", "SomeResourcesRemain",
        "Some resources are remaining: configmaps. has 1 resource instances, pods. has 1 "
        "resource instances");
    assert_condition(s, "NamespaceFinalizersRemaining", "True", "SomeFinalizersRemain",
                     "Some content in the namespace has finalizers remaining: a.b/c in 1 resource "
                     "instances, x/y in 2 resource instances");
    struct object *before = object_ref(fixture_get(s, kind_namespace, "shop"));
    fixture_run(s, 10000); /* nothing changes, and nothing is written */
    assert_ptr_equal(fixture_get(s, kind_namespace, "shop"), before);
    object_unref(before);
    fixture_send(s, fixture_command(COMMAND_UPDATE, kind_configmap,
                                    "{'metadata':{'name':'m','namespace':'shop'}}"));
    fixture_run(s, 3000);
    assert_condition(s, "NamespaceContentRemaining", "True", "SomeResourcesRemain",
                     "Some resources are remaining: pods. has 1 resource instances");
    fixture_send(s, fixture_command(COMMAND_UPDATE, kind_pod,
                                    "{'metadata':{'name':'p','namespace':'shop'},'spec':{}}"));
    fixture_run(s, 1000);
    assert_null(fixture_get(s, kind_namespace, "shop"));
    fixture_close(s);
}

static void a_name_can_be_used_again(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    for (int i = 0; i < 3; i++) {
        fixture_create(s, kind_namespace, "{'metadata':{'name':'shop'}}");
        fixture_create(s, kind_secret, "{'metadata':{'name':'k','namespace':'shop'}}");
        fixture_delete(s, kind_namespace, "shop");
        fixture_advance(s, 1000);
        assert_null(fixture_get(s, kind_namespace, "shop"));
    }
    fixture_close(s);
}

static void a_new_leader_finishes_the_deletion(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create(s, kind_namespace, "{'metadata':{'name':'shop'}}");
    fixture_create(s, kind_secret, "{'metadata':{'name':'k','namespace':'shop'}}");
    fixture_delete(s, kind_namespace, "shop");
    system_lead(s->system, false);
    fixture_advance(s, 500);
    assert_non_null(fixture_get(s, kind_namespace, "shop"));
    system_lead(s->system, true);
    fixture_advance(s, 1000);
    assert_null(fixture_get(s, kind_namespace, "shop"));
    fixture_close(s);
}

/* `kubectl wait --for=delete` may begin after the delete, and fails if it finds nothing. */
static void a_deleted_namespace_can_be_seen_for_a_while(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    fixture_create(s, kind_namespace, "{'metadata':{'name':'shop'}}");
    fixture_create(s, kind_secret, "{'metadata':{'name':'k','namespace':'shop'}}");
    fixture_delete(s, kind_namespace, "shop");
    fixture_advance(s, 4900);
    assert_true(
        mp_is(status_path(fixture_get(s, kind_namespace, "shop")->status, "phase"), "Terminating"));
    assert_false(has(s, kind_secret, "shop", "k"));
    fixture_advance(s, 200);
    assert_null(fixture_get(s, kind_namespace, "shop"));
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_cluster_begins_with_four_namespaces),
        cmocka_unit_test(each_namespace_is_labelled_with_its_name),
        cmocka_unit_test(a_deleted_account_is_created_again),
        cmocka_unit_test(a_new_leader_creates_missing_accounts),
        cmocka_unit_test(default_namespaces_cannot_be_deleted),
        cmocka_unit_test(deleting_a_namespace_deletes_its_objects),
        cmocka_unit_test(a_namespace_waits_for_its_own_other_finalizers),
        cmocka_unit_test(a_namespace_waits_for_finalizers_in_it),
        cmocka_unit_test(a_pod_with_a_finalizer_holds_the_rest_back_for_a_minute),
        cmocka_unit_test(the_status_says_what_keeps_a_namespace),
        cmocka_unit_test(a_name_can_be_used_again),
        cmocka_unit_test(a_new_leader_finishes_the_deletion),
        cmocka_unit_test(a_deleted_namespace_can_be_seen_for_a_while),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
