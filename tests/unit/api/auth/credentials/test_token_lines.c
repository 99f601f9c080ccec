/* The fields of lines in the tokens file, and the groups of their users. */
#include "api/auth/credentials/auth.h"
#include "api/auth/credentials/token_line.h"
#include "api/auth/documents.h"

/* Returns the fields between bars, followed by "+" if there are more, or the error. */
static const char *fields_of(const char *line)
{
    struct token_line l;
    struct error err = {0};
    bool names = true;
    memset(&l, 1, sizeof l);
    mem_auto char *unterminated = mem_copy(line, strlen(line));
    int rc = token_line_read((struct str){unterminated, strlen(line)}, 3, &l, &names, &err);
    const char *text = rc ? TEXT("%s", err.text) : "nobody";
    if (names)
        text = TEXT("%s|%s|%s|%s%s", l.fields[0].data, l.fields[1].data, l.fields[2].data,
                    l.fields[3].data, l.says_more ? "+" : "");
    token_line_free(&l);
    return text;
}

static void a_line_has_a_user_nobody_or_an_error(void **state)
{
    (void)state;
    static const char incomplete[] = "line 3: a token and a user are needed";
    static const char misordered[] = "line 3: the columns must be token, user, uid, groups";
    static const char *const cases[][2] = {
        {"t,u,1,a,b", "t|u|1|a+"},
        {"t,u,1,a, ,", "t|u|1|a"},
        {"t,u,1,\"a,, b\",c,", "t|u|1|a,b+"},
        {"t,u,1,\",\"", "t|u|1|"},
        {"t\"x,u\"", "t\"x|u\"||"},
        {"t\"\"x,u", "t\"\"x|u||"},
        {"\" t \"x,\"u", "t|u||"},
        {"t;u;1,2", "t;u;1|2||"},
        {"t;u;1;a;b,c", "t|u|1|a+"},
        {"token,bob", "token|bob||"},
        {"t,user", "t|user||"},
        {"token,username", "nobody"},
        {"TOKEN,Name", "nobody"},
        {"  # t,u", "nobody"},
        {" ", "nobody"},
        {",,,", "nobody"},
        {"token,uid,user", misordered},
        {"uid,user,token", misordered},
        {"name,token", misordered},
        {",u", incomplete},
        {"t,", incomplete},
        {",,,g", incomplete},
        {",,,,more", incomplete},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        assert_string_equal(fields_of(cases[i][0]), cases[i][1]);
    assert_contains(fields_of("t\xff,u"), "line 3 is not UTF-8");
    assert_contains(fields_of("t,u,1,g\xff"), "line 3 is not UTF-8");
}

static void a_token_is_identified_by_its_line(void **state)
{
    (void)state;
    struct auth *a;
    assert_int_equal(auth_parse(&a, STR("# comment\n\nt,ann,7\n"), NULL), 0);
    assert_int_equal(auth_token_line(a, STR("t")), 3);
    assert_int_equal(auth_token_line(a, STR("other")), 0);
    assert_true(str_is(auth_token_uid(a, STR("t")), "7"));
    assert_null(auth_bearer_token(STR("Bearer ")).p);
    assert_null(auth_bearer_token(STR("Digest t")).p);
    auth_free(a);
    auth_free(NULL);
}

static void a_user_is_called_authenticated_unless_that_is_settled(void **state)
{
    (void)state;
    static const struct {
        const char *user, *group;
        unsigned count;
    } cases[] = {{"ann", "dev", 3},
                 {"system:anonymous", "dev", 2},
                 {"ann", "system:authenticated", 2},
                 {"ann", "system:unauthenticated", 2}};
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        record_list_auto struct record_list groups = {0};
        record_list_add(&groups, FIELD_TEXT(NULL, "first"));
        record_list_add(&groups, FIELD_TEXT(NULL, cases[i].group));
        auth_add_authenticated(str_of(cases[i].user), &groups);
        assert_int_equal(groups.count, cases[i].count);
    }
}

static void a_doubled_quote_does_not_end_a_quoted_field(void **state)
{
    (void)state;
    assert_string_equal(fields_of("\"a\"\"b,c\",bob"), "a\"b,c|bob||");
    assert_string_equal(fields_of("t,u,\"\",\"a\"\"b,c\""), "t|u||a\"b,c");
    assert_string_equal(fields_of("\"t\"x\",u"), "t|u||");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, NULL, documents_free)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_line_has_a_user_nobody_or_an_error),
        TEST(a_token_is_identified_by_its_line),
        TEST(a_user_is_called_authenticated_unless_that_is_settled),
        TEST(a_doubled_quote_does_not_end_a_quoted_field),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
