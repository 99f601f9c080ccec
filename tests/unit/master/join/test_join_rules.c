/* Who may join as what (master/join/join_rules.h). */
#include "actors/objects/world/node_revocation.h"
#include "master/join/join_rules.h"
#include "proto/object/edit.h"
#include "proto/record/record.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { NOW_S = 1800000000 };

static const struct seal_keys keys = {1, {{1}}};
static const struct master_places masters = {{{1, true, true, "a:7000", "", ""},
                                              {2, true, false, "b:7000", "", ""},
                                              {3, false, false, "c:7000", "", ""}}};

struct fixture {
    struct join_token token;
    struct object *stored, *other; /* the second stands for a holder, and for a Node */
    struct join_request q;
    struct join_state s;
    struct join_plan plan;
    struct error err;
};

static void annotate(struct object *o, const char *name, const char *value)
{
    buf_auto struct buf text = BUF_INIT, all = BUF_INIT;
    mp_put_z(&text, value);
    edit_map(doc_path(o->body, "metadata.annotations"), &(struct edit){name, buf_str(&text)}, 1,
             &all);
    struct doc *body = edit_doc(o->body, "metadata.annotations", buf_str(&all));
    doc_unref(o->body);
    o->body = body;
}

static struct object *token_secret(const struct join_token *token)
{
    return object_new(ident_new(kind_secret, istr_of(JOIN_NAMESPACE), STR("t")),
                      join_token_body(token, NOW_S + 60, &keys), NULL);
}

static void fixture_open(struct fixture *c, bool master)
{
    *c = (struct fixture){.token = {.master = master, .id = "0123abcd", .secret = "secret"}};
    c->stored = token_secret(&c->token);
    c->other = token_secret(&c->token);
    c->q = (struct join_request){.token = &c->token,
                                 .key = STR("key"),
                                 .name = STR("n"),
                                 .wants_node = true,
                                 .peer = str_of(master ? "d:7000" : NULL)};
    c->s = (struct join_state){.cluster = "cluster",
                               .now_s = NOW_S,
                               .keys = &keys,
                               .token = c->stored,
                               .masters = &masters,
                               .system_uid = "uid",
                               .data = JOIN_DATA_OURS};
}

static void fixture_close(struct fixture *c)
{
    object_unref(c->stored);
    object_unref(c->other);
}

static int decide(struct fixture *c)
{
    return join_decide(&c->q, &c->s, &c->plan, &c->err);
}

static void a_token_is_good_as_it_was_made(void **state)
{
    (void)state;
    struct fixture c;
    fixture_open(&c, false);
    assert_int_equal(decide(&c), 0);
    assert_true(c.plan.holds_name && !c.plan.uses_token && !c.plan.verb);
    c.s.keys = &(struct seal_keys){2, {{2}, {1}}};
    assert_int_equal(decide(&c), 0);
    c.s.keys = &(struct seal_keys){1, {{2}}};
    assert_int_equal(decide(&c), E_DENIED);
    c.s.keys = &keys;
    c.q.peer = STR("d:7000");
    assert_int_equal(decide(&c), E_DENIED);
    c.token.master = true;
    annotate(c.stored, JOIN_ROLE, "master");
    assert_int_equal(decide(&c), E_DENIED);
    fixture_close(&c);

    fixture_open(&c, false);
    c.s.now_s += 60;
    assert_int_equal(decide(&c), E_DENIED);
    assert_non_null(strstr(c.err.text, "has expired"));
    annotate(c.stored, JOIN_EXPIRES, "2099-01-01T00:00:00Z");
    assert_int_equal(decide(&c), E_DENIED);
    c.s.token = NULL;
    assert_int_equal(decide(&c), E_DENIED);
    fixture_close(&c);
}

static void a_master_s_token_belongs_to_the_first_key(void **state)
{
    (void)state;
    struct fixture c;
    fixture_open(&c, true);
    assert_int_equal(decide(&c), 0);
    assert_true(c.plan.uses_token && c.plan.verb == MEMBER_ADD);
    annotate(c.stored, JOIN_KEY, "key");
    assert_int_equal(decide(&c), 0);
    assert_false(c.plan.uses_token);
    annotate(c.stored, JOIN_MEMBER, "m3");
    assert_int_equal(decide(&c), 0);
    c.q.key = STR("another");
    assert_int_equal(decide(&c), E_DENIED);
    c.q.key = STR("key");
    annotate(c.stored, JOIN_MEMBER, "m4"); /* which was removed */
    assert_int_equal(decide(&c), E_DENIED);
    fixture_close(&c);
}

static void address_and_data_say_which_master_it_is(void **state)
{
    (void)state;
    static const struct {
        const char *peer;
        uint64_t data;
        bool token;
        int rc;
        enum member_verb verb;
        uint64_t id;
    } cases[] = {{"a:7000", 0, true, E_CONFLICT, 0, 0},     {"a:7000", 1, true, 0, 0, 1},
                 {"b:7000", 0, true, 0, MEMBER_REPLACE, 2}, {"c:7000", 0, true, 0, MEMBER_ADD, 0},
                 {"d:7000", 2, true, 0, MEMBER_MOVE, 2},    {"d:7000", 1, true, 0, MEMBER_ADD, 0},
                 {"d:7000", 9, true, 0, MEMBER_ADD, 0},     {"d:7000", 1, false, 0, MEMBER_MOVE, 1},
                 {"d:7000", 9, false, E_DENIED, 0, 0},      {"b:7000", 0, false, E_DENIED, 0, 0}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct fixture c;
        fixture_open(&c, true);
        c.q.peer = str_of(cases[i].peer);
        c.q.id = cases[i].data;
        if (!cases[i].token) {
            c.q.token = NULL;
            assert_int_equal(decide(&c), E_DENIED);
            c.q.administrator = true;
        }
        if (decide(&c) != cases[i].rc || c.plan.verb != cases[i].verb || c.plan.id != cases[i].id)
            fail_msg("case %zu: %s", i, c.err.text);
        fixture_close(&c);
    }
}

static void data_from_before_a_restore_make_nobody_a_master(void **state)
{
    (void)state;
    struct fixture c;
    fixture_open(&c, true);
    c.s.data = JOIN_DATA_UNKNOWN;
    c.q.id = 2;
    assert_int_equal(decide(&c), 0);
    assert_int_equal(c.plan.verb, MEMBER_ADD);
    c.s.data = JOIN_DATA_OTHER;
    assert_int_equal(decide(&c), 0);
    assert_int_equal(c.plan.verb, MEMBER_ADD);
    c.q.peer = STR("b:7000");
    assert_int_equal(decide(&c), 0);
    assert_int_equal(c.plan.verb, MEMBER_REPLACE);
    c.q.token = NULL;
    c.q.administrator = true;
    assert_int_equal(decide(&c), E_DENIED);
    fixture_close(&c);
}

static void a_revoked_key_or_certificate_gets_no_name(void **state)
{
    (void)state;
    struct fixture c;
    fixture_open(&c, false);
    struct object *revocation = token_secret(&c.token);
    annotate(revocation, EPOCH_ANNOTATION, "7");
    annotate(c.other, JOIN_KEY, "key");
    c.s.revocation = revocation;
    c.s.holder = c.s.node = c.other;
    assert_int_equal(decide(&c), E_DENIED);
    assert_non_null(strstr(c.err.text, "revoked"));
    annotate(c.other, EPOCH_ANNOTATION, "8"); /* A restore can bring back an older revocation. */
    assert_int_equal(decide(&c), 0);
    annotate(revocation, EPOCH_ANNOTATION, "damaged");
    assert_int_equal(decide(&c), E_DENIED);
    annotate(revocation, EPOCH_ANNOTATION, "7");

    c.s.holder = NULL;
    c.q.is_that_node = true;
    assert_int_equal(decide(&c), E_CONFLICT);
    c.q.epoch = 7;
    assert_int_equal(decide(&c), 0);
    object_unref(revocation);
    fixture_close(&c);
}

static void a_name_belongs_to_a_key_while_its_node_exists(void **state)
{
    (void)state;
    struct fixture c;
    fixture_open(&c, false);
    c.s.node = c.other; /* set up by hand */
    assert_int_equal(decide(&c), E_CONFLICT);
    c.q.has_listed_token = true;
    assert_int_equal(decide(&c), 0);
    c.s.holder = c.other;
    annotate(c.other, JOIN_KEY, "another");
    assert_int_equal(decide(&c), E_CONFLICT);
    c.q.is_that_node = true;
    assert_int_equal(decide(&c), E_CONFLICT);
    c.s.holder = NULL;
    c.q.has_listed_token = false;
    assert_int_equal(decide(&c), 0);
    c.s.holder = c.other;
    c.q.is_that_node = false;
    c.s.node = NULL;
    assert_int_equal(decide(&c), 0);

    c.q.token = NULL;
    c.s.node = c.other;
    assert_int_equal(decide(&c), E_DENIED);
    c.q.key = STR("another");
    assert_int_equal(decide(&c), 0);
    assert_false(c.plan.holds_name);
    c.s.node = NULL;
    assert_int_equal(decide(&c), E_DENIED);
    fixture_close(&c);
}

static void a_reinstalled_master_gets_only_the_node_at_its_address(void **state)
{
    (void)state;
    static const struct {
        const char *peer;
        int rc;
    } cases[] = {{"d:7000", 0}, {"e:7000", E_CONFLICT}, {"b:7000", E_CONFLICT}};
    buf_auto struct buf status = BUF_INIT;
    record_write(&status, RECORD(FIELD_ARRAY("addresses", RECORD(FIELD_TEXT("address", "d"),
                                                                 FIELD_TEXT("type", "InternalIP"))),
                                 FIELD_ARRAY("conditions", RECORD(FIELD_TEXT("status", "True"),
                                                                  FIELD_TEXT("type", "Ready")))));
    struct object *node =
        object_new(ident_new(kind_node, NULL, STR("n")), doc_empty(), doc_from_buf(&status));
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct fixture c;
        fixture_open(&c, true);
        c.s.node = node;
        c.s.holder = c.other;
        c.q.peer = str_of(cases[i].peer);
        assert_int_equal(decide(&c), cases[i].rc);
        fixture_close(&c);
    }
    object_unref(node);
}

static void a_machine_stays_with_its_cluster(void **state)
{
    (void)state;
    struct fixture c;
    fixture_open(&c, false);
    c.q.cluster = STR("cluster");
    c.q.seen = STR("uid");
    assert_int_equal(decide(&c), 0);
    c.q.seen = STR("another");
    assert_int_equal(decide(&c), E_CONFLICT);
    c.q.seen = STR("");
    c.q.cluster = STR("another");
    assert_int_equal(decide(&c), E_CONFLICT);
    fixture_close(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_token_is_good_as_it_was_made),
        cmocka_unit_test(a_master_s_token_belongs_to_the_first_key),
        cmocka_unit_test(address_and_data_say_which_master_it_is),
        cmocka_unit_test(data_from_before_a_restore_make_nobody_a_master),
        cmocka_unit_test(a_revoked_key_or_certificate_gets_no_name),
        cmocka_unit_test(a_name_belongs_to_a_key_while_its_node_exists),
        cmocka_unit_test(a_reinstalled_master_gets_only_the_node_at_its_address),
        cmocka_unit_test(a_machine_stays_with_its_cluster),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
