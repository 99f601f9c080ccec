/* The Events that record access, and the words of --audit that select them. */
#include "proto/log/audit_words.h"
#include "proto/log/notation.h"
#include "proto/schema/schema.h"

static void every_access_is_described_and_read_back(void **state)
{
    (void)state;
    static const struct {
        enum access_type type;
        const char *verb, *ns, *name, *kind, *message;
    } cases[] = {
        {ACCESS_SHELL, "exec", "d", "p", "Pod", "ann ran a command in the pod d/p"},
        {ACCESS_SHELL, "attach", "d", "p", "Pod", "ann attached to the pod d/p"},
        {ACCESS_PORT_FORWARD, "portforward", "d", "p", "Pod", "ann forwarded ports of the pod d/p"},
        {ACCESS_TOKEN, "create", "d", "a", "ServiceAccount",
         "ann got tokens of the service account d/a"},
        {ACCESS_SECRET_READ, "get", "d", "s", "Secret", "ann read the Secret d/s"},
        {ACCESS_SECRET_READ, "list", "d", "", "Secret", "ann listed the Secrets in d"},
        {ACCESS_SECRET_READ, "watch", "", "", "Secret",
         "ann started watching the Secrets in all namespaces"},
        {ACCESS_SECRET_READ, ACCESS_PAST, "", "s", "Secret",
         "ann read the history of the Secret s of any namespace"},
        {ACCESS_SECRET_READ, "patch", "d", "s", "Secret",
         "ann received, in the response to a write, the Secret d/s"},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct access_record back, a = {.type = cases[i].type,
                                        .user = STR("ann"),
                                        .verb = str_of(cases[i].verb),
                                        .ns = str_of(cases[i].ns),
                                        .name = str_of(cases[i].name)};
        doc_auto struct doc *body = access_record_write(&a);
        assert_text(mp_str(doc_path(body, "message")), cases[i].message);
        assert_text(mp_str(doc_path(body, "related.kind")), cases[i].kind);
        assert_text(mp_str(doc_path(body, "reason")), access_reason(a.type));
        assert_true(access_record_read(doc_root(body), &back));
        assert_true(doc_equal(notation_keep(access_record_write(&back)), body));
    }
}

static void the_details_are_in_the_message_and_in_fields(void **state)
{
    (void)state;
    struct mp event =
        packed_value("{metadata {annotations {logship.io/workload Job/j logship.io/detail sh "
                     "logship.io/names-only 'true'}} "
                     "involvedObject {kind User namespace kube-system name ann apiVersion "
                     "rbac.authorization.k8s.io/v1} reason ShellOpened "
                     "message 'ann ran a command in the pod d/p, container c, without values: sh' "
                     "source {component audit} type Normal action exec "
                     "related {kind Pod namespace d name p apiVersion v1 fieldPath c}}");
    struct access_record a;
    assert_true(access_record_read(event, &a));
    assert_true(notation_matches(doc_bytes(notation_keep(access_record_write(&a))), event.raw));
    assert_false(access_record_read(packed_value("{reason ShellOpened}"), &a));
    assert_false(access_record_read(packed_value("{reason Pulled related {}}"), &a));
}

static struct access_record stored_with(struct str text)
{
    struct access_record a = {
        .user = text, .ns = text, .name = text, .workload = text, .detail = text};
    assert_true(access_record_read(doc_root(notation_keep(access_record_write(&a))), &a));
    return a;
}

static void the_texts_of_a_client_become_printable_utf8(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"a b\x1f", "a b?"}, {"\xc3\x80", "\xc3\x80"}, {"x\xc3\x80\x80", "x???"}};
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        const struct access_record a = stored_with(str_of(cases[i][0]));
        const struct str texts[] = {a.user, a.ns, a.name, a.workload, a.detail};
        for (size_t k = 0; k < COUNT_OF(texts); k++) assert_text(texts[k], cases[i][1]);
    }
    assert_text(stored_with((struct str){"ab\x80", 2}).user, "ab");
}

static void a_long_text_is_cut_between_characters(void **state)
{
    (void)state;
    char text[513];
    memset(text, 'x', sizeof text);
    assert_int_equal(stored_with((struct str){text, 256}).user.n, 256);
    assert_int_equal(stored_with((struct str){text, 257}).user.n, 256 + 3);
    assert_int_equal(stored_with((struct str){text, 512}).detail.n, 512);
    text[255] = '\xc3';
    text[256] = '\xa4';
    const struct access_record a = stored_with((struct str){text, sizeof text});
    assert_int_equal(a.detail.n, 512 + 3);
    assert_int_equal(a.user.n, 255 + 3);
    assert_true(str_ends(a.user, "x..."));
    memset(text, 0x80, sizeof text);
    assert_text(stored_with((struct str){text, sizeof text}).user, "...");
}

static void audit_words_are_parsed_and_spelled_out(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"past,refused-writes,tokens", "tokens,refused-writes,past"},
        {"none", ""},
        {"shells,tokens", "tokens,shells"},
        {"all",
         "tokens,node-tokens,refused-writes,refused-reads,past,shells,port-forwards,secret-reads"}};
    unsigned words = AUDIT_ALL;
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        buf_auto struct buf text = BUF_INIT;
        assert_true(audit_words_parse(cases[i][0], &words));
        audit_words_put(words, &text);
        assert_text(buf_str(&text), cases[i][1]);
    }
    assert_false(audit_words_parse("tokens,shell", &words));
    assert_int_equal(audit_word_of(ACCESS_PORT_FORWARD), AUDIT_PORT_FORWARDS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_access_is_described_and_read_back),
        cmocka_unit_test(the_details_are_in_the_message_and_in_fields),
        cmocka_unit_test(the_texts_of_a_client_become_printable_utf8),
        cmocka_unit_test(a_long_text_is_cut_between_characters),
        cmocka_unit_test(audit_words_are_parsed_and_spelled_out),
    };
    return cmocka_run_group_tests(tests, NULL, notation_free);
}
