/* The API request that admission sees in place of a command. */
#include "actors/system/bare_system.h"
#include "actors/system/command_request.h"

#define NULL_UID "'uid':'00000000-0000-0000-0000-000000000000'"

static struct review *review_of(const struct command *c, enum review_phase phase)
{
    struct rule_target target;
    assert_true(command_request_target(c, &target));
    return command_request_review(c, &target, phase);
}

static void each_command_has_its_operation_and_subresource(void **state)
{
    (void)state;
    doc_auto struct doc *client = fixture_doc("{'subresource':'resize'}");
    const struct {
        struct command command;
        enum rule_operation operation;
        const char *subresource;
    } cases[] = {
        {{.op = COMMAND_CREATE}, RULE_CREATE, NULL},
        {{.op = COMMAND_BIND}, RULE_CREATE, "binding"},
        {{.op = COMMAND_STATUS}, RULE_UPDATE, "status"},
        {{.op = COMMAND_CONDITION}, RULE_UPDATE, "status"},
        {{.op = COMMAND_UNSCHEDULABLE}, RULE_UPDATE, "status"},
        {{.op = COMMAND_DELETE}, RULE_DELETE, NULL},
        {{.op = COMMAND_CONFIRM_GONE}, RULE_DELETE, NULL},
        {{.op = COMMAND_DELETE, .subresource = "eviction"}, RULE_CREATE, "eviction"},
        {{.op = COMMAND_UPDATE, .merges_finalizers = true}, RULE_UPDATE, "finalize"},
        {{.op = COMMAND_UPDATE, .client = client}, RULE_UPDATE, NULL},
        {{.op = COMMAND_UPDATE, .client = client, .api_version = "v1"}, RULE_UPDATE, "resize"},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct command c = cases[i].command;
        c.kind = kind_pod;
        c.who = istr_of("ann");
        c.ns = istr_of("d");
        c.name = (char[]){"p"};
        c.dry_run = c.generates_name = i % 2;
        enum review_phase phase = i % 3 ? REVIEW_MUTATE : REVIEW_VALIDATE;
        struct review *r = review_of(&c, phase);
        assert_int_equal(r->operation, cases[i].operation);
        assert_ptr_equal(r->subresource,
                         cases[i].subresource ? istr_of(cases[i].subresource) : NULL);
        assert_int_equal(r->document != NULL, r->operation == RULE_CREATE && r->subresource);
        assert_int_equal(r->phase, phase);
        assert_ptr_equal(r->kind, kind_pod);
        assert_ptr_equal(r->ns, c.ns);
        assert_string_equal(r->name, "p");
        assert_ptr_equal(r->api_version, c.api_version);
        assert_int_equal(r->is_own, c.api_version == NULL);
        assert_int_equal(r->dry_run, c.dry_run);
        assert_int_equal(r->generates_name, i % 2 && i % 3);
        assert_true(r->is_of_command);
        review_free(r);
    }
    struct rule_target target;
    assert_false(command_request_target(&(struct command){.op = COMMAND_ERASE}, &target));
    assert_false(command_request_target(&(struct command){.op = COMMAND_DROP_PAST}, &target));
}

static void assert_review(const struct command *c, const char *requester, const char *document)
{
    struct review *r = review_of(c, REVIEW_MUTATE);
    if (requester) assert_json(r->requester, requester);
    if (document) assert_json(r->document, document);
    review_free(r);
}

static void users_have_the_groups_that_they_would_have_in_kubernetes(void **state)
{
    (void)state;
    static const struct {
        const char *user, *client, *groups;
        bool is_cut;
    } cases[] = {
        {"system:serviceaccount:ns:a", "{}",
         "'system:serviceaccounts','system:serviceaccounts:ns','system:authenticated'", false},
        {"system:serviceaccount:ns", "{}",
         "'system:serviceaccounts','system:serviceaccounts:ns','system:authenticated'", false},
        {"system:node:n", "{}", "'system:nodes','system:authenticated'", false},
        {"system:apiserver", "{}", "'system:authenticated','system:masters'", false},
        {"ann", "{'groups':['(2 more)'],'actingGroups':['(b)']}", "'(b)'", false},
        {"ann", "{'groups':['a more)']}", "'a more)'", false},
        {"ann", "{'groups':['a','(2 more)']}", "'a','(2 more)'", true},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct command *c = new_pod("p");
        mem_auto char *expected =
            mem_printf("{'user':{'username':'%s','groups':[%s]},'options':{}}", cases[i].user,
                       cases[i].groups);
        c->who = istr_of(cases[i].user);
        c->client = fixture_doc(cases[i].client);
        c->revision = 3;
        assert_review(c, expected, NULL);
        assert_int_equal(command_request_knows_user(c), !cases[i].is_cut);
        c->requester = fixture_doc("{'user':{}}");
        assert_review(c, "{'user':{}}", NULL);
        assert_true(command_request_knows_user(c));
        command_free(c);
    }
}

static void bindings_and_evictions_post_objects_of_their_own(void **state)
{
    (void)state;
    struct command *c = with_body(COMMAND_BIND, kind_pod, "p", "{'metadata':{'labels':{}}}");
    c->node = istr_of("n");
    assert_review(c, NULL,
                  "{'metadata':{'name':'p','namespace':'default','labels':{}},"
                  "'target':{'kind':'Node','name':'n'}}");
    c->has_uid = true;
    assert_review(c, NULL,
                  "{'metadata':{'name':'p','namespace':'default'," NULL_UID
                  ",'labels':{}},'target':{'kind':'Node','name':'n'}}");
    c->op = COMMAND_DELETE;
    assert_review(c,
                  "{'user':{'username':'tester','groups':['system:authenticated']},"
                  "'options':{'preconditions':{" NULL_UID "}}}",
                  NULL);
    c->subresource = "eviction";
    assert_review(c, NULL,
                  "{'metadata':{'name':'p','namespace':'default'},"
                  "'deleteOptions':{'preconditions':{" NULL_UID "}}}");
    command_free(c);
}

static void a_mutation_replaces_the_parts_that_the_command_writes(void **state)
{
    (void)state;
    doc_auto struct doc *body = fixture_doc(
                            "{'metadata':{'labels':{'a':'b'}},'target':{'name':'bound'}}"),
                        *status = fixture_doc("{'s':1}");
    struct review r = {.name = (char[]){"renamed"},
                       .node = istr_of("chosen"),
                       .body = body,
                       .status = status,
                       .document = body};
    struct command *c = with_body(COMMAND_UPDATE, kind_pod, "p", "{}");
    c->is_unvalidated = c->keeps_generation = true;
    command_request_apply(c, &r);
    assert_false(c->is_unvalidated || c->keeps_generation);
    assert_ptr_equal(c->body, body);
    assert_string_equal(c->name, "p");

    c->op = COMMAND_BIND;
    command_request_apply(c, &r);
    assert_json(c->body, "{'metadata':{'labels':{'a':'b'}}}");
    assert_ptr_equal(c->node, istr_of("bound"));

    c->op = COMMAND_CREATE;
    command_request_apply(c, &r);
    assert_string_equal(c->name, "renamed");
    assert_ptr_equal(c->node, r.node);
    assert_ptr_equal(c->body, body);
    assert_null(c->status);
    c->status = doc_empty();
    command_request_apply(c, &r);
    r.status = NULL;
    command_request_apply(c, &r);
    assert_ptr_equal(c->status, status);

    c->op = COMMAND_CONDITION;
    r.old = object_new(ident_new(kind_pod, c->ns, STR("p")), doc_ref(body), NULL);
    command_request_apply(c, &r);
    assert_int_equal(c->op, COMMAND_STATUS);
    assert_json(c->status, "{}");
    assert_null(c->body);
    r.body = r.status = status;
    command_request_apply(c, &r);
    assert_ptr_equal(c->body, status);
    assert_ptr_equal(c->status, status);
    object_unref(r.old);
    command_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_command_has_its_operation_and_subresource),
        cmocka_unit_test(users_have_the_groups_that_they_would_have_in_kubernetes),
        cmocka_unit_test(bindings_and_evictions_post_objects_of_their_own),
        cmocka_unit_test(a_mutation_replaces_the_parts_that_the_command_writes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
