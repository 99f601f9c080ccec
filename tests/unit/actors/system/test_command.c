/* Commands keep all their content when they are copied and encoded. */
#include "actors/fixture.h"
#include "actors/objects/world/node_revocation.h"
#include "proto/record/record.h"

static struct command *command_full(void)
{
    static const char body[] = "\x81\xa1"
                               "a\x01",
                      status[] = "\x80";
    struct command *c =
        command_new(COMMAND_UPDATE, kind_pod, istr_of("default"), STR("web-1"), istr_of("admin"));
    memset(&c->request, 7, sizeof c->request);
    c->cause = 11;
    c->body = doc_new(body, sizeof body - 1);
    c->status = doc_new(status, sizeof status - 1);
    c->node = istr_of("n1");
    for (int i = 0; i < 4; i++) c->condition.all[i] = mem_printf("text %d", i);
    c->has_uid = true;
    memset(&c->uid, 9, sizeof c->uid);
    c->revision = 12;
    c->grace_s = 13;
    c->propagation = PROPAGATION_ORPHAN;
    c->dry_run = c->merges_finalizers = true;
    c->created_s = 14;
    c->trying_ms = 15;
    return c;
}

static void expect_equal(const struct command *a, const struct command *b)
{
    buf_auto struct buf one = BUF_INIT, other = BUF_INIT;
    command_encode(a, &one);
    command_encode(b, &other);
    assert_int_equal(one.len, other.len);
    assert_memory_equal(one.data, other.data, one.len);
}

static void nobody_is_told(struct command *c, const struct result *r)
{
    (void)c;
    (void)r;
    fail_msg("a copy is nobody's");
}

static void a_copy_has_the_same_content_and_no_callback(void **state)
{
    (void)state;
    struct command *c = command_full();
    c->done = nobody_is_told;
    c->data = &c;
    struct command *copy = command_copy(c);
    expect_equal(c, copy);
    assert_null(copy->done);
    assert_null(copy->data);
    assert_ptr_not_equal(c->name, copy->name);
    assert_ptr_not_equal(c->condition.type, copy->condition.type);
    command_free(c);
    struct command *again = command_full();
    expect_equal(copy, again); /* the copy owns its content */
    command_free(copy);
    command_free(again);
}

static void an_encoded_command_keeps_every_field(void **state)
{
    (void)state;
    struct command *c = command_full(), *there;
    buf_auto struct buf bytes = BUF_INIT;
    struct error err;
    command_encode(c, &bytes);
    assert_int_equal(command_decode((struct str){bytes.data, bytes.len}, &there, &err), 0);
    expect_equal(c, there);
    for (size_t n = 0; n < bytes.len; n++) {
        mem_auto char *cut = mem_copy(bytes.data, n ? n : 1);
        struct command *none;
        assert_int_equal(command_decode((struct str){cut, n}, &none, &err), E_INVALID);
    }
    command_free(c);
    command_free(there);
}

/* An older master sends all fields but the last one or three. */
static struct command *forwarded(const char *user, const char *client, unsigned missing)
{
    struct command *c = command_new(COMMAND_DELETE, kind_pod, istr_of("default"), STR("p"),
                                    istr_of(user)),
                   *there;
    buf_auto struct buf bytes = BUF_INIT, sent = BUF_INIT;
    c->api_version = "v1";
    c->client = fixture_doc(client);
    c->sender = str_starts(str_of(user), "system:node:") ? SENDER_NODE : SENDER_CLUSTER_ADMIN;
    c->node_epoch = 7;
    command_encode(c, &bytes);
    command_free(c);
    struct mp fields = mp_read_buf(&bytes);
    mp_put_array(&sent, fields.count - missing);
    for (uint32_t i = 0; i < fields.count - missing; i++) mp_put(&sent, mp_at(fields, i));
    assert_int_equal(command_decode(buf_str(&sent), &there, NULL), 0);
    return there;
}

static void the_leader_learns_the_sender_also_from_an_older_master(void **state)
{
    (void)state;
    static const struct {
        const char *user, *client;
        unsigned missing;
        enum command_sender sender;
        uint64_t epoch;
    } cases[] = {
        {"system:node:n", "{}", 0, SENDER_NODE, 7},
        {"ann", "{}", 0, SENDER_CLUSTER_ADMIN, 7},
        {"system:node:n", "{}", 1, SENDER_NODE, 7},
        {"system:node:n", "{}", 3, SENDER_NODE, EPOCH_NEVER_REVOKED},
        {"ann", "{'groups':['a']}", 3, SENDER_USER, EPOCH_NEVER_REVOKED},
        {"ann", "{'groups':['system:masters']}", 3, SENDER_SYSTEM_MASTERS, EPOCH_NEVER_REVOKED},
        {"ann", "{'groups':['system:masters'],'actingGroups':['a']}", 3, SENDER_USER,
         EPOCH_NEVER_REVOKED},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct command *c = forwarded(cases[i].user, cases[i].client, cases[i].missing);
        assert_int_equal(c->sender, cases[i].sender);
        assert_int_equal(c->node_epoch, cases[i].epoch);
        command_free(c);
    }
}

static int forward(const struct kind *kind, const char *ns, struct str name)
{
    struct command *there = NULL, *c = command_new(COMMAND_DELETE, kind, ns ? istr_of(ns) : NULL,
                                                   name, istr_of("admin"));
    buf_auto struct buf bytes = BUF_INIT;
    command_encode(c, &bytes);
    int rc = command_decode(buf_str(&bytes), &there, NULL);
    if (!rc) expect_equal(c, there);
    command_free(c);
    command_free(there);
    return rc;
}

static void every_command_that_the_api_can_make_is_decoded(void **state)
{
    (void)state;
    char long_name[2 * ACTOR_NAME_MAX];
    memset(long_name, 'x', sizeof long_name);
    for (unsigned i = 0; i < kind_builtin_count(); i++) {
        const struct kind *kind = kind_at(i);
        assert_int_equal(forward(kind, kind->namespaced ? "default" : NULL, STR("x")), 0);
        assert_int_equal(forward(kind, kind->namespaced ? NULL : "default", STR("x")), E_INVALID);
    }
    const struct kind *custom = kind_by_key(STR("harbours.sea.example"));
    assert_int_equal(forward(custom, "default", STR("x")), 0);
    assert_int_equal(forward(custom, NULL, STR("x")), 0);
    assert_int_equal(forward(kind_pod, "default", (struct str){long_name, sizeof long_name}), 0);
    assert_int_equal(forward(kind_pod, "default", STR("")), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_command_that_the_api_can_make_is_decoded),
        cmocka_unit_test(a_copy_has_the_same_content_and_no_callback),
        cmocka_unit_test(an_encoded_command_keeps_every_field),
        cmocka_unit_test(the_leader_learns_the_sender_also_from_an_older_master),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
