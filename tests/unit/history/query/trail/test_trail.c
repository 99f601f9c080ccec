/* Trails through records and Secrets that a cluster does not make on demand. */
#include "history/query/written_log.h"

#include "history/query/trail/questions.h"
#include "proto/log/access_record.h"

#define ACCOUNT "system:serviceaccount:default:ci"
#define TOKEN_SECRET                                                                               \
    "{\"type\":\"kubernetes.io/service-account-token\",\"metadata\":{\"annotations\":{"            \
    "\"kubernetes.io/service-account.name\":\"ci\"}}}"
#define TOKEN_ID(first) first "000000-0000-0000-0000-000000000000"

static void write_with(struct written_log *l, const char *name, const char *credential)
{
    mem_auto char *caller =
        mem_printf("{\"user\":\"" ACCOUNT "\",\"credential\":\"%s\"}", credential);
    written_log_add(l, &(struct written){EVENT_CREATED, kind_configmap, name, ACCOUNT, .body = "{}",
                                         .caller = caller});
}

static void record(struct written_log *l, const char *user, const char *body, unsigned char request)
{
    mem_auto char *caller = mem_printf("{\"user\":\"%s\"}", user);
    written_log_add(l, &(struct written){EVENT_CREATED, kind_event, "audit", AUDIT_USER,
                                         .body = body, .caller = caller, .request = request});
}

/* The ConfigMaps of the trail, newest first, each with "?" if it is not certain; one page for each. */
static void expect_trail(struct written_log *l, char *user, const char *wanted)
{
    buf_auto struct buf names = BUF_INIT, next = BUF_INIT;
    buf_puts(&names, "");
    do {
        struct past_question q = {.params = {.user = user, .limit = "1", .next = next.data}};
        struct mp answer = written_log_ask(l, past_trail, &q),
                  item = mp_at(mp_get(answer, "items"), 0);
        if (mp_is(mp_get(item, "resource"), "configmaps"))
            buf_printf(&names, "%.*s%s ", STR_ARGS(mp_str(mp_get(item, "name"))),
                       mp_bool(mp_get(item, "certain"), false) ? "" : "?");
        buf_clear(&next);
        buf_printf(&next, "%.*s", STR_ARGS(mp_str(mp_get(answer, "continue"))));
    } while (next.len);
    assert_string_equal(names.data, wanted);
}

/* It is written after the tokens were used. */
static void of_an_earlier_builds_record_only_the_last_token_is_certain(void **state)
{
    struct written_log l = written_log_new(*state);
    write_with(&l, "first", "JTI=" TOKEN_ID("01"));
    write_with(&l, "last", "JTI=" TOKEN_ID("02"));
    write_with(&l, "other", "JTI=" TOKEN_ID("03"));
    record(
        &l, "mallory",
        "{\"reason\":\"TokenIssued\",\"involvedObject\":{\"name\":\"carol\"},\"message\":\"carol "
        "got tokens of the service account default/ci: JTI=" TOKEN_ID("01") ", " TOKEN_ID(
            "02") ", ...\"}",
        2);
    expect_trail(&l, "mallory", "last first? ");
    expect_trail(&l, "carol", "");
    written_log_free(&l);
}

static void a_secret_that_another_makes_again_is_theirs(void **state)
{
    struct written_log l = written_log_new(*state);
    written_log_add(
        &l, &(struct written){EVENT_CREATED, kind_secret, "s", "mallory", .body = TOKEN_SECRET});
    write_with(&l, "hers", "Secret=s");
    written_log_add(&l, &(struct written){EVENT_REMOVED, kind_secret, "s", .user = "bob"});
    written_log_add(
        &l, &(struct written){EVENT_CREATED, kind_secret, "s", "bob", .body = TOKEN_SECRET});
    write_with(&l, "his", "Secret=s");
    expect_trail(&l, "mallory", "hers ");
    expect_trail(&l, "bob", "his ");
    written_log_free(&l);
}

static void who_makes_an_account_and_alone_reads_its_token_holds_it(void **state)
{
    static const char read[] = "{\"reason\":\"SecretRead\",\"action\":\"get\",\"related\":{"
                               "\"namespace\":\"default\",\"name\":\"s\"}}";
    struct written_log l = written_log_new(*state);
    written_log_add(
        &l, &(struct written){EVENT_CREATED, kind_serviceaccount, "ci", "mallory", .body = "{}"});
    written_log_add(&l, &(struct written){EVENT_CREATED, kind_secret, "s", "system:controller",
                                          .body = TOKEN_SECRET, .cause = 1});
    write_with(&l, "unread", "Secret=s");
    record(&l, "mallory", read, 1);
    write_with(&l, "alone", "Secret=s");
    record(&l, "bob", read, 2);
    write_with(&l, "shared", "Secret=s");
    expect_trail(&l, "mallory", "shared? alone unread? ");
    expect_trail(&l, "bob", "shared? ");
    written_log_free(&l);
}

static void an_event_that_a_client_has_written_is_no_record(void **state)
{
    static const char shell[] = "{\"reason\":\"ShellOpened\",\"action\":\"exec\",\"related\":{"
                                "\"namespace\":\"default\",\"name\":\"db\"}}";
    struct written_log l = written_log_new(*state);
    struct past_question q = {.end_ms = UINT64_MAX};
    written_log_add(&l,
                    &(struct written){EVENT_CREATED, kind_event, "e", "mallory", .body = shell});
    record(&l, "bob", shell, 1);
    struct mp items = mp_get(written_log_ask(&l, past_access, &q), "items");
    assert_int_equal(items.count, 1);
    assert_true(mp_is(mp_path(mp_at(items, 0), "caller.user"), "bob"));
    written_log_free(&l);
}

static void a_record_holds_only_utf8_of_a_limited_length(void **state)
{
    buf_auto struct buf command = BUF_INIT;
    struct access_record read;
    (void)state;
    buf_puts(&command, "x");
    for (int i = 0; i < 1000; i++) buf_puts(&command, "\xc3\xa4");
    struct doc *body = access_record_write(
        &(struct access_record){ACCESS_SHELL, .name = STR("a\xff\n"), .detail = buf_str(&command)});
    assert_true(mp_valid(body->own, body->len) && access_record_read(doc_root(body), &read));
    assert_true(str_is(read.name, "a??") && str_ends(read.detail, "\xc3\xa4..."));
    assert_in_range(read.detail.n, 500, 520);
    doc_unref(body);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        story(of_an_earlier_builds_record_only_the_last_token_is_certain),
        story(a_secret_that_another_makes_again_is_theirs),
        story(who_makes_an_account_and_alone_reads_its_token_holds_it),
        cmocka_unit_test(a_record_holds_only_utf8_of_a_limited_length),
        story(an_event_that_a_client_has_written_is_no_record),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
