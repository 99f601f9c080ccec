/* Label selectors: what they accept, what they select, and the errors. */
#include "kube/selector/selector.h"
#include "proto/codec/json.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

static struct mp mp_of(const char *json, struct buf *b)
{
    buf_clear(b);
    assert_int_equal(json_parse(json, strlen(json), b, NULL), 0);
    return mp_read(b->data, b->len);
}

static bool selects(const char *selector, const char *labels)
{
    struct selector *s;
    struct error err = {0};
    buf_auto struct buf b = BUF_INIT;
    if (selector_parse(str_of(selector), &s, &err)) fail_msg("%s: %s", selector, err.text);
    bool matches = selector_matches(s, mp_of(labels, &b));
    selector_free(s);
    return matches;
}

static void equality_and_sets_select_as_kubernetes_does(void **state)
{
    (void)state;
    static const struct {
        const char *selector, *labels;
        bool matches;
    } cases[] = {
        {"", "{}", true},
        {"  ", "{\"a\":\"b\"}", true},
        {"a=b", "{\"a\":\"b\"}", true},
        {"a==b", "{\"a\":\"b\"}", true},
        {"a = b , c != d", "{\"a\":\"b\"}", true},
        {"a=b", "{\"a\":\"c\"}", false},
        {"a=", "{\"a\":\"\"}", true},
        {"a=", "{}", false},
        {"a!=b", "{}", true},
        {"a!=b", "{\"a\":\"b\"}", false},
        {"a in (b,c)", "{\"a\":\"c\"}", true},
        {"a in (b,c)", "{\"a\":\"d\"}", false},
        {"a in (b,c)", "{}", false},
        {"a notin (b,c)", "{}", true},
        {"a notin (b,c)", "{\"a\":\"b\"}", false},
        {"a in ()", "{\"a\":\"\"}", true},
        {"a in (,)", "{\"a\":\"\"}", true},
        {"a in (b,)", "{\"a\":\"\"}", true},
        {"a in (,b)", "{\"a\":\"b\"}", true},
        {"a in (b,,c)", "{\"a\":\"\"}", true},
        {"a", "{\"a\":\"\"}", true},
        {"a", "{}", false},
        {"!a", "{}", true},
        {"! a", "{\"a\":\"x\"}", false},
        {"a>5", "{\"a\":\"6\"}", true},
        {"a>5", "{\"a\":\"5\"}", false},
        {"a>5", "{\"a\":\"x\"}", false},
        {"a<5", "{\"a\":\"4\"}", true},
        {"in in (in,notin)", "{\"in\":\"notin\"}", true},
        {"in=in", "{\"in\":\"in\"}", true},
        {"a,!b,c in (d)", "{\"a\":\"1\",\"c\":\"d\"}", true},
        {"example.com/a=b", "{\"example.com/a\":\"b\"}", true},
        {"a in(b),c", "{\"a\":\"b\",\"c\":\"\"}", true},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        if (selects(cases[i].selector, cases[i].labels) != cases[i].matches)
            fail_msg("'%s' on %s", cases[i].selector, cases[i].labels);
    }
}

static void errors_are_worded_as_in_apimachinery(void **state)
{
    (void)state;
    static const struct {
        const char *selector, *says;
    } cases[] = {
        {"x a", "unable to parse requirement: found 'a', expected: '=', '!=', '==', 'in', notin'"},
        {",", "found ',', expected: !, identifier, or 'end of string'"},
        {"a=b,", "found '', expected: identifier after ','"},
        {"a=b c", "found 'c', expected: ',' or 'end of string'"},
        {"!", "unable to parse requirement: found '', expected: identifier"},
        {"a in b", "unable to parse requirement: found 'b', expected: '('"},
        {"a in (b", "unable to parse requirement: found '', expected: ',' or ')'"},
        {"a in (b=c)", "unable to parse requirement: found '=', expected: ',' or ')'"},
        {"a in (=", "unable to parse requirement: found '=', expected: ',', ')' or identifier"},
        {"a==b==c", "found '==', expected: ',' or 'end of string'"},
        {"a=(", "unable to parse requirement: found '(', expected: identifier"},
        {"a>x",
         "unable to parse requirement: for 'Gt', 'Lt' operators, the value must be an integer"},
        {"a,,b", "found ',', expected: identifier after ','"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct selector *s;
        struct error err = {0};
        assert_int_equal(selector_parse(str_of(cases[i].selector), &s, &err), E_INVALID);
        assert_string_equal(err.text, cases[i].says);
    }
    struct selector *s;
    struct error err;
    assert_int_equal(selector_parse(STR("/a=b"), &s, &err), E_INVALID);
    assert_non_null(strstr(
        err.text, "unable to parse requirement: invalid label key \"/a\": prefix part must be"));
    assert_int_equal(selector_parse(STR("a=b@"), &s, &err), E_INVALID);
    assert_non_null(
        strstr(err.text, "invalid label value: \"b@\": at key: \"a\": a valid label must be"));
}

static void a_label_selector_object_selects(void **state)
{
    (void)state;
    static const struct {
        const char *selector, *labels;
        bool matches;
    } cases[] = {
        {"{}", "{\"a\":\"b\"}", true},
        {"{\"matchLabels\":{\"a\":\"b\"}}", "{\"a\":\"b\",\"c\":\"d\"}", true},
        {"{\"matchLabels\":{\"a\":\"b\"}}", "{\"a\":\"c\"}", false},
        {"{\"matchExpressions\":[{\"key\":\"a\",\"operator\":\"In\",\"values\":[\"x\",\"y\"]}]}",
         "{\"a\":\"y\"}", true},
        {"{\"matchExpressions\":[{\"key\":\"a\",\"operator\":\"NotIn\",\"values\":[\"x\"]}]}", "{}",
         true},
        {"{\"matchExpressions\":[{\"key\":\"a\",\"operator\":\"Exists\"}]}", "{}", false},
        {"{\"matchExpressions\":[{\"key\":\"a\",\"operator\":\"DoesNotExist\"}],\"matchLabels\":{"
         "\"b\":\"c\"}}",
         "{\"b\":\"c\"}", true},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        buf_auto struct buf a = BUF_INIT, b = BUF_INIT;
        struct selector *s;
        assert_int_equal(selector_from_doc(mp_of(cases[i].selector, &a), &s, NULL), 0);
        buf_free(&a); /* the selector has a copy */
        assert_int_equal(selector_matches(s, mp_of(cases[i].labels, &b)), cases[i].matches);
        selector_free(s);
    }
    static const char *const bad[] = {
        "{\"matchExpressions\":[{\"key\":\"a\",\"operator\":\"Like\"}]}",
        "{\"matchExpressions\":[{\"key\":\"a\",\"operator\":\"In\"}]}",
        "{\"matchExpressions\":[{\"key\":\"a\",\"operator\":\"Exists\",\"values\":[\"x\"]}]}",
        "{\"matchExpressions\":[{}]}",
        "{\"matchLabels\":{\"a\":5}}",
        "{\"matchLabels\":{\"\":\"x\"}}",
        "{\"matchLabels\":[]}",
    };
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        buf_auto struct buf a = BUF_INIT;
        struct selector *s;
        assert_int_equal(selector_from_doc(mp_of(bad[i], &a), &s, NULL), E_INVALID);
    }
}

static void absent_selectors_select_nothing(void **state)
{
    (void)state;
    struct selector *s;
    buf_auto struct buf a = BUF_INIT, b = BUF_INIT;
    assert_int_equal(selector_from_doc((struct mp){0}, &s, NULL), 0);
    assert_false(selector_matches(s, mp_of("{\"a\":\"b\"}", &a)));
    selector_free(s);
    assert_int_equal(selector_from_map(mp_of("{}", &b), &s, NULL), 0);
    assert_false(selector_matches(s, mp_of("{\"a\":\"b\"}", &a)));
    selector_free(s);
    assert_int_equal(selector_from_map(mp_of("{\"a\":\"b\"}", &b), &s, NULL), 0);
    assert_true(selector_matches(s, mp_of("{\"a\":\"b\"}", &a)));
    selector_free(s);
    assert_true(selector_matches(NULL, (struct mp){0}));
}

static void the_text_form_is_sorted_and_parses_again(void **state)
{
    (void)state;
    struct selector *s;
    buf_auto struct buf text = BUF_INIT, again = BUF_INIT;
    const char *written = "z=1,b in (y,x,y),!c,d notin (q),a!=2,e,f>3,g<4,h==5";
    assert_int_equal(selector_parse(str_of(written), &s, NULL), 0);
    selector_format(s, &text);
    selector_free(s);
    assert_string_equal(text.data, "a!=2,b in (x,y),!c,d notin (q),e,f>3,g<4,h==5,z=1");
    assert_int_equal(selector_parse((struct str){text.data, text.len}, &s, NULL), 0);
    selector_format(s, &again);
    selector_free(s);
    assert_string_equal(again.data, text.data);
}

static void the_number_of_requirements_is_limited(void **state)
{
    (void)state;
    for (int count = 16384; count <= 16385; count++) {
        buf_auto struct buf text = BUF_INIT;
        struct error err = {0};
        for (int i = 0; i < count; i++) buf_puts(&text, i ? ",!a" : "!a");
        struct selector *s = NULL;
        int rc = selector_parse(buf_str(&text), &s, &err);
        assert_int_equal(rc, count == 16384 ? 0 : E_INVALID);
        if (rc) assert_non_null(strstr(err.text, "at most 16384 requirements"));
        selector_free(s);
    }
}

static void the_number_of_values_is_limited(void **state)
{
    (void)state;
    for (int count = 32768; count <= 32769; count++) {
        buf_auto struct buf text = BUF_INIT;
        struct error err = {0};
        buf_puts(&text, "a in (x,y),b in (0");
        for (int i = 3; i < count; i++) buf_printf(&text, ",%d", i);
        buf_putc(&text, ')');
        struct selector *s = NULL;
        int rc = selector_parse(buf_str(&text), &s, &err);
        assert_int_equal(rc, count == 32768 ? 0 : E_INVALID);
        if (rc) assert_non_null(strstr(err.text, "at most 32768 values"));
        selector_free(s);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_number_of_requirements_is_limited),
        cmocka_unit_test(the_number_of_values_is_limited),
        cmocka_unit_test(equality_and_sets_select_as_kubernetes_does),
        cmocka_unit_test(errors_are_worded_as_in_apimachinery),
        cmocka_unit_test(a_label_selector_object_selects),
        cmocka_unit_test(absent_selectors_select_nothing),
        cmocka_unit_test(the_text_form_is_sorted_and_parses_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
